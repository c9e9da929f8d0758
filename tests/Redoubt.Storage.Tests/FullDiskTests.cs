using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A copy frees space on a file system that has none left, whatever filled it.</summary>
public sealed class FullDiskTests
{
    private const int MiB = 1 << 20;
    private const int PagesPerMiB = MiB / PageRedo.PageSize;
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
        }

        disk.Fill();
        if (restarts)
        {
            await volume.StartAsync(0);
        }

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

        disk.Fill();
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

    private static async Task<TestVolume> StartAsync(SmallDisk disk)
    {
        var volume = await TestVolume.StartAsync(1, change: o => o with { DataDir = disk.Folder });
        Directory.CreateDirectory(volume.DataDir(0));
        return volume;
    }

    /// <summary>Writes the table's n-th MiB, of pages that do not compress. False: the copy says that it is full.</summary>
    private static async Task<bool> TryWriteMiBAsync(TestVolume volume, TestWriter writer, int n, bool tellsDurable = true)
    {
        var random = new Random(n);
        var frames = new LogFrameWriter();
        for (int block = n * PagesPerMiB; block < (n + 1) * PagesPerMiB;)
        {
            frames.Begin(writer.Epoch, new Lsn(writer.End));
            for (int last = block + (PagesPerMiB / 4); block < last; block++)
            {
                byte[] page = TestRecords.Page(0);
                random.NextBytes(page.AsSpan(24));
                byte[] record = TestRecords.FullPage(new PageKey(Table, Fork.Main, (uint)block), page);
                ulong start = Math.Max(writer.End, 0x1000000);
                writer.End = start + WalAddress.Align8((ulong)record.Length);
                frames.Add(LogEntryKind.WalRecord, new Lsn(start), new Lsn(writer.End), 1, record);
            }

            await writer.SendAsync(0, frames.Finish().ToArray());
        }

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

    /// <summary>Does what a restarted compute does for TRUNCATE, and waits until the table's space is free.</summary>
    private static async Task TruncateInNewEpochAsync(TestVolume volume)
    {
        await using var writer = new TestWriter(volume, 2);
        var state = await volume.Client(0).OpenEpochAsync(volume.EpochRequest(2));
        await writer.TruncateAsync(0, state.RecordEnd, state.RecordEnd, [.. state.Truncations]);
        await writer.ConnectAsync(0);
        writer.End = state.RecordEnd;
        await writer.SendAsync(0, writer.Frame(TestRecords.Truncate(Table, 0)));
        await writer.UntilAcked(0, writer.End);
        writer.Vdl = writer.End;
        await writer.HeartbeatAsync(0, horizon: writer.End);
        await TestVolume.Until(
            async () => await volume.StateAsync(0) is { State: "complete", PageStoreBytes: < MiB } now && now.Applied == writer.End
                && volume.Server(0).Host.Disk.Room.State != DiskState.Full,
            "the table's space is free");
    }
}
