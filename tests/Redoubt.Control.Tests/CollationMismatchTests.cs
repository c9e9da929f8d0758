using Redoubt.Control.Status;

namespace Redoubt.Control.Tests;

public sealed class CollationMismatchTests
{
    [Fact]
    public void A_summary_fits_a_condition_and_refreshes_no_version_without_rebuilding_every_index()
    {
        // The longest name: two identifiers of 63 characters, all escaped.
        string name = new('x', 2 * ((63 * 5) + 4));
        var mismatch = new CollationMismatch(
            "shop\n",
            [.. Enumerable.Repeat(new CollationVersion(name, new string('1', 9000), "2"), 50)],
            150,
            [.. Enumerable.Repeat(name, 150)],
            [.. Enumerable.Repeat($"REINDEX INDEX {name};", 150), .. Enumerable.Repeat($"ALTER COLLATION {name} REFRESH VERSION;", 50)]);

        string summary = CollationMismatch.Summarize([.. Enumerable.Repeat(mismatch, 500)]);

        Assert.InRange(summary.Length, 1, 16_384);
        Assert.DoesNotContain('\n', summary);
        Assert.Contains("indexes to rebuild: 150), run: REINDEX DATABASE; ALTER COLLATION", summary, StringComparison.Ordinal);
        Assert.EndsWith(": 499.", summary, StringComparison.Ordinal);
    }
}
