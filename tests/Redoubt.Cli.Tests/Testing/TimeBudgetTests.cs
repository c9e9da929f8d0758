using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;
using Redoubt.Tools.Testing.Budget;
using Redoubt.Tools.Testing.Costs;

namespace Redoubt.Cli.Tests.Testing;

/// <summary>What <c>./redoubt test --budget</c> runs first, and what it leaves out.</summary>
public sealed class TimeBudgetTests
{
    private static readonly TestSuite Suite = new("Redoubt.Cluster.Tests", "tests/Redoubt.Cluster.Tests");
    private static readonly TestMethod[] Tests = [.. "ABCDEF".Select(name => Test($"{name}"))];
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("tests/Redoubt.Cluster.Tests/Branches/BranchTreeTests.cs", nameof(Relevance.Changed))]
    [InlineData("services/Redoubt.Storage/Branches/BranchReaper.cs", nameof(Relevance.Touched))]
    [InlineData("tests/Redoubt.Cluster.Tests/TestCluster.cs", nameof(Relevance.Touched))]
    [InlineData("services/Redoubt.New/Program.cs", nameof(Relevance.Touched))]
    [InlineData("tests/Redoubt.Cluster.Tests/SlotTests.cs", nameof(Relevance.Untouched))]
    [InlineData("tests/Redoubt.Storage.Tests/Branches/TestBranch.cs", nameof(Relevance.Untouched))]
    [InlineData("services/Redoubt.Gateway/Program.cs", nameof(Relevance.Untouched))]
    [InlineData("docs/operating/branches.md", nameof(Relevance.Untouched))]
    public void A_changed_file_touches_the_classes_of_its_areas(string path, string expected) => Assert.Equal(
        expected,
        new TestAreas(Lines(TestAreas.File)).RelevanceOf(Test("Redoubt.Cluster.Tests.Branches.BranchTreeTests"), [path]).ToString());

    [Fact]
    public void Changed_classes_come_first_then_touched_ones_then_the_rotation()
    {
        static Relevance Of(TestMethod test) =>
            test.Class switch { "F" => Relevance.Changed, "B" => Relevance.Touched, _ => Relevance.Untouched };

        var queue = new TestQueue(Tests, Of, _ => Minute, "D");
        Assert.Equal("FBD", Names(queue.Take(4 * Minute).Tests));
        Assert.Equal("EAC", Names(queue.Tests));
    }

    [Fact]
    public void A_class_that_does_not_fit_waits_while_smaller_ones_run()
    {
        var queue = new TestQueue(Tests, _ => Relevance.Untouched, tests => tests[0].Class == "B" ? 10 * Minute : Minute, "A");
        var (taken, expected) = queue.Take(4 * Minute);
        Assert.Equal(("ACD", 3 * Minute), (Names(taken), expected));
        Assert.Equal("BEF", Names(queue.Tests));
    }

    [Fact]
    public void Fast_rounds_do_not_admit_a_class_that_is_longer_than_the_time_left()
    {
        var queue = new TestQueue(Tests, _ => Relevance.Changed, tests => tests[0].Class == "A" ? 30 * Minute : Minute, "A");
        Assert.Equal("BCDEF", Names(queue.Take(40 * Minute, longest: 10 * Minute).Tests));
    }

    [Fact]
    public void A_failed_fixture_counts_although_its_suite_was_cut_off()
    {
        var journal = new CostJournal(["started\tA.Own(n: 1)\t1", "ended\tA.Own(n: 1)\tFailed\t0\t0\t1"]);
        string[] logged = ["    A.Own(n: 1) [FAIL]", "    B.OfFixture [FAIL]", "      Class fixture type 'F' threw in its constructor"];
        Assert.Equal("B.OfFixture", Assert.Single(SuiteProcess.FixtureFailures(logged, journal, "log")).Name);
    }

    [Fact]
    public void Commits_start_the_rotation_at_every_class() => Assert.Equal(
        Tests.Length,
        Enumerable.Range(0, 100).Select(i => new TestQueue(Tests, _ => Relevance.Untouched, _ => Minute, $"{i:x40}").Tests[0])
            .Distinct().Count());

    [Fact]
    public void The_table_of_costs_reads_what_it_writes()
    {
        var result = new TestCaseResult("A.M", TestOutcome.Passed, 30, "") { OwnCpu = 50, SharedCpu = 10 };
        var table = new CostTable(CostTable.Format([(Tests[0], result), (Tests[0], result)]));
        Assert.Equal(Minute, table.Expected([Tests[0]]));
        Assert.True(table.Expected([Tests[1]]) > TimeSpan.Zero);
    }

    [Fact]
    public async Task The_change_is_what_differs_from_upstream_or_else_the_recent_commits()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-change-");
        string clone = Path.Combine(folder.FullName, "clone");
        async Task<IReadOnlyList<string>?> ChangedAsync(string? since = null) =>
            (await Change.FindAsync(clone, since, TestContext.Current.CancellationToken)).Files;

        try
        {
            var made = await Tool.RunAsync("sh", ["-ec", """
                git init -q origin; cd origin
                for file in old:01 recent:03 last:03; do
                  touch "${file%:*}"; git add .
                  export GIT_COMMITTER_DATE=2026-01-${file#*:}T12:00:00Z
                  git -c user.name=t -c user.email=t@localhost -c commit.gpgsign=false commit -qm t
                done
                git clone -q . ../clone
                """], folder.FullName);
            Assert.True(made.ExitCode == 0, made.Error);
            Assert.Equal(["last", "recent"], await ChangedAsync());
            Assert.Equal(["last"], await ChangedAsync("HEAD~1"));
            await File.WriteAllTextAsync(Path.Combine(clone, "née"), "");
            Assert.Equal(["née"], await ChangedAsync());
            Assert.Equal(CliException.WrongUsage, (await Assert.ThrowsAsync<CliException>(() => ChangedAsync("--nowhere"))).ExitCode);
            Directory.Delete(Path.Combine(clone, ".git"), recursive: true);
            Assert.Null(await ChangedAsync());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Every_class_beyond_the_quick_tier_has_an_area_and_the_lists_name_nothing_that_is_gone()
    {
        var suites = TestSuite.In(RepositoryLayout.Root).Select(suite => suite.ListAsync(TestContext.Current.CancellationToken));
        var tests = (await Task.WhenAll(suites)).SelectMany(suite => suite).ToList();
        var areas = new TestAreas(Lines(TestAreas.File));
        Assert.Empty(tests.Where(test => test.Tier == TestTier.Full && !areas.OfClass(test.Class).Any()).Select(test => test.Class));
        Assert.All(areas.TestTexts, text => Assert.Contains(tests, test => test.Class.Contains(text, StringComparison.Ordinal)));
        Assert.All(
            new CpuBudgets(Lines(CpuBudgets.File)).Names, name => Assert.Contains(tests, test => name == test.Name || name == test.Class));
        Assert.All(
            areas.PathTexts.Where(text => text.StartsWith("services/", StringComparison.Ordinal) && text.EndsWith('/')),
            folder => Assert.True(Directory.Exists(Path.Combine(RepositoryLayout.Root, folder)), folder));
    }

    [Fact]
    public void CI_runs_the_command_that_the_README_names()
    {
        string command = Lines(".ci/run").Last(line => line.Length > 0)["exec ".Length..].Replace(" \"$@\"", "", StringComparison.Ordinal);
        Assert.StartsWith("./redoubt test --budget ", command, StringComparison.Ordinal);
        Assert.Contains(Lines("README.md"), line => line.Split('#')[0].Trim() == command);
    }

    private static TestMethod Test(string name) => new(Suite, name, "M", TestTier.Full, IsExclusive: false);

    private static string Names(IEnumerable<TestMethod> tests) => string.Concat(tests.Select(test => test.Class));

    private static string[] Lines(string path) => File.ReadAllLines(Path.Combine(RepositoryLayout.Root, path));
}
