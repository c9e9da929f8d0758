using Redoubt.Compute.Sampling;
using Redoubt.Load.Samples;

namespace Redoubt.Compute.Tests;

/// <summary>The growth of PostgreSQL's counters between two readings.</summary>
public sealed class SamplingTotalsTests
{
    [Fact]
    public void A_reset_or_a_dropped_database_leaves_no_growth_even_when_the_counts_are_higher()
    {
        var before = new DatabaseTotals(new() { [5] = (null, new(100, 10, 1)) }, OwnCommits: 3);
        DatabaseCounts later = new(200, 30, 2), fresh = new(1, 1, 1);
        Assert.Equal(new(91, 21, 2), new DatabaseTotals(new() { [5] = (null, later), [6] = (null, fresh) }, 13).Since(before));
        Assert.Null(new DatabaseTotals(new() { [5] = ("today", later) }, 13).Since(before));
        Assert.Null(new DatabaseTotals(new() { [6] = (null, later) }, 13).Since(before));
        Assert.Null(new DatabaseTotals(new() { [5] = (null, fresh), [6] = (null, later) }, 13).Since(before));
    }

    [Fact]
    public void Statements_add_up_over_roles_and_are_unknown_after_a_reset_and_partial_after_an_eviction()
    {
        var before = new StatementTotals(new() { [(1, 5, 7)] = (100, Calls(10)) }, "monday", Evictions: 0);
        var grown = before with { Entries = new() { [(1, 5, 7)] = (100, Calls(30)), [(2, 5, 7)] = (200, Calls(4)) } };
        var renewed = before with { Entries = new() { [(1, 5, 7)] = (200, Calls(30)) } };
        AssertGrowth(before, StatementCoverage.All);
        AssertGrowth(grown, StatementCoverage.All, Calls(24));
        AssertGrowth(grown with { Reset = "tuesday" }, StatementCoverage.Unknown);
        AssertGrowth(renewed, StatementCoverage.Unknown);
        AssertGrowth(renewed with { Evictions = 1 }, StatementCoverage.Some, Calls(30) with { IsPartial = true });

        void AssertGrowth(StatementTotals now, StatementCoverage coverage, params StatementCounts[] statements)
        {
            Assert.Equal(coverage, now.Since(before).Coverage);
            Assert.Equal(statements, now.Since(before).Statements);
        }
    }

    private static StatementCounts Calls(int calls) => new("shop", 7, calls, 1000 * calls, 2 * calls);
}
