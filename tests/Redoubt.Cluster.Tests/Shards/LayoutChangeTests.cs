using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Shards;

/// <summary>A cluster changes its page copies and shards while it is used.</summary>
public sealed class LayoutChangeTests : IAsyncDisposable
{
    private const string Name = "source";
    private const string StoreBytes = """redoubt_storage_page_store_bytes{group="0"}""";
    private readonly CommandClusters _clusters = new();

    private string Dir => _clusters.Dir(Name);

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact]
    public async Task Every_change_keeps_queries_snapshots_and_branches_right()
    {
        await Layouts.PlaceAsync(Dir);
        await _clusters.OnAsync(Name, "up", "--port", FreePort(), "--replicas", "1", "--detach");
        string uri = await UriAsync(Dir);
        var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(50) };
        await bank.CreateAsync();
        await ExecuteAsync(uri, Layouts.CreateTable);
        await _clusters.OnAsync(Name, "snapshot", "create", "before");
        string branch = JsonElement.Parse(await _clusters.OnAsync(Name, "branch", "create", "dev", "-o", "json"))
            .GetProperty("uri").GetString()!;
        await BranchCluster.SqlAsync(branch, "DELETE FROM wide WHERE i % 100 = 0");
        await ExecuteAsync(uri, "DELETE FROM wide WHERE i % 50 = 1");

        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(2, stop.Token);
        try
        {
            await ChangeAsync(bank, 3, 2);
            Assert.Equal(3, await Layouts.SumAsync(Dir, """redoubt_storage_shard_current{shard="1"}"""));

            await Layouts.AskAsync(Dir, 6, 1);
            await Layouts.UntilAsync(
                Dir, "a copy to have both shards", s => Layouts.Holders(s, 0).Length + Layouts.Holders(s, 1).Length > 6);
            await DrillAsync(Dir, "kill", "storage-2");
            await Layouts.ReachedAsync(Dir, 6, 1);
            double full = await Layouts.SumAsync(Dir, StoreBytes);

            await ChangeAsync(bank, 3, 1);
            await Wait.ForAsync("the page stores to shrink", () => Layouts.SumAsync(Dir, StoreBytes), bytes => bytes < 0.7 * full);
            await ChangeAsync(bank, 3, 2);
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
        }

        Assert.Empty(bank.Failures);
        await Layouts.AssertRowsAsync((await ClusterStatusAsync(Dir)).Endpoints!.Replicas[0], Layouts.Rows - 2000);
        await DrillAsync(Dir, "wipe", "branch-dev");
        Assert.Equal($"{Layouts.Rows - 1000}", await BranchCluster.SqlAsync(branch, Layouts.CountRows));

        // Each holder copies its own pages of the template.
        await ExecuteAsync(uri, "CREATE DATABASE model");
        await _clusters.SqlAsync(Name, Layouts.CreateTable, "model");
        await ExecuteAsync(uri, "CREATE DATABASE copied TEMPLATE model STRATEGY FILE_COPY");
        await _clusters.OnAsync(Name, "failover");
        await DrillAsync(Dir, "wipe", "primary");
        await Layouts.ReachedAsync(Dir, 3, 2);
        Assert.Equal($"{Layouts.Rows}", await _clusters.SqlAsync(Name, Layouts.CountRows, "copied"));
        await Layouts.AssertRowsAsync(await UriAsync(Dir), Layouts.Rows - 2000);
        await bank.AssertAsync(await UriAsync(Dir), DateTime.MaxValue, DateTime.MaxValue);
        await _clusters.OnAsync(Name, "verify", "cluster");

        await _clusters.OnAsync(Name, ["snapshot", "restore", "before", .. _clusters.As("clone")]);
        await Layouts.AssertRowsAsync(await UriAsync(_clusters.Dir("clone")));
        await HydratedAsync(_clusters.Dir("clone"));
        await Layouts.ReachedAsync(_clusters.Dir("clone"), 3, 2);
        await _clusters.OnAsync("clone", "verify", "cluster");
    }

    [Fact]
    public async Task Two_shards_get_a_new_disk_and_are_cloned_into_protection_groups()
    {
        await Layouts.PlaceAsync(Dir);
        await _clusters.OnAsync(Name, "up", "--port", FreePort(), "--page-copies", "3", "--page-shards", "2", "--detach");
        await ExecuteAsync(await UriAsync(Dir), Layouts.CreateTable);
        await Layouts.ReachedAsync(Dir, 3, 2);
        await _clusters.OnAsync(Name, "snapshot", "create", "one");
        await Layouts.TrimAsync(Dir);
        await _clusters.OnAsync(Name, "storage", "replace", "storage-4");
        await Layouts.ReachedAsync(Dir, 3, 2);
        await _clusters.OnAsync(Name, "verify", "cluster");

        await _clusters.OnAsync(Name, ["snapshot", "restore", "one", "--groups", "2", .. _clusters.As("clone")]);
        await Layouts.AssertRowsAsync(await UriAsync(_clusters.Dir("clone")));
        await HydratedAsync(_clusters.Dir("clone"));
        await _clusters.OnAsync("clone", "verify", "cluster");
    }

    private async Task ChangeAsync(Bank bank, int copies, int shards)
    {
        await Layouts.AskAsync(Dir, copies, shards);
        await Layouts.ReachedAsync(Dir, copies, shards);
        await bank.GoOnAsync(20);
    }
}
