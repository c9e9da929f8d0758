using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>
/// Copies what logical replication does not carry: sequences, large objects, unlogged tables, the configuration tables of extensions and
/// materialized views. The slow parts are done early, and again during the pause only where the source has changed.
/// </summary>
internal sealed class Unreplicated(ImportRun run)
{
    /// <summary>
    /// The populated and the empty ones, each after those that it reads. A refresh changes the file, or with CONCURRENTLY the statistics,
    /// which a session reports at the latest when it ends. The last column tells those that read rows which arrive only in the pause.
    /// </summary>
    private const string Views = $"""
        WITH RECURSIVE depths (oid, depth) AS (
          SELECT oid, 0 FROM pg_class WHERE relkind = 'm'
          UNION SELECT ev_class, depth + 1 FROM depths d JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = d.oid
            JOIN pg_rewrite r ON classid = r.tableoid AND objid = r.oid WHERE ev_class <> d.oid AND ev_type = '1' AND depth < 100),
        late (oid) AS (
          SELECT oid FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u'
          UNION SELECT ev_class FROM late l JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = l.oid
            JOIN pg_rewrite r ON classid = r.tableoid AND objid = r.oid WHERE ev_type = '1')
        SELECT c.oid::regclass::text, relispopulated,
          concat_ws(' ', relfilenode, pg_stat_get_tuples_inserted(c.oid), pg_stat_get_tuples_deleted(c.oid)), c.oid IN (TABLE late)
        FROM {Scope.Relations} WHERE relkind = 'm' AND {Scope.UserRelation}
        ORDER BY (SELECT max(depth) FROM depths WHERE oid = c.oid), c.oid
        """;

    /// <summary>A view's query must see what it sees in an application's session.</summary>
    private const string AsApplication = """
        SELECT set_config('row_security', 'on', true), set_config('search_path', '"$user", public', true)
        """;

    private const string OfDatabase = $"""
        SELECT set_config(split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1), true)
        FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
        WHERE datname = current_database() AND setrole = 0 AND setting ~* '^({Overridden})='
        """;

    /// <summary>The parameters for which the import's sessions have values of their own.</summary>
    private const string Overridden = "TimeZone|search_path|IntervalStyle|DateStyle|extra_float_digits|bytea_output|lc_monetary";

    /// <summary>Views that take no longer are refreshed during the pause too, so that they show the last commits.</summary>
    private static readonly TimeSpan QuickRefresh = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, LargeObjects> _largeObjects = [];
    private readonly ConcurrentDictionary<(string Slot, string View), string> _refreshed = [];
    private readonly ConcurrentDictionary<string, string> _settings = [];

    /// <summary>Replaces the rows of the tables that meet a condition on <see cref="Scope.Relations"/>, in one transaction.</summary>
    public static async Task ReplaceAsync(
        NpgsqlConnection source, NpgsqlConnection target, string condition, CancellationToken cancellation)
    {
        if (await TableCopy.ListAsync(source, condition, cancellation) is not [_, ..] tables)
        {
            return;
        }

        // Triggers and foreign keys have already run on the source. A user who cannot turn them off may go on only without any.
        string? refusal = await target.TryAsync("SET session_replication_role = replica", cancellation);
        await target.ExecuteAsync("BEGIN", cancellation);
        foreach (var table in tables)
        {
            if (refusal is not null && await target.ScalarAsync<bool>(
                $"SELECT true FROM pg_trigger WHERE tgrelid = $1::regclass AND tgname <> '{Scope.OwnSchema}'", cancellation, table.Name))
            {
                throw new CliException(
                    $"Table {table.Name} has triggers or foreign keys, which cannot be held on the target: {refusal}.");
            }

            // A user who is no superuser cannot write to most tables of extensions, and has no rows of his own there.
            if (refusal is null
                || await source.ScalarAsync<bool>($"SELECT EXISTS (SELECT FROM ONLY {table.Name} {table.Filter})", cancellation)
                || await target.ScalarAsync<bool>("SELECT has_table_privilege($1, 'DELETE')", cancellation, table.Name))
            {
                await target.RunAsync($"DELETE FROM ONLY {table.Name} {table.Filter}", cancellation);
                await table.RunAsync(source, target, freeze: false, null, cancellation);
            }
        }

        await target.ExecuteAsync("COMMIT", cancellation);
    }

