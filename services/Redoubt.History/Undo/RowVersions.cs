using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Links the staged rows that are versions of one row. An update without a key, of the key, or into another partition is staged as a delete
/// and an insert, and skipping only one of them would lose the row or leave it twice. Within a table the link is PostgreSQL's own update
/// chain. A move between partitions has none, so it is recognized by the values outside the partition key. Rows that may be versions of
/// each other, but cannot be paired, are all linked.
/// </summary>
internal sealed class RowVersions(Workspace workspace)
{
    /// <summary>
    /// A temporary table of linked pairs of staged rows. A row is named by its stage's <see cref="TableChanges.Number"/> and its own
    /// number. A row that was merged into another one keeps its links.
    /// </summary>
    public const string Links = "pg_temp.redoubt_links";

    public const string Create = $"""
        CREATE TEMPORARY TABLE {Updates} (stage int, old tid, new tid);
        CREATE TEMPORARY TABLE {Links} (stage int, n bigint, other_stage int, other_n bigint)
        """;

    /// <summary>
    /// A temporary table with the current interval's update chains: the tuple IDs of each updated row's old and new version.
    /// </summary>
    private const string Updates = "pg_temp.redoubt_updates";
    private const int Batch = 20_000;

    /// <summary>The numbers of the columns of the partition $1 that are in the partition key of any of its ancestors.</summary>
    private const string PartitionKey = """
        SELECT DISTINCT own.attnum::int4 FROM pg_partition_ancestors($1::text::oid) a
          JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = a.relid AND d.refobjid = a.relid AND d.deptype = 'i'
          JOIN pg_attribute k ON k.attrelid = a.relid AND k.attnum = d.objsubid
          JOIN pg_attribute own ON own.attrelid = $1::text::oid AND own.attname = k.attname
        """;

    /// <summary>
    /// Fills <see cref="Updates"/> for one table. It finds the earlier state's tuples that have an xmax, and asks the later state for their
    /// newest versions with <c>currtid2</c>. A scan of the later state may prune the chains, so this must run before any.
    /// </summary>
    public async Task ReadChainsAsync(RowReader reader, TablePair pair, int stage, ChangedBlocks changed, CancellationToken cancellation)
    {
        await reader.Before.ExecuteAsync("SET enable_seqscan = off", cancellation);
        await using var command = RowQueries.Command(
            reader.Before,
            "SELECT s.ctid::text FROM generate_series(1, cardinality($1::tid[]), 2) r (i), LATERAL ("
            + $"SELECT t.ctid FROM ONLY {pair.Table.Sql} t "
            + "WHERE t.ctid >= ($1::tid[])[r.i] AND t.ctid < ($1::tid[])[r.i + 1] AND t.xmax <> 0 OFFSET 0) s",
            RowQueries.Ranges(changed.Of(pair.Table.File!.Value) ?? RowQueries.Whole));
        await using var rows = await command.ExecuteReaderAsync(cancellation);
        List<string> batch = [];
        for (bool more = true; more; batch.Clear())
        {
            while (batch.Count < Batch && (more = await rows.ReadAsync(cancellation)))
            {
                batch.Add(rows.GetString(0));
            }

            var updates = await reader.After.RowsAsync(
                "SELECT o::text, n::text FROM unnest($1::text[]::tid[]) o, currtid2($2, o) n WHERE n <> o",
                row => (Old: row.GetString(0), New: row.GetString(1)), cancellation, batch.ToArray(), pair.Table.Display);
            await workspace.Session.ExecuteAsync(
                $"INSERT INTO {Updates} SELECT {stage}, * FROM unnest($1::text[]::tid[], $2::text[]::tid[])",
                cancellation, updates.Select(update => update.Old).ToArray(), updates.Select(update => update.New).ToArray());
        }
    }

    /// <summary>
    /// Links the rows of the interval that was staged last. Call it while they still have the tuple IDs of that interval's states.
    /// </summary>
    public async Task LinkAsync(RowReader reader, Interval interval, IReadOnlyList<Stage> stages, CancellationToken cancellation)
    {
        foreach (var family in stages.GroupBy(stage => stage.Pair.Table.Root))
        {
            await (interval.HasChains && family.All(stage => stage.Pair.SharesFile)
                ? LinkByChainsAsync(reader, [.. family], cancellation)
                : LinkAllAsync(family, cancellation));
        }
    }

