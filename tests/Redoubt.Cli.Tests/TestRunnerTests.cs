using System.Xml.Linq;
using Redoubt.Cli.Testing;
using Redoubt.Cli.Toolchain;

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
        using var output = new StringWriter();
        var passed = Enumerable.Range(1, 30).Select(i => new TestCaseResult($"t{i}", TestOutcome.Passed, i, ""));
        TestReport.Write(output, [.. passed, Skip], "logs");
        string[] lines = output.ToString().TrimEnd().Split('\n');
        Assert.Equal(
            Enumerable.Range(11, 20).Reverse().Select(i => $"t{i}"),
            lines.Where(line => line.Contains(" s  ", StringComparison.Ordinal)).Select(line => line.Split(' ')[^1]));
        Assert.Contains($"SKIPPED {Skip.Name}: {Skip.Detail}", lines);
        Assert.Equal("30 passed, 0 failed, 1 skipped", lines[^1]);
    }

    /// <summary>Asks the built suite itself, since a trait that xUnit does not match would drop tests without a word.</summary>
    [Fact]
    public async Task Each_tier_includes_the_one_before_and_the_last_has_every_test_once()
    {
        var suite = TestSuite.In(RepositoryLayout.Root).Single(s => s.Name == "Redoubt.Cluster.Tests");
        string[] quick = await ListAsync(suite, TestTier.Quick), full = await ListAsync(suite, TestTier.Full);
        string[] soak = await ListAsync(suite, TestTier.Soak);
        Assert.NotEmpty(quick);
        Assert.ProperSubset(full.ToHashSet(), quick.ToHashSet());
        Assert.ProperSubset(soak.ToHashSet(), full.ToHashSet());
        Assert.Equal((await ListAsync(suite, [])).Order(StringComparer.Ordinal), soak.Order(StringComparer.Ordinal));
    }

    private static async Task<string[]> ListAsync(TestSuite suite, TestTier tier) =>
    [
        .. await ListAsync(suite, suite.Select(tier, filter: null, exclusive: false)),
        .. await ListAsync(suite, suite.Select(tier, filter: null, exclusive: true)),
    ];

    private static async Task<string[]> ListAsync(TestSuite suite, IReadOnlyList<string>? selection)
    {
        if (selection is null)
        {
            return [];
        }

        var listed = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [suite.Assembly, "-list", "methods", "-noColor", "-noLogo", .. selection]);
        Assert.True(listed.ExitCode == 0, listed.Output + listed.Error);
        return listed.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
