using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Undo;

/// <summary>
/// Knows which staged rows are versions of one row. An update without a key, of the key, or into another partition is staged as a delete
/// and an insert, and skipping only one of them would lose the row or leave it twice. Within a table the link is PostgreSQL's own update
/// chain. A move between partitions has none, so it is recognized by the values outside the partition key. Rows that may be versions of
/// each other, but cannot be paired, are all linked.
/// </summary>
internal sealed class RowVersions(NpgsqlConnection target, RowReader reader)
{
    public const string Create = """
        CREATE TEMPORARY TABLE pg_temp.redoubt_updates (stage int, old tid, new tid);
        CREATE TEMPORARY TABLE pg_temp.redoubt_origins (stage int, n bigint, old tid);
        CREATE TEMPORARY TABLE pg_temp.redoubt_links (stage int, n bigint, other_stage int, other_n bigint);
        CREATE INDEX ON pg_temp.redoubt_links (stage, n)
        """;

    private const int Batch = 20_000;

    private const string PartitionKey = """
        SELECT DISTINCT own.attnum::int4 FROM pg_partition_ancestors($1::text::oid) a
          JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = a.relid AND d.refobjid = a.relid AND d.deptype = 'i'
          JOIN pg_attribute k ON k.attrelid = a.relid AND k.attnum = d.objsubid
          JOIN pg_attribute own ON own.attrelid = $1::text::oid AND own.attname = k.attname
        """;

    private readonly List<(long Number, string Tid)> _origins = [];

