using Npgsql;
using Redoubt.Postgres;

namespace Redoubt.Local.Verify;

/// <summary>
/// Checks the BRIN indexes of a database with pageinspect, because amcheck has no check for them. The range map and the summaries must
/// point at each other, and each summary must cover the rows of its range.
/// </summary>
/// <remarks>
/// A summary that the map has lost is not kept up to date. Queries are right until the map grows over the summary's page: PostgreSQL then
/// moves the summary and enters it into the map again.
/// </remarks>
internal sealed class BrinCheck(CheckSession session, string schema)
{
    private const string What = "BRIN indexes";

    /// <summary>Pages are read one by one while others write, so a finding counts only if it shows in this many readings.</summary>
    private const int Readings = 3;

    /// <summary><c>REVMAP_PAGE_MAXITEMS</c>, access/brin_page.h.</summary>
    private const int RangesPerMapPage = 1360;

    private const string Indexes =
        """
        SELECT c.oid, c.oid::regclass::text, t.oid::regclass::text, c.relpersistence = 'u'
        FROM pg_class c JOIN pg_am a ON a.oid = c.relam JOIN pg_index i ON i.indexrelid = c.oid JOIN pg_class t ON t.oid = i.indrelid
        WHERE a.amname = 'brin' AND c.relkind = 'i' AND c.relpersistence <> 't' AND i.indisvalid AND i.indisready AND t.relispopulated
        ORDER BY 1
        """;

    public static async Task RunAsync(CheckSession session, CancellationToken cancellation)
    {
        var indexes = await session.ListAsync(Indexes, BrinIndex.Read, cancellation);
        if (indexes.Count == 0 || await session.RequireExtensionAsync("pageinspect", "1.12", What, indexes.Count, cancellation)
            is not { } schema)
        {
            return;
        }

        var check = new BrinCheck(session, schema);
        foreach (var index in indexes)
        {
            var error = await session.TryAsync(What, index.IsUnlogged, () => check.CheckAsync(index, cancellation), cancellation);
            if (error is null)
            {
                continue;
            }

            // pageinspect calls a page of the wrong type an invalid parameter.
            if (CheckSession.IsCorruption(error) || error.SqlState == PostgresErrorCodes.InvalidParameterValue)
            {
                check.Report(index, $"cannot be read: {error.MessageText}");
            }
            else
            {
                session.Report.NotChecked.Add(What, error.MessageText);
            }
        }
    }

    private async Task CheckAsync(BrinIndex index, CancellationToken cancellation)
    {
        // Planning a query locks the table and its indexes. A partial index must not find the rows that it is checked against.
        await session.ExecuteAsync(
            $"SET LOCAL enable_bitmapscan = off; SET LOCAL enable_nestloop = off; SELECT FROM ONLY {index.Table} LIMIT 0", cancellation);
        string metapage = $"SELECT pagesperrange FROM {schema}.brin_metapage_info({RawPage(index, "0")})";
        int pagesPerRange = (await session.ListAsync(metapage, row => row.GetInt32(0), cancellation)).SingleOrDefault();
        if (pagesPerRange <= 0)
        {
            Report(index, "has lost its metapage");
            return;
        }

        var unlinked = await LastingAsync(UnlinkedSummaries(index, pagesPerRange), cancellation);
        if (unlinked.Count > 0)
        {
            Report(index, $"has {unlinked.Count} summaries that do not match its range map, so queries can miss rows");
            return;
        }

        foreach (var column in await BrinColumn.ReadAsync(session, index.Oid, index.Table, cancellation))
        {
            if (!column.IsBuiltIn)
            {
                session.Report.NotChecked.Add("columns of BRIN indexes", "a superuser would have to run code that is not built in");
                continue;
            }

            var ranges = await LastingAsync(UncoveredRanges(index, column, pagesPerRange), cancellation);
            int uncovered = ranges.Count(range => range.IsCertain);
            if (uncovered > 0)
            {
                Report(index, $"has {uncovered} summaries that do not cover the rows of their range, so queries miss rows");
                return;
            }

            session.Report.NotChecked.Add("BRIN summaries", "pageinspect does not show their values, as with bloom filters", ranges.Count);
        }
    }

    private void Report(BrinIndex index, string problem) => session.Report.BrinError(
        $"BRIN index {index.Name} in {session.Database} {problem}", VerifyReport.Fix.Reindex(session.Database, index.Name));

