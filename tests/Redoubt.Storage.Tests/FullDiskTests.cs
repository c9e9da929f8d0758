using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments.FullDisk;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A copy frees space on a file system that has none left, whatever filled it.</summary>
public sealed class FullDiskTests
{
    private const int MiB = 1 << 20;
    private const int PagesPerMiB = MiB / PageRedo.PageSize;
    private const int Small = 2;
    private static readonly int[] Others = [0, 1];
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_truncation_frees_space_after_a_foreign_file_took_the_last_byte(bool restarts)
    {
        using var disk = new SmallDisk(160);
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        for (int i = 0; i < 8; i++)
        {
            Assert.True(await TryWriteMiBAsync(volume, writer, i));
        }

        await writer.UntilApplied([0]);
        if (restarts)
        {
            await volume.StopAsync(0);
            disk.Fill();
            await volume.StartAsync(0);
        }
        else
        {
            await BetweenUpkeepsAsync(volume, disk.Fill);
        }

        await TruncateInNewEpochAsync(volume);
    }

    [Fact]
    public async Task A_foreign_file_that_takes_the_released_ballast_keeps_the_volume_full_until_it_is_removed()
    {
        using var disk = new SmallDisk(160);
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        var host = volume.Server(0).Host;
        for (int i = 0; i < 4; i++)
        {
            Assert.True(await TryWriteMiBAsync(volume, writer, i));
        }

        await writer.UntilApplied([0]);
        await BetweenUpkeepsAsync(volume, () =>
        {
            disk.Fill();
            host.Disk.MeasureNow();

            // What a round of maintenance does when it finds the disk filling.
            host.Disk.ReleaseForStore();
            host.Segments[0].FlushNow();
            host.Segments[0].Upkeep();
            disk.Fill();
        });

        await using var successor = new TestWriter(volume, 2);
        await SendTruncationAsync(volume, successor);
        await TestVolume.Until(() => HasFreedTableAsync(volume, successor.End), "the table's pages are gone");
        Assert.Equal(DiskState.Full, host.Disk.MeasureNow().State);

        disk.RemoveForeignFile();
        await Wait.UntilAsync("free space", () => host.Disk.Room.State == DiskState.Ample);
    }

    [Fact]
    public async Task A_truncation_frees_the_space_of_a_small_table_whose_pages_are_merged_already()
    {
        using var disk = new SmallDisk(160);
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        var segment = volume.Server(0).Host.Segments[0];
        for (int i = 0; i < 8; i++)
        {
            Assert.True(await TryWriteMiBAsync(volume, writer, i));
            if (i % 4 == 3)
            {
                await writer.UntilApplied([0]);
                segment.FlushNow();
            }
        }

        await TestVolume.Until(
            () =>
            {
                segment.Upkeep();
                using var lease = segment.Store.Acquire();
                return Task.FromResult(!lease.Store.HasFilesToWrite);
            },
            "both tables are merged");
        await BetweenUpkeepsAsync(volume, disk.Fill);
        await TruncateInNewEpochAsync(volume);
    }