    /// <summary>Reads a table's update chains. A past state has no vacuum, but a scan may prune them, so this comes first.</summary>
    public async Task ReadChainsAsync(TablePair pair, int stage, UndoOrder order, CancellationToken cancellation)
    {
        await reader.Before.ExecuteAsync("SET enable_seqscan = off", cancellation);
        await using var command = RowQueries.Command(
            reader.Before,
            "SELECT s.ctid::text FROM generate_series(1, cardinality($1::tid[]), 2) r (i), LATERAL ("
            + $"SELECT t.ctid FROM ONLY {pair.Table.Sql} t "
            + "WHERE t.ctid >= ($1::tid[])[r.i] AND t.ctid < ($1::tid[])[r.i + 1] AND t.xmax <> 0 OFFSET 0) s",
            RowQueries.Ranges(order.Changed.Of(pair.Table.File!.Value) ?? RowQueries.Whole));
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
            await target.ExecuteAsync(
                $"INSERT INTO pg_temp.redoubt_updates SELECT {stage}, * FROM unnest($1::text[]::tid[], $2::text[]::tid[])",
                cancellation, updates.Select(update => update.Old).ToArray(), updates.Select(update => update.New).ToArray());
        }
    }

    /// <summary>Notes where the wanted version of a staged row was.</summary>
    public void Add(long number, string tid) => _origins.Add((number, tid));

    /// <summary>Stores what <see cref="Add"/> has noted.</summary>
    public async Task FlushAsync(TableChanges changes, CancellationToken cancellation)
    {
        await target.ExecuteAsync(
            $"INSERT INTO pg_temp.redoubt_origins SELECT {changes.Number}, * FROM unnest($1, $2::text[]::tid[])", cancellation,
            _origins.Select(origin => origin.Number).ToArray(), _origins.Select(origin => origin.Tid).ToArray());
        _origins.Clear();
    }

    /// <summary>Links the rows of all stages, while those still have the tuple IDs of the later state.</summary>
    public async Task LinkAsync(IReadOnlyList<(TablePair Pair, TableChanges Changes)> tables, CancellationToken cancellation)
    {
        await target.ExecuteAsync("ANALYZE pg_temp.redoubt_updates, pg_temp.redoubt_origins", cancellation);
        foreach (var (_, changes) in tables)
        {
            await target.ExecuteAsync(
                $"""
                INSERT INTO pg_temp.redoubt_links SELECT stage, o.n, stage, s.n
                FROM pg_temp.redoubt_origins o JOIN pg_temp.redoubt_updates u USING (stage, old) JOIN {changes.Stage} s ON s.tid = u.new
                WHERE stage = {changes.Number} AND s.n <> o.n
                """,
                cancellation);
        }

        await target.ExecuteAsync("ANALYZE pg_temp.redoubt_links", cancellation);
        foreach (var family in tables.GroupBy(table => table.Pair.Table.Root).Where(family => family.Count() > 1))
        {
            List<string> loose = [];
            foreach (var (pair, changes) in family)
            {
                loose.Add($"""
                    SELECT {changes.Number}, n, action, {await IdentityAsync(pair, changes, cancellation)} FROM {changes.Stage} s
                    WHERE (present IS NULL OR wanted IS NULL)
                      AND NOT EXISTS (SELECT FROM pg_temp.redoubt_links l WHERE l.stage = {changes.Number} AND l.n = s.n)
                      AND NOT EXISTS (SELECT FROM pg_temp.redoubt_links l WHERE l.other_stage = {changes.Number} AND l.other_n = s.n)
                    """);
            }

            // A delete and an insert that are left over may be a move with other changes, and then the pairs may be chance too.
            await target.ExecuteAsync(
                $"""
                WITH loose AS (
                  SELECT *, row_number() OVER (PARTITION BY identity, action ORDER BY stage, n) AS k
                  FROM ({string.Join("\nUNION ALL ", loose)}) l (stage, n, action, identity)),
                pairs AS (
                  SELECT min(stage) AS stage, (array_agg(n ORDER BY stage, n))[1] AS n, max(stage) AS other_stage,
                    (array_agg(n ORDER BY stage, n))[2] AS other_n, min(action) AS action
                  FROM loose GROUP BY identity, k)
                INSERT INTO pg_temp.redoubt_links
                SELECT stage, n, other_stage, other_n FROM pairs WHERE other_n IS NOT NULL
                UNION ALL
                SELECT stage, n, first_value(stage) OVER (), first_value(n) OVER () FROM loose
                WHERE (SELECT count(DISTINCT action) > 1 FROM pairs WHERE other_n IS NULL)
                  AND (SELECT count(DISTINCT stage) > 1 FROM loose)
                """,
                cancellation);
        }

        // After SET v = v + 1, most new versions equal the old versions of other rows. Those are not staged, so the chains have gaps.
        foreach (var (_, changes) in tables)
        {
            await target.ExecuteAsync(
                $"""
                INSERT INTO pg_temp.redoubt_links
                SELECT {changes.Number}, coalesce(o.n, s.n), {changes.Number}, min(coalesce(o.n, s.n)) OVER ()
                FROM pg_temp.redoubt_updates u LEFT JOIN pg_temp.redoubt_origins o USING (stage, old)
                  LEFT JOIN {changes.Stage} s ON s.tid = u.new
                WHERE u.stage = {changes.Number} AND (o.n IS NULL) <> (s.n IS NULL)
                """,
                cancellation);
        }

        await target.ExecuteAsync(
            "INSERT INTO pg_temp.redoubt_links SELECT other_stage, other_n, stage, n FROM pg_temp.redoubt_links", cancellation);
    }

    /// <summary>Adds the other versions of the rows in conflict.</summary>
    public async Task SpreadAsync(IEnumerable<TableChanges> tables, Conflicts conflicts, CancellationToken cancellation)
    {
        var linked = await target.RowsAsync(
            $"""
            WITH RECURSIVE reached (stage, n) AS (
              SELECT stage, n FROM {Conflicts.Table}
              UNION
              SELECT l.* FROM reached r,
                LATERAL (SELECT other_stage, other_n FROM pg_temp.redoubt_links WHERE stage = r.stage AND n = r.n OFFSET 0) l)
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

    /// <summary>The texts that stay when a row moves: its key without the partition key, or else all other columns.</summary>
    private async Task<string> IdentityAsync(TablePair pair, TableChanges changes, CancellationToken cancellation)
    {
        var moving = await reader.After.RowsAsync(PartitionKey, row => row.GetInt32(0), cancellation, $"{pair.Table.Oid}");
        int[] key = [.. pair.Table.Key.Except(moving)];
        var texts = changes.Target.Written.Index()
            .Where(column => key.Length > 0 ? key.Contains(column.Item.Column.Number) : !moving.Contains(column.Item.Column.Number))
            .OrderBy(column => column.Item.Column.Name, StringComparer.Ordinal)
            .Select(column => $"(coalesce(present, wanted))[{column.Index + 1}]");
        return $"ARRAY[{string.Join(", ", texts)}]::text[]";
    }
}
