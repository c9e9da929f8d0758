using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>
/// Disables triggers and rules for one transaction. <c>session_replication_role = replica</c> does most of that. This class handles those
/// that are enabled ALWAYS or REPLICA, and adds a replica identity to published tables that lack one.
/// </summary>
/// <param name="Begin">Statements for before the writes. Those for rules and identities make readers wait too.</param>
internal sealed record Suspension(IReadOnlyList<string> Begin, IReadOnlyList<string> End)
{
    private const string Query = """
        WITH above AS (
          SELECT t, t AS relid FROM unnest($2::text::oid[]) t
          UNION SELECT t, relid::oid FROM unnest($2::text::oid[]) t, pg_partition_ancestors(t)),
        lacking AS (
          SELECT t, relid, relreplident FROM above JOIN pg_class c ON c.oid = relid
          WHERE relreplident <> 'f' AND pg_get_replica_identity_index(relid) IS NULL),
        published AS (
          SELECT g.relid FROM pg_publication p, pg_get_publication_tables(p.pubname::text) g WHERE pubupdate OR pubdelete)
        SELECT format('ALTER TABLE ONLY %s DISABLE %s %I', t::regclass, kind, name),
          format('ALTER TABLE ONLY %s ENABLE %s %s %I', t::regclass, CASE mode WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END, kind, name)
        FROM (SELECT tgrelid, 'TRIGGER', tgname, tgenabled FROM pg_trigger
          UNION ALL SELECT ev_class, 'RULE', rulename, ev_enabled FROM pg_rewrite) f (t, kind, name, mode)
        WHERE t = ANY ($1::text::oid[]) AND mode IN ('A', 'R')
        UNION
        SELECT format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL', relid::regclass),
          format('ALTER TABLE ONLY %s REPLICA IDENTITY %s', relid::regclass, CASE relreplident WHEN 'd' THEN 'DEFAULT' ELSE 'NOTHING' END)
        FROM lacking
        WHERE t IN (SELECT t FROM lacking WHERE relid = t) AND t IN (SELECT t FROM above WHERE relid IN (SELECT relid FROM published))
        ORDER BY 1
        """;

    /// <summary>The users' triggers and rules that are enabled in any way.</summary>
    private const string Hooks = """
        SELECT id, mode <> 'O', format('%s %I on %s', kind, name, t::regclass),
          format('%s %I on %s', kind, name, coalesce(pg_partition_root(t), t::regclass))
        FROM (SELECT oid, tgrelid, 'trigger', tgname, tgenabled FROM pg_trigger WHERE NOT tgisinternal
          UNION ALL SELECT oid, ev_class, 'rule', rulename, ev_enabled FROM pg_rewrite) f (id, t, kind, name, mode)
        WHERE mode <> 'D' AND t = ANY (ARRAY(
          SELECT unnest($1::text::oid[]) UNION SELECT relid::oid FROM unnest($1::text::oid[]) p, pg_partition_ancestors(p)))
        ORDER BY 3
        """;

    /// <summary>Sentences that name what does not fire.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>
    /// Refuses triggers and rules that are newer than the past state. Such a trigger may rely on seeing every write, as that of an online
    /// schema change does, and the past state has no rows that could stand for its effect.
    /// </summary>
    public static async Task RefuseNewerAsync(
        NpgsqlConnection past, IEnumerable<uint> then, NpgsqlConnection live, IEnumerable<uint> now, CancellationToken cancellation)
    {
        var known = await HooksAsync(past, then, cancellation);
        var oids = known.Select(hook => hook.Oid).ToHashSet();

        // A new partition or a recreated table has the application's triggers again. pg_repack reuses its trigger's name for each run.
        var names = known.Select(hook => hook.NameAtRoot).ToHashSet();
        var hooks = await HooksAsync(live, now, cancellation);
        if (hooks.Find(hook => !oids.Contains(hook.Oid) && (hook.IsForced || !names.Contains(hook.NameAtRoot))).Name is { } name)
        {
            throw new HistoryException(
                $"Nothing was changed, because {name} is new, and would miss the restored rows",
                "wait until the tool that made it has ended, or disable it for this command if it need not see them.");
        }
    }

    /// <summary>Reads the statements that the tables need. Their partitions count only if they are given.</summary>
    /// <param name="connection">A session of <see cref="Servers.Database.OpenAsync"/>.</param>
    /// <param name="written">The tables that statements name, or that rows are routed to.</param>
    /// <param name="updatedOrDeleted">Those of them in which rows are updated or deleted.</param>
    public static async Task<Suspension> ReadAsync(
        NpgsqlConnection connection, IReadOnlyCollection<uint> written, IEnumerable<uint> updatedOrDeleted, CancellationToken cancellation)
    {
        var rows = await connection.RowsAsync(
            Query, row => (Begin: row.GetString(0), End: row.GetString(1)), cancellation, TableCatalog.Oids(written),
            TableCatalog.Oids(updatedOrDeleted));
        var hooks = await HooksAsync(connection, written, cancellation);
        return new Suspension([.. rows.Select(row => row.Begin)], [.. rows.Select(row => row.End)])
        {
            Notes = hooks.Count == 0 ? [] : [$"These do not fire: {string.Join(", ", hooks.Select(hook => hook.Name))}."],
        };
    }

    private static Task<List<(uint Oid, bool IsForced, string Name, string NameAtRoot)>> HooksAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation) =>
        connection.RowsAsync(
            Hooks, row => (row.Oid(0), row.GetBoolean(1), row.GetString(2), row.GetString(3)), cancellation, TableCatalog.Oids(tables));
}
