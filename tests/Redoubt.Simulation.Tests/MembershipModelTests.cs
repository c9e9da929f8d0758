using System.Diagnostics;

namespace Redoubt.Simulation.Tests;

/// <summary>Searches all states of <c>tests/models/membership.pml</c> with Spin.</summary>
public sealed class MembershipModelTests
{
    [Theory, Full]
    [InlineData("-DLOST")]
    [InlineData("-DV=4 -DLEASE")]
    public async Task No_state_loses_a_commit_or_renews_a_fenced_lease(string switches) =>
        Assert.Contains("errors: 0", await SearchAsync(switches), StringComparison.Ordinal);

    [Theory, Soak]
    [InlineData("")]
    [InlineData("-DV=4 -DLEASE -DLOST")]
    public Task Nor_does_one_of_the_other_cases(string switches) => No_state_loses_a_commit_or_renews_a_fenced_lease(switches);

    [Theory, Soak]
    [InlineData("-DBREAK_JOINT")]
    [InlineData("-DBREAK_JOIN -DLOST")]
    [InlineData("-DBREAK_FENCE -DLOST")]
    [InlineData("-DBREAK_STORED -DV=4 -DLEASE")]
    public async Task Without_one_of_the_rules_some_state_does(string switches) =>
        Assert.Contains("assertion violated", await SearchAsync(switches), StringComparison.Ordinal);

    private static async Task<string> SearchAsync(string switches)
    {
        string[] path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        Assert.SkipUnless(path.Any(folder => File.Exists(Path.Combine(folder, "spin"))), "Spin is not installed (apt install spin)");
        var work = Directory.CreateTempSubdirectory("redoubt-spin-");
        try
        {
            File.Copy(Path.Combine(AppContext.BaseDirectory, "membership.pml"), Path.Combine(work.FullName, "membership.pml"));
            string script = $"spin {switches} -a membership.pml && cc -O1 -DSAFETY -w -o pan pan.c && ./pan -E -n";
            var start = new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = work.FullName, RedirectStandardOutput = true };
            using var search = Process.Start(start)!;
            string output = await search.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            Assert.DoesNotContain("search depth too small", output, StringComparison.Ordinal);
            Assert.DoesNotContain("out of memory", output, StringComparison.Ordinal);
            return output;
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }
}
