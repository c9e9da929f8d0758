using Redoubt.Protocol.V1;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Window;

/// <summary>A branch keeps its cluster's history window, within the cluster's size limit and its own (docs/decisions/0251).</summary>
public sealed class BranchWindowTests
{
    private const int MiB = 1 << 20;
    private const int PagesPerMiB = MiB / PageRedo.PageSize;

    [Fact]
    public async Task A_branch_that_was_closed_tells_its_reach_and_has_children_in_its_past()
    {
        await using var volume = await StartAsync(maxBytes: 1024 * MiB);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        var (before, pages) = (branch.End, branch.Model());
        await WriteAndCloseAsync(branch, mib: 8);

        await using var child = await branch.BranchAtAsync("before", before, pages);
        await child.OpenAsync();
        await child.AssertPagesAsync(0);
        using var channel = volume.Channel(0, null);
        var reach = await new HistoryService.HistoryServiceClient(channel)
            .GetReachAsync(new ReachRequest { Root = branch.Id }, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal((root.End, branch.End), (reach.Oldest, reach.End));
    }

    [Fact]
    public async Task A_closed_branch_gives_up_what_exceeds_its_share_also_after_a_restart()
    {
        await using var volume = await StartAsync(maxBytes: 1024 * MiB);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await WriteAndCloseAsync(branch, mib: 16);
        Assert.InRange(StatusEndpoints.HistoryOf(volume.Server(0).Host)!.Bytes, 15 * MiB, 40 * MiB);

        await root.DisposeAsync();
        await volume.StopAsync(0);
        var change = volume.Change;
        volume.Change = o => change(o) with { HistoryMaxBytes = 16 * MiB };
        await volume.StartAsync(0);
        var log = new DirectoryInfo(Path.Combine(branch.Folder(0), "group-0", SegmentFile.LogFolder));
        await TestVolume.Until(() => Task.FromResult(log.GetFiles("*.log").Length < 8), "its WAL is removed");
        await branch.UntilClosedAsync();
        Assert.InRange((await branch.Volume.StateAsync(0)).Horizon, root.End + (12 * MiB), branch.End);
        await branch.AssertPagesAsync(0);
    }

    private static Task<TestVolume> StartAsync(long maxBytes) => TestVolume.StartAsync(
        1,
        change: o => BranchHostingTests.Brief(o) with
        {
            HistoryWindow = TimeSpan.FromHours(1),
            HistoryMaxBytes = maxBytes,
            LogFileBytes = MiB,
        });

    private static async Task WriteAndCloseAsync(TestBranch branch, int mib)
    {
        for (int i = 0; i < mib; i++)
        {
            await branch.WriteAsync(0, PagesPerMiB);
        }

        await branch.Writer.HeartbeatAsync(0, branch.End);
        await branch.DisposeAsync();
        await branch.UntilClosedAsync();
    }
}