    [Fact, Full]
    public async Task A_snapshot_is_deleted_and_a_truncation_frees_space_after_the_writer_filled_the_disk()
    {
        using var disk = new SmallDisk(90);
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        Assert.True(await TryWriteMiBAsync(volume, writer, 0));
        await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Volume, Name = "kept" });
        for (int i = 1; await TryWriteMiBAsync(volume, writer, i); i++)
        {
            Assert.True(i < 200, "the copy takes more than its disk holds");

            // Pages are to fill the disk, not log that upkeep has yet to remove.
            if (i % 3 == 0 && volume.Server(0).Host.Segments[0] is { Room: < DiskState.Tight } segment)
            {
                await writer.UntilApplied([0]);
                segment.FlushNow();
                segment.Upkeep();
            }
        }

        Assert.Contains("volume full", (await volume.StateAsync(0)).Message, StringComparison.Ordinal);
        Assert.True(volume.Server(0).Host.Disk.Room.Free > MiB, "the log has taken the space that a merge needs");
        await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = "kept" });
        await TruncateInNewEpochAsync(volume);
    }

    [Fact, Full]
    public async Task A_truncation_frees_space_behind_more_unapplied_log_than_there_is_space_left()
    {
        using var disk = new SmallDisk(160);
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        for (int i = 0; i < 32; i++)
        {
            Assert.True(await TryWriteMiBAsync(volume, writer, i, tellsDurable: false));
        }

        await BetweenUpkeepsAsync(volume, disk.Fill);
        await TruncateInNewEpochAsync(volume);
    }

    [Fact]
    public async Task Log_is_removed_before_anything_is_written_where_there_is_no_ballast()
    {
        using var disk = new SmallDisk(160);
        Directory.CreateDirectory(Path.Combine(disk.Folder, "ballast"));
        await using var volume = await StartAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        for (int i = 0; i < 12; i++)
        {
            Assert.True(await TryWriteMiBAsync(volume, writer, i));
        }

        await volume.UntilTrimmedAsync([0], writer.End);
        await disk.ShrinkToUsedAsync();

        // The horizon is due, and persisting it needs space.
        await writer.HeartbeatAsync(0, horizon: writer.End);
        await TestVolume.Until(async () => (await volume.StateAsync(0)).LogBytes <= 3 * MiB, "log is removed");
    }

    [Fact, Full]
    public async Task A_full_copy_that_missed_a_truncation_and_the_log_before_it_frees_the_space_too()
    {
        using var disk = new SmallDisk(160);
        await using var volume = await StartThreeAsync(disk);
        await using var writer = new TestWriter(volume, 1);
        await WriteAroundStopAsync(volume, writer, mibBefore: 32, mibAfter: 24);
        await writer.SendAsync(Others, writer.Frame(TestRecords.Truncate(Table, 0)));
        await writer.UntilAcked(Others, writer.End);
        writer.Vdl = writer.End;
        foreach (int i in Others)
        {
            await writer.HeartbeatAsync(i, horizon: writer.End);
        }

        await writer.UntilApplied(Others);
        foreach (int i in Others)
        {
            var segment = volume.Server(i).Host.Segments[0];
            await TestVolume.Until(
                () =>
                {
                    segment.Upkeep();
                    using var lease = segment.Store.Acquire();
                    return Task.FromResult(lease.Store.Cuts.Floor(new PageKey(Table, Fork.Main, 0), writer.End) == 0);
                },
                "the table's pages are collected");
            segment.FlushNow();
            await TestVolume.Until(async () => (await volume.StateAsync(i)).PageStoreBytes < MiB, "another copy frees the table's space");
        }

        disk.Fill();
        await volume.StartAsync(Small);
        await UntilSmallCopyHasCaughtUpAsync(volume, writer);
        Assert.InRange((await volume.StateAsync(Small)).PageStoreBytes, 0UL, (ulong)MiB);
    }

    [Fact, Full]
    public async Task A_copy_is_rebuilt_on_a_disk_that_holds_one_page_store_but_not_two()
    {
        using var disk = new SmallDisk(120);
        await using var volume = await StartThreeAsync(disk, o => o with { LogRetentionBytes = 0 });
        await using var writer = new TestWriter(volume, 1);
        ulong stoppedAt = await WriteAroundStopAsync(volume, writer, mibBefore: 56, mibAfter: 8);
        foreach (int i in Others)
        {
            await TestVolume.Until(async () => (await volume.StateAsync(i)).LogStart > stoppedAt, "the missed log is removed");
        }

        await volume.StartAsync(Small);
        await UntilSmallCopyHasCaughtUpAsync(volume, writer);
        var request = new GetPagesRequest { Segment = volume.Id(), Epoch = 1, ReadPoint = writer.End, CompleteAt = writer.End };
        byte[] keys = new byte[64 * PageKey.EncodedLength];
        for (int i = 0; i < 64; i++)
        {
            new PageKey(Table, Fork.Main, (uint)(i * PagesPerMiB)).Write(keys.AsSpan(i * PageKey.EncodedLength));
        }

        request.Keys = ByteString.CopyFrom(keys);
        var pages = await volume.Client(Small).GetPagesAsync(request);
        Assert.All(pages.Found, found => Assert.Equal(1, found));
        Assert.Equal(await volume.Client(Others[0]).GetPagesAsync(request), pages);
    }

    [Fact]
    public async Task A_page_store_is_redundant_only_beside_a_write_quorum_of_healthy_copies_that_are_ahead()
    {
        await using var volume = await TestVolume.StartAsync(3);
        var states = await Task.WhenAll(Enumerable.Range(0, 3).Select(i => volume.StateAsync(i)));
        var quorum = new Quorum(states[0].Configuration, volume.Shape, group: 0);
        foreach (var state in states)
        {
            (state.State, state.Applied, state.Pins, state.PinsHeld) = ("complete", 200, 1, 1);
        }

        states[0].Applied = 100;
        Assert.Equal(2, StoreDiscarder.Replacements(states[0], states[1..], quorum).Count);
        Assert.Empty(StoreDiscarder.Replacements(states[0], states[2..], quorum));
        Action<SegmentState>[] flaws =
        [
            s => s.Applied = 100, s => s.State = "repairing", s => s.Joined = false, s => s.Hydrating = true, s => s.Vote = null,
            s => s.Pins = 2, s => s.Pins = s.PinsHeld = 0,
        ];
        Assert.All(flaws, flaw =>
        {
            var peer = states[1].Clone();
            flaw(peer);
            Assert.Empty(StoreDiscarder.Replacements(states[0], [peer, states[2]], quorum));
        });
    }

    private static Task<TestVolume> StartThreeAsync(SmallDisk disk, Func<StorageOptions, StorageOptions>? change = null) =>
        TestVolume.StartAsync(3, change: o => o.Index == Small ? o with { DataDir = disk.Folder } : change?.Invoke(o) ?? o);

    /// <summary>Writes to all copies, stops the small one and writes on to the others. Returns where the small one's log ends.</summary>
    private static async Task<ulong> WriteAroundStopAsync(TestVolume volume, TestWriter writer, int mibBefore, int mibAfter)
    {
        int[] copies = [.. Others, Small];
        ulong stoppedAt = 0;
        await writer.OpenAsync(copies);
        for (int n = 0; n < mibBefore + mibAfter; n++)
        {
            if (n == mibBefore)
            {
                await volume.StopAsync(Small);
                (copies, stoppedAt) = (Others, writer.End);
            }

            await SendMiBAsync(writer, copies, n);
            await writer.UntilAcked(copies, writer.End);
            foreach (int i in copies)
            {
                await writer.TellDurableAsync(i, writer.End);
            }

            if (n % 4 == 3)
            {
                // Pages are to fill the disk, not log that upkeep has yet to remove.
                await writer.UntilApplied(copies);
                if (volume.IsUp(Small))
                {
                    volume.Server(Small).Host.Segments[0].FlushNow();
                    volume.Server(Small).Host.Segments[0].Upkeep();
                }
            }
        }

        return stoppedAt;
    }

    private static Task UntilSmallCopyHasCaughtUpAsync(TestVolume volume, TestWriter writer) => TestVolume.Until(
        async () => await volume.StateAsync(Small) is { State: "complete" } now && now.Applied == writer.End
            && volume.Server(Small).Host.Disk.Room.State != DiskState.Full,
        "the copy on the small disk catches up");

    private static async Task<TestVolume> StartAsync(SmallDisk disk)
    {
        var volume = await TestVolume.StartAsync(1, change: o => o with { DataDir = disk.Folder });
        Directory.CreateDirectory(volume.DataDir(0));
        return volume;
    }

    /// <summary>Sends the table's n-th MiB, of pages that do not compress.</summary>
    private static async Task SendMiBAsync(TestWriter writer, int[] copies, int n)
    {
        var noise = new Noise(n);
        var frames = new LogFrameWriter();
        for (int block = n * PagesPerMiB; block < (n + 1) * PagesPerMiB;)
        {
            frames.Begin(writer.Epoch, new Lsn(writer.End));
            for (int last = block + (PagesPerMiB / 4); block < last; block++)
            {
                byte[] page = TestRecords.Page(0);
                noise.Fill(page.AsSpan(24));
                byte[] record = TestRecords.FullPage(new PageKey(Table, Fork.Main, (uint)block), page);
                ulong start = Math.Max(writer.End, 0x1000000);
                writer.End = start + WalAddress.Align8((ulong)record.Length);
                frames.Add(LogEntryKind.WalRecord, new Lsn(start), new Lsn(writer.End), 1, record);
            }

            await writer.SendAsync(copies, frames.Finish().ToArray());
        }
    }

    /// <summary>Writes the table's n-th MiB. False: the copy says that it is full.</summary>
    private static async Task<bool> TryWriteMiBAsync(TestVolume volume, TestWriter writer, int n, bool tellsDurable = true)
    {
        await SendMiBAsync(writer, [0], n);
        await TestVolume.Until(
            async () => writer.Acked(0) == writer.End
                || (await volume.StateAsync(0)).Message.Contains("volume full", StringComparison.Ordinal),
            "an acknowledgement or a refusal");
        if (writer.Acked(0) < writer.End)
        {
            return false;
        }

        if (tellsDurable)
        {
            await writer.TellDurableAsync(0, writer.End);
        }

        return true;
    }

    /// <summary>
    /// Runs an action while copy 0's maintenance waits. A round that sees the disk filling releases the ballast, and a foreign file that is
    /// still growing would take that too (decision 0116).
    /// </summary>
    private static async Task BetweenUpkeepsAsync(TestVolume volume, Action action)
    {
        var workers = volume.Server(0).Node.Scheduler.Roots;
        var usual = workers.BeforeUpkeep;
        var waits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var done = new TaskCompletionSource();
        workers.BeforeUpkeep = () =>
        {
            waits.TrySetResult();
            done.Task.Wait();
            usual?.Invoke();
        };
        try
        {
            await Wait.ForAsync("a round of maintenance", waits.Task);
            action();
        }
        finally
        {
            workers.BeforeUpkeep = usual;
            done.SetResult();
        }
    }

    /// <summary>Truncates the table, and waits until its space is free.</summary>
    private static async Task TruncateInNewEpochAsync(TestVolume volume)
    {
        await using var writer = new TestWriter(volume, 2);
        await SendTruncationAsync(volume, writer);
        await TestVolume.Until(
            async () => await HasFreedTableAsync(volume, writer.End) && volume.Server(0).Host.Disk.Room.State != DiskState.Full,
            "the table's space is free");
    }

    private static async Task<bool> HasFreedTableAsync(TestVolume volume, ulong end) =>
        await volume.StateAsync(0) is { State: "complete", PageStoreBytes: < MiB } now && now.Applied == end;

    /// <summary>Does what a restarted compute does for TRUNCATE.</summary>
    private static async Task SendTruncationAsync(TestVolume volume, TestWriter writer)
    {
        var state = await volume.Client(0).OpenEpochAsync(volume.EpochRequest(writer.Epoch));
        await writer.TruncateAsync(0, state.RecordEnd, state.RecordEnd, [.. state.Truncations]);
        await writer.ConnectAsync(0);
        writer.End = state.RecordEnd;
        await writer.SendAsync(0, writer.Frame(TestRecords.Truncate(Table, 0)));
        await writer.UntilAcked(0, writer.End);
        writer.Vdl = writer.End;
        await writer.HeartbeatAsync(0, horizon: writer.End);
    }
}