    public static async Task CopySequencesAsync(NpgsqlConnection source, NpgsqlConnection target, CancellationToken cancellation)
    {
        var names = await source.TextsAsync(
            $"""
            SELECT c.oid::regclass::text FROM {Scope.Relations}
            WHERE relkind = 'S' AND ({Scope.UserRelation} OR c.oid IN (SELECT unnest(extconfig) FROM pg_extension) AND NOT {Scope.Skipped})
            """,
            cancellation);
        foreach (string[] some in names.Chunk(200))
        {
            var calls = await source.TextsAsync(
                string.Join(" UNION ALL ", some.Select(name =>
                    $"SELECT format('setval(%L, %s, %L)', {Quote.Literal(name)}, last_value, is_called) FROM {name}")),
                cancellation);
            await target.RunAsync($"SELECT {string.Join(", ", calls)}", cancellation);
        }
    }

    /// <summary>The populated materialized views, each after those that it reads.</summary>
    public static async Task<IEnumerable<string>> PopulatedViewsAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        (await source.RowsAsync(Views, row => row.GetBoolean(1) ? row.GetString(0) : null, cancellation)).OfType<string>();

    /// <summary>The early copy, while the source takes writes.</summary>
    public async Task CopyEarlyAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        run.Message = $"Copying the large objects and refreshing the materialized views of database \"{database.Name}\".";
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        await CopySequencesAsync(source, target, cancellation);
        await LargeObjectsOf(database).CopyAsync(source, target, cancellation);
        await RefreshAsync(database, source, target, all: true, cancellation);
    }

    /// <summary>
    /// The last copy, after all commits are applied. Jobs are copied only from a locked source, or both sides would run them.
    /// </summary>
    public async Task CopyLastAsync(
        DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target, bool withJobs, CancellationToken cancellation)
    {
        string ofExtensions = withJobs ? TableCopy.OfExtension : TableCopy.OfExtensionButJobs;
        await ReplaceAsync(source, target, $"{ofExtensions} OR {TableCopy.Unlogged}", cancellation);
        await LargeObjectsOf(database).CopyAsync(source, target, cancellation);
        await RefreshAsync(database, source, target, all: false, cancellation);
        await CopySequencesAsync(source, target, cancellation);
    }

    private LargeObjects LargeObjectsOf(DatabaseRecord database) => _largeObjects.GetOrAdd(database.Slot, _ => new LargeObjects());

    private async Task RefreshAsync(
        DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target, bool all, CancellationToken cancellation)
    {
        var views = await source.RowsAsync(
            Views, row => (row.GetString(0), row.GetBoolean(1), row.GetString(2), row.GetBoolean(3)), cancellation);
        if (views.Count > 0 && (all || !_settings.ContainsKey(database.Slot)))
        {
            var defaults = await ServerDefaults.ReadAsync(run.Target, database.Name, cancellation);
            var ofServer = Overridden.Split('|').Where(defaults.ContainsKey)
                .Select(name => $"SELECT set_config('{name}', {Quote.Literal(defaults[name])}, true); ");
            _settings[database.Slot] = $"{AsApplication}; {string.Concat(ofServer)}{OfDatabase}";
        }

        long began = Stopwatch.GetTimestamp();
        foreach (var (name, isPopulated, state, isLate) in views)
        {
            if (all || isLate || _refreshed.GetValueOrDefault((database.Slot, name)) != state)
            {
                string refresh = $"REFRESH MATERIALIZED VIEW {name}{(isPopulated ? "" : " WITH NO DATA")}";
                try
                {
                    await target.ExecuteAsync($"BEGIN; {_settings[database.Slot]}; {refresh}; COMMIT", cancellation);
                }
                catch (PostgresException e) when (!e.IsTransient)
                {
                    run.Require([Obstacle.Of(database.Name, $"materialized view {name}", $"cannot be refreshed: {e.MessageText}")]);
                }

                _refreshed[(database.Slot, name)] = Stopwatch.GetElapsedTime(began) < QuickRefresh ? "" : state;
            }
        }
    }
}