    /// <summary>The rows that a query returns in every reading. It is repeated only while a certain finding remains.</summary>
    private async Task<HashSet<Suspect>> LastingAsync(string sql, CancellationToken cancellation)
    {
        HashSet<Suspect> suspects = [.. await session.ListAsync(sql, Suspect.Read, cancellation)];
        for (int reading = 1; reading < Readings && suspects.Any(suspect => suspect.IsCertain); reading++)
        {
            suspects.IntersectWith(await session.ListAsync(sql, Suspect.Read, cancellation));
        }

        return suspects;
    }

    private string RawPage(BrinIndex index, string block) => $"{schema}.get_raw_page({Quote.Literal(index.Name)}::text, {block}::bigint)";

    /// <summary>Defines <c>pages</c> and <c>items</c>. brin_page_items reads the first line pointer even of a page that has none.</summary>
    private string Contents(BrinIndex index) => $"""
        WITH pages AS MATERIALIZED (
            SELECT n, page, {schema}.brin_page_type(page) AS type
            FROM generate_series(1, pg_relation_size({index.Oid}::regclass) / 8192 - 1) n, {RawPage(index, "n")} page),
        filled AS MATERIALIZED (SELECT * FROM pages WHERE type = 'regular' AND ({schema}.page_header(page)).lower > 24),
        items AS (SELECT n, i.* FROM filled, {schema}.brin_page_items(page, {index.Oid}::regclass) i WHERE i.blknum IS NOT NULL)
        """;

    /// <remarks>Finds summaries without a map entry, and the reverse. An entry with offset 0 is unused, whatever its block.</remarks>
    private string UnlinkedSummaries(BrinIndex index, int pagesPerRange) => $"""
        {Contents(index)},
        summaries AS (SELECT format('%s (%s,%s)', blknum, n, itemoffset) AS place FROM items WHERE attnum = 1),
        map_pages AS MATERIALIZED (SELECT * FROM pages WHERE type = 'revmap'),
        map AS (
            SELECT format('%s %s', ((n - 1) * {RangesPerMapPage} + entry - 1) * {pagesPerRange}, target) AS place
            FROM map_pages, {schema}.brin_revmap_data(page) WITH ORDINALITY e (target, entry)
            WHERE (target::text::point)[1] <> 0)
        SELECT place, true FROM (TABLE summaries UNION ALL TABLE map) both_sides GROUP BY place HAVING count(*) = 1
        """;

    /// <summary>Finds the block ranges that have a row which their summary does not cover, or not provably.</summary>
    /// <remarks>The snapshot is older than the summaries that are read, and a row is in its summary before it commits.</remarks>
    private string UncoveredRanges(BrinIndex index, BrinColumn column, int pagesPerRange) => $"""
        {Contents(index)},
        summaries AS MATERIALIZED (
            SELECT blknum, allnulls, hasnulls, empty{column.Bounds}
            FROM (SELECT *, substr(value, 2, length(value) - 2) AS shown FROM items WHERE attnum = {column.Number} AND NOT placeholder) i),
        heap AS (
            SELECT (ctid::text::point)[0]::bigint / {pagesPerRange} * {pagesPerRange} AS blknum, {column.Expression} AS v
            FROM ONLY {index.Table} WHERE {column.Predicate}),
        verdicts AS (
            SELECT blknum,
                CASE WHEN empty THEN false WHEN v IS NULL THEN allnulls OR hasnulls WHEN allnulls THEN false ELSE {column.Covers} END AS ok
            FROM heap JOIN summaries USING (blknum))
        SELECT DISTINCT blknum::text, ok IS FALSE FROM verdicts WHERE ok IS NOT TRUE
        """;

    private sealed record BrinIndex(uint Oid, string Name, string Table, bool IsUnlogged)
    {
        public static BrinIndex Read(NpgsqlDataReader row) =>
            new(row.GetFieldValue<uint>(0), row.GetString(1), row.GetString(2), row.GetBoolean(3));
    }

    /// <param name="IsCertain">False if the summary could not be judged.</param>
    private readonly record struct Suspect(string Place, bool IsCertain)
    {
        public static Suspect Read(NpgsqlDataReader row) => new(row.GetString(0), row.GetBoolean(1));
    }
}
