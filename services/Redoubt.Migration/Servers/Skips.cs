using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Servers;

/// <summary>
/// What the user leaves out. A name is <c>DATABASE:KIND IDENTITY</c>, as in <c>shop:view public.buyers</c>. Without a database it counts in
/// all, and a schema's object needs no kind. The parts of an object go with it, such as a table's indexes and a schema's contents.
/// </summary>
internal sealed class Skips(IReadOnlyList<string> names)
{
    /// <summary>A session's parameter with the OIDs of the skipped relations, which <see cref="Scope"/> leaves out.</summary>
    public const string Parameter = UserObjects.SkipParameter;

    private const string Containers = "SELECT tableoid, oid FROM pg_namespace UNION SELECT tableoid, oid FROM pg_extension";

    private const string Everything = $"""
        {Containers} UNION SELECT classid, objid FROM pg_depend WHERE objid >= 16384 UNION SELECT tableoid, oid FROM pg_publication
        UNION SELECT tableoid, oid FROM pg_foreign_data_wrapper UNION SELECT tableoid, oid FROM pg_cast
        """;

    private readonly ConcurrentDictionary<string, bool> _used = [];

    public static Skips None => new([]);

    public IReadOnlyList<string> Names => names;

    /// <summary>The names that nothing has matched so far.</summary>
    public IEnumerable<string> Unused => names.Except(_used.Keys);

    public static string NameOf(string? database, string subject) => database is null ? subject : $"{database}:{subject}";

    /// <summary>The named objects of a database and their parts, each with the names that it falls under.</summary>
    public static async Task<ILookup<(uint Class, uint Id), string>> FindAsync(
        NpgsqlConnection session, IReadOnlyList<string> given, CancellationToken cancellation)
    {
        var rows = given.Count == 0 ? [] : await session.RowsAsync(
            $"{Parts(Everything)} TABLE parts", row => (Address: row.Address(), Name: row.GetString(2)), cancellation, [given.ToArray()]);
        return rows.ToLookup(row => row.Address, row => row.Name);
    }

    public bool Has(string? database, string subject) => Use(names.Where(name => name == subject || name == NameOf(database, subject)));

    /// <returns>Whether any name matched. All of them are marked as used.</returns>
    public bool Use(IEnumerable<string> matched) => matched.Aggregate(false, (_, name) => _used[name] = true);

    public Task MarkAsync(NpgsqlConnection session, CancellationToken cancellation) => names.Count == 0 ? Task.CompletedTask
        : session.ExecuteAsync(
            $"""
            {Parts($"{Containers} UNION SELECT tableoid, oid FROM pg_class WHERE oid >= 16384 AND relkind NOT IN ('i', 't')")}
            SELECT set_config('{Parameter}', string_agg(id::text, ' '), false) FROM parts WHERE class = 'pg_class'::regclass
            """,
            cancellation, [names.ToArray()]);

    private static string Parts(string candidates) => $"""
        WITH RECURSIVE parts (class, id, given) AS (
          SELECT class, id, given FROM ({candidates}) o (class, id), pg_identify_object(class, id, 0) i,
            unnest(ARRAY[type || ' ' || identity, CASE WHEN schema IS NOT NULL THEN identity END]) subject,
            unnest(ARRAY[subject, current_database() || ':' || subject]) given WHERE given = ANY ($1)
          UNION SELECT classid, objid, given FROM parts JOIN pg_depend ON (refclassid, refobjid) = (class, id)
            WHERE objsubid = 0 AND (deptype <> 'n' OR class = 'pg_namespace'::regclass))
        """;
}
