using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Tests.Branches.Archived;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Tests.Shards;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches;

/// <summary>Under a pool's quota, too, branches stop before their root does.</summary>
public sealed class BranchQuotaTests
{
    private const long MiB = 1 << 20;
    private const int PagesPerMiB = (int)MiB / PageRedo.PageSize;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void No_growth_of_branches_makes_the_root_low_and_its_own_growth_still_meets_the_quota()
    {
        var options = TestOptions.Of().Root;
        long own = 200 * MiB, branches = 10 * MiB;
        var root = new TenantSpace(options, new DiskSpace(options, () => null), () => 1000 * MiB)
        {
            OtherBytes = () => own,
            BranchBytes = () => branches,
        };
        Assert.True(new BranchSpace(options, root).HasSpace);

        branches = 5000 * MiB;
        Assert.Equal(800 * MiB, root.MeasureNow().Free);
        Assert.False(new BranchSpace(options, root).HasSpace);

        own += root.Room.Free;
        Assert.Equal(DiskState.Full, root.MeasureNow().State);
    }

    [Fact]
    public void A_branch_within_a_small_quota_stops_before_the_large_disk_of_its_node_is_tight()
    {
        var options = TestOptions.Of().Root;
        var seen = new HashSet<(DiskState Root, bool BranchWrites)>();
        for (long free = 100_000 * MiB; free > MiB; free -= free / 20)
        {
            var root = new TenantSpace(options, new DiskSpace(options, () => (1_000_000 * MiB, free)), () => 400 * MiB);
            seen.Add((root.Room.State, new BranchSpace(options, root).HasSpace));
        }

        Assert.Contains((DiskState.Ample, true), seen);
        Assert.Contains((DiskState.Low, false), seen);
        Assert.DoesNotContain(seen, s => s.Root >= DiskState.Tight && s.BranchWrites);
    }

    [Fact, Full]
    public async Task Copies_of_a_database_in_several_branches_stop_within_the_quota()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await volume.StopAsync(0);
        volume.QuotaBytes = 200 * MiB;
        await volume.StartAsync(0);
        await using var root = await TestBranch.RootAsync(volume, pages: 16 * PagesPerMiB);
        await using TestBranch a = await root.BranchAsync("a"), b = await root.BranchAsync("b"), c = await root.BranchAsync("c");
        TestBranch[] branches = [a, b, c];
        await Task.WhenAll(branches.Select(branch => branch.OpenAsync()));
        foreach (var branch in branches)
        {
            for (uint database = 100; database < 116; database++)
            {
                await branch.Writer.SendAsync(0, branch.Writer.Frame(TestRecords.CopyDatabase(database, TestBranch.Table.DbOid), 64));
            }

            await branch.Writer.UntilAcked(0, branch.Writer.End);
        }

        await Task.WhenAll(branches.Select(branch => branch.CommitAsync()));
        await Task.WhenAll(branches.Select(branch => TestVolume.Until(
            async () => (await branch.Volume.StateAsync(0)).Message.Contains("No space left for branches", StringComparison.Ordinal),
            "the apply stops",
            TestVolume.BackgroundPatience)));

        await root.WriteAsync(0);
        Assert.False(root.Writer.IsTight(0));
        Assert.InRange(((TenantSpace)volume.Server(0).Host.Disk).Used, 100 * MiB, volume.QuotaBytes);
    }

    [Fact, Full]
    public async Task Copying_from_the_archive_stalls_within_the_quota_says_so_while_closed_and_resumes_when_space_returns()
    {
        const int Pages = 24 * PagesPerMiB;
        await using var volume = await ArchivedVolume.StartAsync(1, bytesPerSecond: 16 * MiB);
        var cluster = volume.Cluster;
        var usual = cluster.Volume.Change;
        cluster.Volume.Change = options => usual(options) with { LogFileBytes = NodeOptions.MinLogFileBytes };
        await cluster.RestartAsync(() => cluster.Volume.QuotaBytes = 1000 * MiB);
        var random = new Random(1);
        for (uint block = 0; block < Pages; block++)
        {
            byte[] page = TestRecords.Page(0);
            random.NextBytes(page.AsSpan(24));
            await cluster.AppendAsync(TestRecords.FullPage(new PageKey(new RelFileLocator(1663, 5, 20000), Fork.Main, block), page), 0);
        }

        ulong start = await volume.BaseAsync();
        await volume.ForgetAsync();
        await cluster.TrimAsync(start);
        var host = cluster.Volume.Server(0).Host;
        var quota = (TenantSpace)host.Disk;

        // A sparse temporary file leaves the branch 6 MiB to copy. Copying stops at 150 MiB of free space.
        ulong length = (ulong)(cluster.Volume.QuotaBytes - quota.Used - (156 * MiB));
        var spill = new PutSpillRequest { Volume = cluster.Root, Epoch = 1, Offset = length, Contents = ByteString.CopyFromUtf8("x") };
        await cluster.Volume.Client(0).PutSpillAsync(spill, cancellationToken: Token);
        var branch = await cluster.CreateAsync("past", r => r.Lsn = start);

        await InventoryTests.UntilAsync(cluster.Volume, i => i.Shortage?.Contains("No space left", StringComparison.Ordinal) == true);
        Assert.Equal(DiskState.Ample, quota.MeasureNow().State);
        Assert.Equal(1, await cluster.ReadAsync(branch));
        await CatalogVolume.Until(
            () => volume.HostOf(branch)?.Segments[0].Store.Base.Remote?.Mark.Pages > 0, "the pages that are copied are durable");

        await host.Branches.Open.Close(host.Branches.Open.Find(branch.Volume)!);
        Assert.NotNull(Assert.Single(host.Branches.Holdings, holding => holding.Id == branch.Volume).Stall);
        Assert.Contains("stalled: No space left", Assert.Single(await cluster.ListAsync()).Message, StringComparison.Ordinal);

        cluster.Volume.QuotaBytes *= 2;
        await InventoryTests.UntilAsync(cluster.Volume, i => i.Shortage is null);
        await volume.UntilCopiedAsync(branch);
    }
}
