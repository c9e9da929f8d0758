using System.Net.Http.Json;
using System.Text.Json;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Tests.Branches;

/// <summary>Branches open when they are asked for, close when they are idle, and leave nothing behind.</summary>
public sealed class BranchHostingTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Options with which idle branches close at once.</summary>
    internal static StorageOptions Brief(StorageOptions options) => options with { BranchLinger = TimeSpan.FromMilliseconds(500) };

    [Fact]
    public async Task A_branch_has_its_parents_pages_and_its_own_after_closing_and_after_a_restart()
    {
        await using var volume = await TestVolume.StartAsync(1, change: Brief);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        Assert.False(Directory.Exists(branch.Folder(0)));
        await root.WriteAsync(0, 2);
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        await branch.AssertPagesAsync(0);
        await root.AssertPagesAsync(0);

        await branch.DisposeAsync();
        await branch.UntilClosedAsync();
        await branch.AssertPagesAsync(0);
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        Assert.False(branch.IsOpenOn(0));
        await branch.OpenAsync();
        await branch.WriteAsync(2, 2);
        await branch.AssertPagesAsync(0);
    }

    [Fact]
    public async Task Status_and_metrics_count_branches_apart_from_the_root()
    {
        await using var volume = await TestVolume.StartAsync(1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = volume.Server(0).HttpEndpoint };
        await using var root = await TestBranch.RootAsync(volume);
        Assert.False((await http.GetFromJsonAsync<JsonElement>("status", Token)).TryGetProperty("branches", out _));
        await using var branch = await root.BranchAsync("a");
        await using var unopened = await root.BranchAsync("b");
        string before = await MetricAsync("redoubt_storage_append_frames_total");
        await branch.OpenAsync();
        await branch.WriteAsync(0);

        var report = (await http.GetFromJsonAsync<JsonElement>("status", Token)).GetProperty("branches");
        Assert.Equal((2, 1, 0), (Number("count"), Number("open"), Number("incomplete")));
        Assert.InRange(Number("bytes"), 1 << 20, 8_000_000);
        Assert.Equal(before, await MetricAsync("redoubt_storage_append_frames_total"));
        Assert.Equal("redoubt_storage_branches 2", await MetricAsync("redoubt_storage_branches "));
        Assert.Equal("redoubt_storage_branches_open 1", await MetricAsync("redoubt_storage_branches_open"));
        var listed = await volume.Branches(0).ListAsync(new ListBranchesRequest { Root = volume.Root }, cancellationToken: Token);
        Assert.Equal([true, false], listed.Branches.Select(b => b.Bytes > 0));

        int Number(string name) => report.GetProperty(name).GetInt32();

        async Task<string> MetricAsync(string name) =>
            (await http.GetStringAsync("metrics", Token)).Split('\n').Single(l => l.StartsWith(name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Concurrent_requests_open_a_branch_once_and_its_ancestors_with_it()
    {
        await using var volume = await TestVolume.StartAsync(1, change: Brief);
        await using var root = await TestBranch.RootAsync(volume);
        await using var parent = await root.BranchAsync("parent");
        await using var child = await parent.BranchAsync("child");
        await parent.UntilClosedAsync();
        var host = volume.Server(0).Host;
        var leases = await Task.WhenAll(Enumerable.Range(0, 16)
            .Select(_ => Task.Run(() => host.UseAsync(child.Id, Volumes.VolumeUse.Compute, Token).AsTask(), Token)));
        Assert.Single(leases.Select(l => l.Volume).Distinct());
        Assert.True(parent.IsOpenOn(0));
        Array.ForEach(leases, l => l.Dispose());
        await parent.UntilClosedAsync();
        Assert.False(child.IsOpenOn(0));
    }

    [Fact]
    public async Task At_the_limit_an_unused_branch_makes_room_and_a_used_one_does_not()
    {
        await using var volume = await TestVolume.StartAsync(
            1, change: o => o with { MaxOpenBranches = 2, BranchLinger = TimeSpan.FromHours(1) });
        await using var root = await TestBranch.RootAsync(volume);
        await using TestBranch a = await root.BranchAsync("a"), b = await root.BranchAsync("b"), c = await root.BranchAsync("c");
        foreach (var branch in new[] { a, b })
        {
            await branch.OpenAsync();
            await branch.WriteAsync(0);
        }

        var refused = await Assert.ThrowsAsync<RpcException>(() => c.Volume.StateAsync(0));
        Assert.Equal(StatusCode.Unavailable, refused.StatusCode);
        Assert.Contains("REDOUBT_MAX_OPEN_BRANCHES", refused.Status.Detail, StringComparison.Ordinal);
        await root.WriteAsync(1);

        await a.DisposeAsync();
        await c.OpenAsync();
        Assert.Equal((false, true), (a.IsOpenOn(0), b.IsOpenOn(0)));
        await c.DisposeAsync();
        await a.AssertPagesAsync(0);
    }

    [Fact]
    public async Task An_unknown_volume_is_refused_and_gets_no_folder()
    {
        await using var volume = await TestVolume.StartAsync(1);
        foreach (string id in new[] { Guid.NewGuid().ToString("D"), "../group-0", "", volume.Root.ToUpperInvariant() })
        {
            Assert.Equal(Refusal.Segment, (await Assert.ThrowsAsync<RpcException>(() => volume.Of(id).StateAsync(0))).Refusal());
        }

        Assert.False(Directory.Exists(Path.Combine(volume.DataDir(0), "volumes")));
    }

    [Fact, Full]
    public async Task A_deleted_branch_ends_its_writer_serves_its_child_and_goes_with_it()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await using var parent = await root.BranchAsync("parent");
        await parent.OpenAsync();
        await parent.WriteAsync(1, 3);
        await using var child = await parent.BranchAsync("child");
        await parent.WriteAsync(0, 2);

        await parent.DeleteAsync();
        for (int i = 0; i < 3; i++)
        {
            await parent.Writer.Ended(i);
            var refused = await Assert.ThrowsAsync<RpcException>(
                () => volume.Client(i).OpenEpochAsync(parent.Volume.EpochRequest(9), cancellationToken: Token).ResponseAsync);
            Assert.Equal(Refusal.BranchGone, refused.Refusal());
        }

        await child.OpenAsync();
        await child.WriteAsync(2);
        await child.AssertPagesAsync(2);

        await child.DeleteAsync();
        await TestVolume.Until(
            () => Task.FromResult(Enumerable.Range(0, 3).All(i => volume.Server(i).Host.Branches.Report is null)), "both are gone");
        Assert.All(Enumerable.Range(0, 3), i => Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(volume.DataDir(i), "volumes"))));
        Assert.Equal(Refusal.BranchGone, (await Assert.ThrowsAsync<RpcException>(() => child.Volume.StateAsync(0))).Refusal());
        await root.AssertPagesAsync(0);
    }

    [Fact]
    public async Task A_start_finishes_a_removal_that_was_interrupted()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await volume.StopAsync(0);
        string left = Path.Combine(volume.DataDir(0), "volumes", $"{Guid.NewGuid():D}.removed");
        string unknown = Path.Combine(volume.DataDir(0), "volumes", $"{Guid.NewGuid():D}");
        Directory.CreateDirectory(Path.Combine(left, "group-0"));
        Directory.CreateDirectory(unknown);
        await volume.StartAsync(0);
        await TestVolume.Until(() => Task.FromResult(!Directory.Exists(left)), "the rest is removed");
        Assert.True(Directory.Exists(unknown));
    }

    [Fact, Full]
    public async Task Copies_close_a_branch_and_become_idle_without_making_a_folder_for_an_unopened_one()
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => Brief(o) with { IdleAfter = TimeSpan.FromSeconds(1) });
        await using var root = await TestBranch.RootAsync(volume);
        await using TestBranch used = await root.BranchAsync("used"), unused = await root.BranchAsync("unused");
        await used.OpenAsync();
        await used.WriteAsync(0);
        await used.DisposeAsync();
        await root.DisposeAsync();

        await TestVolume.Until(
            () => Task.FromResult(Enumerable.Range(0, 3).All(i => !used.IsOpenOn(i) && volume.Server(i).Host.Budget.IsIdle)),
            "all are idle");
        Assert.All(Enumerable.Range(0, 3), i => Assert.False(Directory.Exists(unused.Folder(i))));
    }
}
