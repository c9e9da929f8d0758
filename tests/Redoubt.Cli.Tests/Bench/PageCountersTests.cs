using Redoubt.Tools.Bench.Cold;

namespace Redoubt.Cli.Tests.Bench;

public sealed class PageCountersTests
{
    [Fact]
    public void Pages_that_a_crash_has_left_do_not_lower_the_count_of_fetched_ones()
    {
        // Of the 100 left pages, 7 were asked for and the others were read ahead.
        var metrics = new Dictionary<string, double>
        {
            ["redoubt_pages_served_total"] = 10,
            ["redoubt_pages_left_total"] = 100,
            ["redoubt_pages_prefetched_total"] = 5,
            ["redoubt_page_bytes_received_total"] = 8 * 8192,
        };

        Assert.Equal(new PageCounters(Misses: 10, Fetched: 8, Warmed: 0, Evicted: 0), PageCounters.Of(metrics));
    }
}
