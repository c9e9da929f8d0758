using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.History;

/// <summary>What a cluster keeps unasked, and what it says of an older point (docs/decisions/0251).</summary>
[Full]
public sealed class DefaultWindowTests
{
    [Fact]
    public async Task A_new_cluster_and_its_branches_keep_a_day()
    {
        await using var clusters = new CommandClusters();
        await clusters.OnAsync("new", "up", "--copies", "1", "--port", FreePort(), "--detach");
        await clusters.SqlAsync("new", "CREATE TABLE t ()");
        var history = (await clusters.StatusAsync("new")).History!;
        Assert.Equal("1d", history.Window);
        Assert.InRange(history.MaxBytes!.Value, 1, 6L << 30);

        string dev = await BranchAsync("dev");
        await BranchCluster.SqlAsync(dev, "CREATE TABLE own AS SELECT generate_series(1, 100)");
        string time = $"{DateTime.UtcNow:O}";
        await BranchCluster.SqlAsync(dev, "DROP TABLE own");

        // Without a window, a restart ends the past.
        await clusters.OnAsync("new", "down");
        await clusters.OnAsync("new", "up", "--detach");
        string then = await BranchAsync("then", "--from", "dev", "--at", time);
        Assert.Equal("100", await BranchCluster.SqlAsync(then, "SELECT count(*) FROM own"));
        await FollowAdviceAsync(clusters, "new", "branch", "create", "child", "--from", "dev", "--at", "2 hours ago");
        await AssertAdviceWorksAsync(clusters, "new");

        async Task<string> BranchAsync(params string[] arguments)
        {
            using var branch = JsonDocument.Parse(await clusters.OnAsync("new", ["branch", "create", .. arguments, "-o", "json"]));
            return branch.RootElement.GetProperty("uri").GetString()!;
        }
    }

    [Fact]
    public async Task An_existing_cluster_gets_no_window_and_says_how_far_it_reaches_and_its_restored_copy_gets_one()
    {
        await using var clusters = new CommandClusters();
        await clusters.UpSourceAsync("");
        await clusters.SqlAsync("source", "CREATE TABLE t ()");
        await Wait.ForAsync("its reach", () => clusters.StatusAsync("source"), s => s.History is { Window: "off", FromTime: not null });
        Assert.Matches(@"Undo: +history from 20.* \(no window", await clusters.OnAsync("source", "status"));
        await AssertAdviceWorksAsync(clusters, "source");

        await clusters.ArchivedAsync();
        await SucceedAsync(["restore", "--from", clusters.Archive, .. clusters.As("copy")]);
        Assert.Equal("1d", (await clusters.StatusAsync("copy")).History!.Window);
    }

    private static async Task AssertAdviceWorksAsync(CommandClusters clusters, string name)
    {
        await FollowAdviceAsync(clusters, name, "branch", "create", "old", "--at", "2 days ago");
        string uri = (await clusters.OnAsync(name, "uri", "--branch", "old")).Trim();
        Assert.Equal("1", await BranchCluster.SqlAsync(uri, "SELECT 1"));
        await FollowAdviceAsync(clusters, name, "replica", "add", "--as-of=2 days ago");
    }

    /// <summary>Runs a command that must be refused, and then the one that its refusal names.</summary>
    private static async Task FollowAdviceAsync(CommandClusters clusters, string name, params string[] arguments)
    {
        const string Advice = "To use the earliest point: ./redoubt ";
        var refused = await RunAsync([.. arguments, "--dir", clusters.Dir(name)]);
        Assert.True(refused.ExitCode != 0 && refused.Error.Contains(Advice, StringComparison.Ordinal), refused.Error);
        await SucceedAsync(refused.Error.Split(Advice)[1].Trim().Split(' '));
    }
}
