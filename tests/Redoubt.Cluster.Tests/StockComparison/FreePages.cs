namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>The pages that indexes can reuse. They differ between the servers, so each must keep its own in a fault.</summary>
internal sealed class FreePages(string query, Answers before)
{
    public static async Task<FreePages> ReadAsync(SessionPair sessions, Fault coming)
    {
        // SP-GiST fills pages without telling its free space map, so only those count that have nothing but a header.
        string query = $"""
            SELECT nspname, relname || ':' || blkno, amname, indrelid::regclass
            FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_am a ON a.oid = relam,
                pg_freespace(c.oid)
            WHERE nspname ~ '^s\d' AND (relpersistence = 'p' OR {coming == Fault.WipeAfterStop}) AND amname <> 'brin' AND avail > 0
                AND CASE WHEN amname = 'spgist' THEN (page_header(get_raw_page(c.oid::regclass::text, blkno))).lower <= 24 ELSE true END
            """;
        return new FreePages(query, await sessions.AskAsync(query));
    }

    /// <summary>Compares the schemas that nothing has changed since.</summary>
    public async Task CompareAsync(SessionPair sessions, Journal journal, IEnumerable<Workload> unchanged)
    {
        var after = await sessions.AskAsync(query);
        var onRedoubt = Lost(before.Redoubt, after.Redoubt);
        var onStock = Lost(before.Stock, after.Stock);
        foreach (var workload in unchanged)
        {
            var lost = onRedoubt[workload.Schema];

            // SP-GiST also skips pages as it grows, and no WAL frees those. Every VACUUM scans such an index, and must find them again.
            if (lost.Any() && lost.All(page => page[2] == "spgist"))
            {
                await sessions.RunAsync(workload.Seed, $"VACUUM {string.Join(", ", lost.Select(page => page[3]).Distinct())}");
                lost = Lost(before.Redoubt, (await sessions.AskAsync(query)).Redoubt)[workload.Schema];
            }

            journal.Compare(workload.Seed, "the index pages that are no longer free", new(Names(lost), Names(onStock[workload.Schema])));
        }

        static string Names(IEnumerable<string[]> pages) => string.Join(' ', pages.Select(page => page[1]));
    }

    private static ILookup<string, string[]> Lost(string earlier, string later) =>
        Answers.Rows(string.Join('\n', earlier.Split('\n').Except(later.Split('\n')))).ToLookup(page => page[0]);
}