    /// <summary>
    /// Sets <c>is_chained</c> for each staged update whose two versions, which were paired by key, are also linked by an update chain.
    /// </summary>
    public Task ProvePairsAsync(Stage stage, CancellationToken cancellation) => workspace.JoinAsync(
        $"UPDATE {stage.Changes.Stage} s SET is_chained = true FROM {Updates} u "
        + $"WHERE u.stage = {stage.Changes.Number} AND s.n > {stage.Parts[^1].After} AND (s.origin_tid, s.tid) = (u.old, u.new)",
        cancellation);

    /// <summary>
    /// In tables without a key, merges the delete and the insert that stand for an update which kept all values. Then it forgets the
    /// interval's chains.
    /// </summary>
    public async Task EndIntervalAsync(IEnumerable<Stage> stages, CancellationToken cancellation)
    {
        foreach (var stage in stages.Where(stage => stage.Pair.Key.Count == 0))
        {
            await stage.MergeAsync($"SELECT s.n, o.n, o.wanted, o.origin {Chained(stage, "")} AND s.present = o.wanted", cancellation);
        }

        await workspace.Session.ExecuteAsync($"TRUNCATE {Updates}", cancellation);
    }

    /// <summary>
    /// In a table without a key, equal rows of one transaction cannot be told apart. If it matters which of them is gone, because one is
    /// linked or updated, they are all linked.
    /// </summary>
    public Task LinkEqualAsync(TableChanges changes, CancellationToken cancellation) => changes.IsKeyed
        ? Task.CompletedTask
        : workspace.JoinAsync(
            $"""
            INSERT INTO {Links} SELECT {changes.Number}, min(n), {changes.Number}, unnest(array_agg(n))
            FROM {changes.Stage} LEFT JOIN (
                SELECT n, true FROM {Links} WHERE stage = {changes.Number}
                UNION SELECT other_n, true FROM {Links} WHERE other_stage = {changes.Number}) l (n, linked) USING (n)
            WHERE present IS NOT NULL GROUP BY version, present HAVING count(*) > 1 AND count(linked) + count(wanted) > 0
            """,
            cancellation);

    /// <summary>Adds the reverse of each link, and an index, for <see cref="SpreadAsync"/>. Call it after the last link.</summary>
    public Task FinishAsync(CancellationToken cancellation) => workspace.Session.ExecuteAsync(
        $"INSERT INTO {Links} SELECT other_stage, other_n, stage, n FROM {Links}; CREATE INDEX ON {Links} (stage, n)", cancellation);

    /// <summary>Adds to the conflicts every row that is linked, directly or through others, to a row that is in conflict.</summary>
    public async Task SpreadAsync(IEnumerable<TableChanges> tables, Conflicts conflicts, CancellationToken cancellation)
    {
        var linked = await workspace.Session.RowsAsync(
            $"""
            WITH RECURSIVE reached (stage, n) AS (
              SELECT stage, n FROM {Conflicts.Table}
              UNION
              SELECT l.* FROM reached r,
                LATERAL (SELECT other_stage, other_n FROM {Links} WHERE stage = r.stage AND n = r.n OFFSET 0) l)
            SELECT stage, array_agg(n) FROM (TABLE reached EXCEPT SELECT stage, n FROM {Conflicts.Table}) r GROUP BY stage
            """,
            row => (Stage: row.GetInt32(0), Rows: row.GetFieldValue<long[]>(1)),
            cancellation);
        foreach (var (stage, rows) in linked)
        {
            await conflicts.AddAsync(
                tables.First(table => table.Number == stage), rows, "it may be a version of a row that is in conflict", cancellation);
        }
    }

    /// <summary>
    /// FROM and WHERE clauses that join each update chain to the staged rows <c>o</c> of its old version and <c>s</c> of its new one.
    /// <paramref name="join"/> is empty or LEFT.
    /// </summary>
    private static string Chained(Stage stage, string join) => $"FROM {Updates} u {join} JOIN {stage.LastPart} o ON o.origin_tid = u.old "
        + $"{join} JOIN {stage.LastPart} s ON s.tid = u.new WHERE u.stage = {stage.Changes.Number}";

