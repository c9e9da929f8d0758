using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches;

/// <summary>A branch costs little, keeps to its size limit, and leaves the root its disk.</summary>
public sealed class BranchSpaceTests
{
    private const int MiB = 1 << 20;
    private const int PagesPerMiB = MiB / PageRedo.PageSize;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_branch_with_one_changed_page_adds_less_than_two_megabytes()
    {
        await using var volume = await TestVolume.StartAsync(1, change: o => BranchHostingTests.Brief(o) with { LogFileBytes = 16 * MiB });
        await using var root = await TestBranch.RootAsync(volume, pages: 4 * PagesPerMiB);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(7);
        await branch.AssertPagesAsync(0);
        AssertSmall();
        await branch.DisposeAsync();
        await branch.UntilClosedAsync();
        AssertSmall();

        void AssertSmall()
        {
            Assert.InRange(DiskUsage(branch.Folder(0), "--block-size=1"), MiB, 2_000_000);
            Assert.InRange(DiskUsage(branch.Folder(0), "--bytes"), MiB, 2_000_000);
        }
    }

    [Fact]
    public async Task Pages_count_against_the_limit_as_soon_as_their_WAL_is_removed()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a", maxBytes: 8 * MiB);
        await branch.OpenAsync();
        await branch.WriteAsync(0, 5 * PagesPerMiB);
        await branch.AssertPagesAsync(0);
        var host = volume.Server(0).Host.Branches;
        var segment = host.Open.Find(branch.Id)!.Volume!.Segments[0];
        segment.Upkeep();
        Assert.InRange(segment.Log.Bytes, 0, 4 * MiB);
        Assert.InRange(host.BytesOf(branch.Id), 5 * MiB, long.MaxValue);
    }

    [Fact]
    public void Log_files_grow_while_they_fill_quickly_and_are_small_again_after_a_pause()
    {
        var time = new StoppedTime();
        var growth = new LogGrowth(() => 4 * MiB, time);
        Assert.Null(growth.SizeAfter(MiB));
        Assert.Equal(2 * MiB, growth.SizeAfter(MiB));
        Assert.Equal(4 * MiB, growth.SizeAfter(2 * MiB));
        Assert.Equal(4 * MiB, growth.SizeAfter(4 * MiB));
        time.Skip(TimeSpan.FromMinutes(1));
        Assert.Null(growth.SizeAfter(4 * MiB));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(10_000)]
    [InlineData(4_000_000)]
    public void On_any_disk_a_branch_is_tight_before_the_root_is_low_and_stops_before_the_root_is_tight(long totalMib)
    {
        var seen = new HashSet<(DiskState Root, DiskState Branch, bool Writes)>();
        for (long free = totalMib * MiB / 2; free > MiB; free -= free / 50)
        {
            var root = new DiskSpace(TestOptions.Of().Root, () => (totalMib * MiB, free));
            var branch = new BranchSpace(TestOptions.Of().Root, root);
            seen.Add((root.Room.State, branch.Room.State, branch.HasSpace));
        }

        Assert.Contains((DiskState.Ample, DiskState.Tight, true), seen);
        Assert.Contains((DiskState.Low, DiskState.Full, false), seen);
        Assert.DoesNotContain(seen, s => s.Root >= DiskState.Low && s.Branch != DiskState.Full);
        Assert.DoesNotContain(seen, s => s.Root >= DiskState.Tight && s.Writes);
    }

    [Fact, Full]
    public async Task Over_its_limit_a_branch_is_tight_then_stops_and_goes_on_when_the_limit_is_raised()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a", maxBytes: 8 * MiB);
        await branch.OpenAsync();
        int written = 0;
        while (!branch.Writer.IsTight(0))
        {
            Assert.InRange(written, 0, 16);
            await branch.WriteAsync((uint)(written++ * PagesPerMiB), PagesPerMiB);
        }

        // Pages count twice until their WAL is removed, so it stays tight only once they alone exceed the limit.
        Assert.InRange(written, 3, 16);
        while (written <= 8)
        {
            await branch.WriteAsync((uint)(written++ * PagesPerMiB), PagesPerMiB);
        }

        var spill = new PutSpillRequest { Volume = branch.Id, Epoch = 1, Contents = ByteString.CopyFromUtf8("x") };
        var refused = await Assert.ThrowsAsync<RpcException>(
            () => volume.Client(0).PutSpillAsync(spill, cancellationToken: Token).ResponseAsync);
        Assert.Contains("its limit of 8 MiB", refused.Status.Detail, StringComparison.Ordinal);

        string why = await FillAsync(branch, (uint)(written * PagesPerMiB), atMostMib: 64);
        Assert.Contains("its limit of 8 MiB", why, StringComparison.Ordinal);
        await root.WriteAsync(0);
        Assert.False(root.Writer.IsTight(0));

        await branch.SetLimitAsync(1024 * MiB);
        await branch.CommitAsync();
        await TestVolume.Until(
            async () =>
            {
                await branch.WriteAsync(0);
                return !branch.Writer.IsTight(0);
            },
            "the new limit is in force");
        await branch.AssertPagesAsync(0);
    }

    [Fact, Full]
    public async Task A_tight_branch_takes_a_truncation_and_may_grow_again_after_it()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a", maxBytes: 12 * MiB);
        await branch.OpenAsync();
        await branch.WriteAsync(0, 14 * PagesPerMiB);
        await branch.Writer.UntilApplied([0]);
        await branch.AppendAsync(TestRecords.Truncate(TestBranch.Table, 0));
        Assert.True(branch.Writer.IsTight(0));
        await TestVolume.Until(
            async () =>
            {
                await branch.AppendAsync(TestRecords.Commit(1000));
                await branch.Writer.HeartbeatAsync(0, horizon: branch.End);
                return volume.Server(0).Host.Branches.BytesOf(branch.Id) < 6 * MiB && !branch.Writer.IsTight(0);
            },
            "the space is free");
    }

    [Fact]
    public async Task Temporary_files_count_against_the_limit()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a", maxBytes: 8 * MiB);
        var contents = ByteString.CopyFrom(new byte[MiB]);
        await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (ulong offset = 0; offset < 32 * MiB; offset += MiB)
            {
                await PutAsync(branch, offset);
            }
        });
        await PutAsync(root, 0);

        Task PutAsync(TestBranch owner, ulong offset) => volume.Client(0).PutSpillAsync(
            new PutSpillRequest { Volume = owner.Id, Epoch = 1, Offset = offset, Contents = contents },
            cancellationToken: Token).ResponseAsync;
    }

    [Fact, Full]
    public async Task Branches_together_leave_the_root_its_space_and_go_on_when_one_is_deleted()
    {
        using var disk = new SmallDisk(160);
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { DataDir = disk.Folder });
        await using var root = await TestBranch.RootAsync(volume);
        await using TestBranch a = await root.BranchAsync("a"), b = await root.BranchAsync("b");
        await a.OpenAsync();
        await b.OpenAsync();
        await Task.WhenAll(FillAsync(a, 0, atMostMib: 160), FillAsync(b, 0, atMostMib: 160));
        await root.WriteAsync(0);
        Assert.False(root.Writer.IsTight(0));

        await a.DeleteAsync();
        await b.CommitAsync();
        await b.AssertPagesAsync(0);
    }

    [Fact, Full]
    public async Task Copies_of_a_database_in_a_branch_stop_before_the_root_is_tight()
    {
        using var disk = new SmallDisk(200);
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { DataDir = disk.Folder });
        await using var root = await TestBranch.RootAsync(volume, pages: 16 * PagesPerMiB);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        for (uint database = 100; database < 116; database++)
        {
            await branch.Writer.SendAsync(0, branch.Writer.Frame(TestRecords.CopyDatabase(database, TestBranch.Table.DbOid), 64));
        }

        await branch.CommitAsync();
        await TestVolume.Until(
            async () => (await branch.Volume.StateAsync(0)).Message.Contains("No space left for branches", StringComparison.Ordinal),
            "the apply stops",
            TestVolume.BackgroundPatience);
        await root.WriteAsync(0);
        Assert.False(root.Writer.IsTight(0));
    }

    [Fact]
    public void Far_over_its_limit_a_branch_writes_no_page_until_the_limit_is_raised()
    {
        var root = new DiskSpace(TestOptions.Of().Root, () => (1L << 40, 1L << 39));
        var space = new BranchSpace(TestOptions.Of().Root, root) { Limit = 8 * MiB };
        space.NoteStore("branch", 0, 50 * MiB);
        Assert.Equal((DiskState.Full, null), (space.Room.State, space.StoreRefusal));
        space.NoteStore("branch", 0, 100 * MiB);
        Assert.Contains("limit of 8 MiB", space.StoreRefusal, StringComparison.Ordinal);
        Assert.False(space.AdmitsWhenFull(isFromWriter: true));
        space.Limit = 1024 * MiB;
        Assert.Null(space.StoreRefusal);
    }

    /// <summary>Writes until a batch is not acknowledged.</summary>
    /// <returns>What the copy said when it refused.</returns>
    private static async Task<string> FillAsync(TestBranch branch, uint block, int atMostMib)
    {
        for (int quarters = 0; ; quarters++, block += PagesPerMiB / 4)
        {
            Assert.InRange(quarters, 0, 4 * atMostMib);
            await branch.SendAsync(block, PagesPerMiB / 4);
            SegmentState? state = null;
            await TestVolume.Until(
                async () => branch.Writer.Acked(0) >= branch.Writer.End
                    || (state = await branch.Volume.StateAsync(0)).State == SegmentStates.Failed,
                "an acknowledgement or a refusal");
            if (branch.Writer.Acked(0) < branch.Writer.End)
            {
                return state!.Message;
            }

            branch.Writer.Vdl = branch.Writer.End;
        }
    }

    private static long DiskUsage(string folder, string how)
    {
        using var du = Process.Start(new ProcessStartInfo("du", ["--summarize", how, folder]) { RedirectStandardOutput = true })!;
        return long.Parse(du.StandardOutput.ReadToEnd().Split('\t')[0], CultureInfo.InvariantCulture);
    }
}
