using System.Xml.Linq;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;
using Redoubt.Verify;

namespace Redoubt.Cli.Tests;

/// <summary>What <c>./redoubt test</c> selects, and how it counts.</summary>
public sealed class TestRunnerTests
{
    private static readonly TestCaseResult Skip = new("A.B.C(size: 1)", TestOutcome.Skipped, 0, "no root: run with sudo");

    [Theory]
    [InlineData("A.B.C: no root: run with sudo", true)]
    [InlineData("A.B.C: no JDK", false)]
    [InlineData("A.B.D: no root: run with sudo", false)]
    [InlineData("# A.B.C: no root: run with sudo", false)]
    public void In_CI_a_skip_fails_unless_it_is_listed_with_its_reason(string line, bool isAllowed) =>
        Assert.Equal(isAllowed ? TestOutcome.Skipped : TestOutcome.Failed, new AllowedSkips(["", line]).Judge(Skip).Outcome);

    [Theory]
    [InlineData("A.B.C")]
    [InlineData("A.B.C: ")]
    public void A_listed_skip_without_a_reason_is_refused(string line) =>
        Assert.Contains("line 2", Assert.Throws<CliException>(() => new AllowedSkips(["# list", line])).Message, StringComparison.Ordinal);

    [Fact]
    public void A_fixtures_error_and_an_unknown_result_count_as_failures()
    {
        var results = TestCaseResult.Read(XDocument.Parse("""
            <assemblies><assembly>
              <errors><error type="assembly-cleanup" name="A"><failure><message>left a fault</message></failure></error></errors>
              <collection>
                <test name="A.passes" result="Pass" time="1.5" />
                <test name="A.skips" result="Skip" time="0"><reason>no root</reason></test>
                <test name="A.fails" result="Fail" time="2">
                  <output>last words</output><failure><message>1 is not 2</message></failure>
                </test>
                <test name="A.odd" result="Maybe" time="2" />
              </collection>
            </assembly></assemblies>
            """));
        Assert.Equal("1 passed, 3 failed, 1 skipped", TestReport.Counts(results));
        Assert.Matches("(?s)1 is not 2.*last words", results.Single(r => r.Name == "A.fails").Detail);
    }

    [Fact]
    public void The_report_has_the_twenty_slowest_tests_and_ends_with_the_counts()
    {
        var passed = Enumerable.Range(1, 30).Select(i => new TestCaseResult($"t{i}", TestOutcome.Passed, i, ""));
        string[] lines = Report([.. passed, Skip]);
        Assert.Equal(
            Enumerable.Range(11, 20).Reverse().Select(i => $"t{i}"),
            lines.Where(line => line.Contains(" s  ", StringComparison.Ordinal)).Select(line => line.Split(' ')[^1]));
        Assert.Contains($"SKIPPED {Skip.Name}: {Skip.Detail}", lines);
        Assert.Equal("30 passed, 0 failed, 1 skipped", lines[^1]);
    }

    [Fact]
    public void Tests_that_are_skipped_for_one_reason_take_one_line() => Assert.Equal(
        "SKIPPED 3 tests of A: no root: run with sudo",
        Assert.Single(
            Report([Skip, Skip with { Name = "A.B.D" }, Skip with { Name = "A.E.C" }]),
            line => line.StartsWith("SKIPPED", StringComparison.Ordinal)));

    /// <summary>Asks the built suite itself, since an attribute that is misread would drop tests without a word.</summary>
    [Theory]
    [InlineData(nameof(TestTier.Quick), true, false, false)]
    [InlineData(nameof(TestTier.Full), true, true, false)]
    [InlineData(nameof(TestTier.Soak), true, true, true)]
    public async Task Each_test_is_in_the_tier_that_its_nearest_attribute_names(string tier, bool quick, bool full, bool soak)
    {
        var suite = TestSuite.In(RepositoryLayout.Root).Single(s => s.Name == "Redoubt.Cluster.Tests");
        var tests = await suite.ListAsync(Enum.Parse<TestTier>(tier), TestContext.Current.CancellationToken);
        bool Has(string name) => tests.Any(test => test.Name.Contains(name, StringComparison.Ordinal));

        Assert.Equal((quick, full, soak), (Has(".Every_command_of_the_README"), Has(".The_README_starts"), Has(".SoakTests.")));
        Assert.All(tests.Where(test => test.Class.EndsWith(".SoakTests", StringComparison.Ordinal)), test => Assert.True(test.IsExclusive));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_suite_gives_its_results_unless_the_deadline_stops_it(bool isLate)
    {
        var suite = TestSuite.In(RepositoryLayout.Root).Single(s => s.Name == "Redoubt.Cli.Tests");
        var test = new TestMethod(suite, GetType().FullName!, nameof(Tests_that_are_skipped_for_one_reason_take_one_line), false);
        using var folder = new TempFolder("redoubt-runner-");
        var process = new SuiteProcess(Path.Combine(folder.Path, "suite"), TestTier.Quick);
        var results = await process.RunAsync([test], new CancellationToken(isLate), TestContext.Current.CancellationToken);
        Assert.Equal((isLate, $"{(isLate ? 0 : 1)} passed, 0 failed, 0 skipped"), (process.WasStopped, TestReport.Counts(results)));
    }

    private static string[] Report(IReadOnlyCollection<TestCaseResult> results)
    {
        using var output = new StringWriter();
        TestReport.Write(output, results, "logs", leftOut: []);
        return output.ToString().TrimEnd().Split('\n');
    }
}