    /// <summary>
    /// The SQL for the texts that stay the same when a row moves between partitions: its key without the partition key, or else all columns
    /// outside the partition key.
    /// </summary>
    private static async Task<string> IdentityAsync(RowReader reader, Stage stage, CancellationToken cancellation)
    {
        var (pair, changes) = (stage.Pair, stage.Changes);
        var moving = await reader.After.RowsAsync(PartitionKey, row => row.GetInt32(0), cancellation, $"{pair.Table.Oid}");
        int[] key = [.. pair.Table.Key.Except(moving)];
        var texts = changes.Target.Written.Index()
            .Where(column => key.Length > 0 ? key.Contains(column.Item.Column.Number) : !moving.Contains(column.Item.Column.Number))
            .OrderBy(column => column.Item.Column.Name, StringComparer.Ordinal)
            .Select(column => $"(coalesce(present, wanted))[{column.Index + 1}]");
        return $"ARRAY[{string.Join(", ", texts)}]::text[]";
    }

    /// <summary>Links all deletes and inserts of a family of partitions, because without update chains any two may be one row.</summary>
    private Task<int> LinkAllAsync(IEnumerable<Stage> family, CancellationToken cancellation)
    {
        var loose = family.Select(stage =>
            $"SELECT {stage.Changes.Number}, n, action FROM {stage.LastPart} s WHERE present IS NULL OR wanted IS NULL");
        return workspace.JoinAsync(
            $"""
            WITH loose (stage, n, action) AS ({string.Join(" UNION ALL ", loose)})
            INSERT INTO {Links} SELECT stage, n, first_value(stage) OVER (), first_value(n) OVER () FROM loose
            WHERE (SELECT count(DISTINCT action) > 1 FROM loose)
            """,
            cancellation);
    }

    private async Task LinkByChainsAsync(RowReader reader, Stage[] family, CancellationToken cancellation)
    {
        foreach (var (stage, number) in family.Select(stage => (stage, stage.Changes.Number)))
        {
            await workspace.JoinAsync(
                $"INSERT INTO {Links} SELECT {number}, o.n, {number}, s.n {Chained(stage, "")} AND s.n <> o.n", cancellation);
        }

        if (family.Length > 1)
        {
            await LinkMovesAsync(reader, family, cancellation);
        }

        // After SET id = id + 1, most new versions may equal the old versions of their keys. Those are not staged, so some chains have only
        // one staged end. All such ends are linked to each other.
        foreach (var (stage, number) in family.Select(stage => (stage, stage.Changes.Number)))
        {
            await workspace.JoinAsync(
                $"INSERT INTO {Links} SELECT {number}, coalesce(o.n, s.n), {number}, min(coalesce(o.n, s.n)) OVER () "
                + $"{Chained(stage, "LEFT")} AND (o.n IS NULL) <> (s.n IS NULL)",
                cancellation);
        }
    }

    /// <summary>Links the deletes and inserts that may be moves between partitions, by pairing those with an equal identity.</summary>
    private async Task LinkMovesAsync(RowReader reader, Stage[] family, CancellationToken cancellation)
    {
        List<string> loose = [];
        foreach (var (stage, number) in family.Select(stage => (stage, stage.Changes.Number)))
        {
            loose.Add($"""
                SELECT {number}, n, action, {await IdentityAsync(reader, stage, cancellation)} FROM {stage.LastPart} s
                WHERE (present IS NULL OR wanted IS NULL)
                  AND NOT EXISTS (SELECT FROM {Links} l WHERE l.stage = {number} AND l.n = s.n)
                  AND NOT EXISTS (SELECT FROM {Links} l WHERE l.other_stage = {number} AND l.other_n = s.n)
                """);
        }

        // If both a delete and an insert stay unpaired, they may be a move that also changed other values. The pairs may then be
        // coincidences too, so all rows are linked.
        await workspace.JoinAsync(
            $"""
            WITH loose AS (
              SELECT *, row_number() OVER (PARTITION BY identity, action ORDER BY stage, n) AS k
              FROM ({string.Join("\nUNION ALL ", loose)}) l (stage, n, action, identity)),
            pairs AS (
              SELECT min(stage) AS stage, (array_agg(n ORDER BY stage, n))[1] AS n, max(stage) AS other_stage,
                (array_agg(n ORDER BY stage, n))[2] AS other_n, min(action) AS action
              FROM loose GROUP BY identity, k)
            INSERT INTO {Links}
            SELECT stage, n, other_stage, other_n FROM pairs WHERE other_n IS NOT NULL
            UNION ALL
            SELECT stage, n, first_value(stage) OVER (), first_value(n) OVER () FROM loose
            WHERE (SELECT count(DISTINCT action) > 1 FROM pairs WHERE other_n IS NULL)
              AND (SELECT count(DISTINCT stage) > 1 FROM loose)
            """,
            cancellation);
    }
}
