using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;

namespace Redoubt.Cli.Tests.Testing;

/// <summary>What <c>./redoubt test --budget</c> runs first, and what it leaves out.</summary>
public sealed class TimeBudgetTests
{
    private static readonly TestSuite Suite = new("Redoubt.Cluster.Tests", "tests/Redoubt.Cluster.Tests");
    private static readonly TestMethod[] Tests =
    [
        .. Enumerable.Range(0, 100).Select(i => new TestMethod(Suite, $"A.C{i}", "M", IsExclusive: false)),
        .. Enumerable.Range(0, 20).Select(i => new TestMethod(new("Redoubt.EndToEnd", "tests/EndToEnd"), $"B.C{i}+D", "M", false)),
    ];

    [Fact]
    public void Changed_classes_come_first_and_every_class_comes_once()
    {
        var rounds = TimeBudget.Rounds(Tests, new Change(["tests/Redoubt.Cluster.Tests/A/C7.cs", "tests/EndToEnd/C9.cs"], "1")).ToList();
        Assert.Equal(["A.C7", "B.C9+D"], rounds[0].Select(test => test.Class).Order());
        Assert.Equal(Tests.Select(test => test.Name).Order(), rounds.SelectMany(round => round).Select(test => test.Name).Order());
    }

    [Fact]
    public void Commits_bring_every_class_into_the_first_round() => Assert.Equal(
        Tests.Length, Enumerable.Range(0, 100).SelectMany(i => TimeBudget.Rounds(Tests, new([], $"{i:x40}")).First()).Distinct().Count());

    [Fact]
    public async Task The_class_that_is_too_long_exists_and_is_never_started()
    {
        var suite = TestSuite.In(RepositoryLayout.Root).Single(suite => suite.IsEndToEnd);
        var tests = await suite.ListAsync(TestTier.Full, TestContext.Current.CancellationToken);
        var started = TimeBudget.Rounds(tests, new Change([], "")).SelectMany(round => round);
        Assert.Equal([TimeBudget.TooLong], tests.Except(started).Select(test => test.Class).Distinct());
    }

    [Fact]
    public void A_suite_that_is_stopped_keeps_its_failures_and_its_hung_tests()
    {
        const string Logged = """
                A.Own(n: 1) [FAIL]
                B.OfFixture [FAIL]
                  Class fixture type 'F' threw in its constructor
            [S] [Long Running Test] 'A.Slow', Elapsed: 00:14:59
            [S] [Long Running Test] 'A.Hung', Elapsed: 00:15:01
            """;
        Assert.Equal(["A.Own(n: 1)", "B.OfFixture", "A.Hung"], SuiteProcess.FailuresIn(Logged, "log").Select(result => result.Name));
    }

    [Fact]
    public async Task The_change_is_what_differs_from_upstream_or_else_the_recent_commits()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-change-");
        string clone = Path.Combine(folder.FullName, "clone");
        async Task<string[]> ChangedAsync(string? since = null) =>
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
            Assert.Empty(await ChangedAsync());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void CI_runs_the_command_that_the_README_names()
    {
        string command = Lines(".ci/run").Last(line => line.Length > 0)["exec ".Length..].Replace(" \"$@\"", "", StringComparison.Ordinal);
        Assert.StartsWith("./redoubt test --budget ", command, StringComparison.Ordinal);
        Assert.Contains(Lines("README.md"), line => line.Split('#')[0].Trim() == command);
    }

    private static string[] Lines(string path) => File.ReadAllLines(Path.Combine(RepositoryLayout.Root, path));
}
