using Redoubt.Local;
using Redoubt.Tools.Testing;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Cli.Tests.Testing;

/// <summary>What a run makes of the costs that its suites record.</summary>
public sealed class CpuBudgetTests
{
    private static readonly TestMethod Quick = new(new("Redoubt.Wal.Tests", ""), "A.B", "C", TestTier.Quick, IsExclusive: false);

    [Theory]
    [InlineData(14, "", "within")]
    [InlineData(16, "", "warned")]
    [InlineData(31, "", "failed")]
    [InlineData(31, "A.B.C: 40: it compares a million pages", "within")]
    [InlineData(31, "A.B: 40: it compares a million pages", "within")]
    [InlineData(31, "A.B.D: 40: it compares a million pages", "failed")]
    [InlineData(81, "A.B.C: 40: it compares a million pages", "failed")]
    public void A_test_over_its_budget_needs_a_reason(double seconds, string line, string expected)
    {
        var budgets = new CpuBudgets([line]);
        var result = budgets.Judge(Quick, new("A.B.C(n: 1)", TestOutcome.Passed, 1, "") { OwnCpu = seconds, SharedCpu = 1000 });
        bool isWarned = budgets.Warning(Quick, result) is not null;
        Assert.Equal(expected, result.Outcome == TestOutcome.Failed ? "failed" : isWarned ? "warned" : "within");
    }

    [Fact]
    public void On_Kubernetes_the_share_of_the_cluster_counts()
    {
        var test = Quick with { Suite = new("Redoubt.EndToEnd", ""), Tier = TestTier.Full };
        var result = new TestCaseResult("A.B.C", TestOutcome.Passed, 1, "") { SharedCpu = 1000 };
        Assert.Equal(TestOutcome.Failed, new CpuBudgets([]).Judge(test, result).Outcome);
        Assert.Equal(TestOutcome.Passed, new CpuBudgets([]).Judge(test with { Tier = TestTier.Soak }, result).Outcome);
    }

    [Theory]
    [InlineData("A.B.C: 40")]
    [InlineData("A.B.C: 40: ")]
    [InlineData("A.B.C: much: it is slow")]
    public void A_grant_without_seconds_or_a_reason_is_refused(string line) =>
        Assert.Contains("line 1", Assert.Throws<CliException>(() => new CpuBudgets([line])).Message, StringComparison.Ordinal);

    [Fact]
    public void A_result_gets_its_cost_though_xUnit_escapes_its_name()
    {
        var journal = new CostJournal(["ended\tA.B.C(text: \"x\")\tPassed\t1.50\t0.25\t3.00"]);
        var result = Assert.Single(journal.AddCosts([new("A.B.C(text: \\\"x\\\")", TestOutcome.Passed, 3, "")]));
        Assert.Equal((1.5, 0.25), (result.OwnCpu, result.SharedCpu));
    }

    [Fact]
    public void A_suite_that_is_cut_off_keeps_its_failures_and_its_hung_test_and_drops_what_the_cut_failed()
    {
        var journal = new CostJournal(
        [
            "suite\t7", "started\tA.hangs\t0", "started\tA.passes\t0", "ended\tA.passes\tPassed\t1\t0\t1", "started\tA.fails\t1",
            "ended\tA.fails\tFailed\t1\t0\t1", "started\tA.runs\t990", "ended\tA.ru",
        ]);
        var results = SuiteProcess.BeforeCut(
            journal, [new("A.fails", TestOutcome.Failed, 1, "1 is not 2"), new("A.runs", TestOutcome.Failed, 1, "cancelled")],
            DateTimeOffset.FromUnixTimeSeconds(1000), "the.log");
        Assert.Equal(
            ["A.passes Passed ", "A.fails Failed 1 is not 2", "A.hangs Failed It hung; see the.log."],
            results.Select(r => $"{r.Name} {r.Outcome} {r.Detail}"));
    }
}
