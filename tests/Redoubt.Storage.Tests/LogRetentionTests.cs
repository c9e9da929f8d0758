using System.Net;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Log is kept for the copies that lack it, within a budget, and not for ever.</summary>
public sealed class LogRetentionTests
{
    private const int FileBytes = 1 << 20;
    private static readonly int[] All = [0, 1, 2];

    [Fact]
    public async Task What_every_copy_has_goes_although_the_budget_is_large()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume);
        await WriteAsync(writer, All, 24);
        await volume.UntilTrimmedAsync(All, writer.End);
        foreach (int i in All)
        {
            await TestVolume.Until(async () => (await volume.StateAsync(i)).LogBytes <= 16 * FileBytes, "only a few files and spare ones are kept");
        }
    }

    [Fact]
    public async Task What_a_copy_lacks_is_kept_within_the_budget()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume);
        await WriteAsync(writer, All, 2);
        ulong had = writer.End;
        await volume.StopAsync(2);
        await WriteAsync(writer, [0, 1], 24);
        await Task.WhenAll(Enumerable.Range(0, 2).Select(async i =>
        {
            await volume.UntilAppliedAsync(i, writer.End);
            var root = volume.Server(i).Host.Root;
            root.Segments[0].FlushNow();
            int before = root.Upkeeps;
            await Wait.UntilAsync("two rounds of upkeep", () => root.Upkeeps >= before + 2, () => root.Upkeeps);
            Assert.True((await volume.StateAsync(i)).LogStart <= had);
        }));

        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)).Scl == writer.End, "the copy catches up");
        Assert.Equal(0, volume.Server(2).Host.Segments[0].Metrics.CorruptionRepaired); // by log: no store was rebuilt
        await volume.UntilTrimmedAsync([0, 1], writer.End);
    }

    [Fact]
    public void A_copy_that_was_never_heard_holds_no_more_than_the_budget()
    {
        var retention = new LogRetention(Options(40), new DiskSpace(Options(40).Node), () => 0);
        Assert.Equal(40 * FileBytes, retention.Limits()(1));
        retention = new LogRetention(Options(40), new DiskSpace(Options(40).Node), () => 100);
        Assert.Equal((4 * FileBytes, 40 * FileBytes), (retention.Limits()(100), retention.Limits()(101)));
        Assert.Equal(2 * FileBytes, new LogRetention(Options(2), new DiskSpace(Options(2).Node), () => 100).Limits()(100));
    }

    [Fact]
    public void Slots_and_the_archive_hold_log_until_the_disk_is_critically_low_and_then_lose_the_oldest_first()
    {
        const long Total = 10L << 30, Kept = 8L << 30;
        foreach (var (free, limit) in new[] { (Total / 5, long.MaxValue), (Total / 15, long.MaxValue), (Total / 25, Kept / 16 * 15) })
        {
            var disk = new DiskSpace(Options(1), () => (Total, free));
            var ofSlot = new LogRetention(Options(1), disk, () => ulong.MaxValue) { KeptBytes = () => Kept }.Limits(slots: 100);
            var ofArchive = new LogRetention(Options(1), disk, () => 100) { KeptBytes = () => Kept, ArchiveNeeds = () => 100 }.Limits();
            Assert.Equal((FileBytes, limit), (ofSlot(100), ofSlot(101)));
            Assert.Equal((FileBytes, limit), (ofArchive(100), ofArchive(101)));
        }
    }

    [Fact]
    public async Task Unarchived_log_outlasts_the_budget_and_a_restart()
    {
        await using var archived = await Archiving.ArchivedVolume.StartAsync();
        var volume = archived.Volume;
        volume.Server(0).Host.Drills.Archive = ArchiveFault.Down;
        ulong end = archived.Writer.End;
        await archived.WriteAsync(0, 400, 2);
        Assert.InRange(await TrimAsync(volume, archived.Writer.End), 0UL, end);

        await archived.RestartAsync();
        await archived.UntilRestorableAsync();
        Assert.Empty((await new ArchiveCheck(archived.Archive, (_, _) => { }).RunAsync(default)).Problems);
        Assert.True(await TrimAsync(volume, archived.Writer.End) > end);
    }

    [Fact]
    public async Task A_writer_holds_log_through_a_restart_until_it_lets_go_or_its_epoch_ends()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        await WriteAsync(writer, [0], 1);
        ulong first = writer.End;
        await HoldAsync(1, first);
        await WriteAsync(writer, [0], 3);
        ulong second = writer.End;
        await WriteAsync(writer, [0], 10);
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        await writer.ConnectAsync(0);
        await writer.TellDurableAsync(0, writer.End);

        // Only the writer whom the copy obeys is heard.
        await HoldAsync(2, 0);
        Assert.InRange(await TrimAsync(volume, writer.End), 0UL, first);
        await HoldAsync(1, second);
        Assert.InRange(await TrimAsync(volume, writer.End), first + 1, second);

        await using var next = new TestWriter(volume, 2);
        await next.OpenAsync([0], above: writer.End, groupEnd: writer.End);
        Assert.True(await TrimAsync(volume, writer.End) > second);

        async Task HoldAsync(ulong epoch, ulong from) =>
            await volume.Client(0).HoldWalAsync(new HoldWalRequest { Segment = volume.Id(), Epoch = epoch, From = from });
    }

    [Fact]
    public void A_copy_that_takes_pages_finds_the_log_after_them()
    {
        var retention = new LogRetention(Options(40), new DiskSpace(Options(40).Node), () => ulong.MaxValue);
        Assert.Equal(4 * FileBytes, retention.Limits()(90));
        retention.Promise(80);
        retention.Promise(85);
        Assert.Equal((4 * FileBytes, 40 * FileBytes), (retention.Limits()(80), retention.Limits()(81)));
    }

    [Fact]
    public void The_budget_follows_the_volume()
    {
        long volume = new DriveInfo(Path.GetTempPath()).TotalSize;
        Assert.Equal(volume / 8, new LogRetention(Options(1) with { LogRetentionBytes = long.MaxValue }, new DiskSpace(Options(1).Node), () => 0).Budget);
    }

    [Fact]
    public void No_log_is_kept_for_others_when_room_is_tight()
    {
        var retention = new LogRetention(Options(40), new DiskSpace(Options(40), () => (400L << 20, 40L << 20)), () => 0);
        Assert.Equal((FileBytes, 1), (retention.Limits()(1), retention.Spares));
    }

    private static VolumeOptions Options(int files) => (TestOptions.Of() with { LogRetentionBytes = (long)files * FileBytes, LogFileBytes = FileBytes }).Root;

    /// <returns>Where the only copy's log begins when it has removed all that it may.</returns>
    private static async Task<ulong> TrimAsync(TestVolume volume, ulong end)
    {
        await volume.UntilAppliedAsync(0, end);
        var segment = volume.Server(0).Host.Segments[0];
        segment.FlushNow();
        segment.Upkeep();
        return segment.State().LogStart;
    }

    private static async Task<TestWriter> OpenAsync(TestVolume volume)
    {
        var writer = new TestWriter(volume, 1);
        await writer.OpenAsync(All);
        return writer;
    }

    /// <summary>Log of so many files, of what leaves nothing in the page store.</summary>
    private static async Task WriteAsync(TestWriter writer, int[] to, int files)
    {
        for (int i = 0; i < files * 4; i++)
        {
            foreach (byte[] frame in writer.FramesOfParts(TestRecords.LogicalMessage(FileBytes / 4)))
            {
                await writer.SendAsync(to, frame);
            }

            await writer.UntilAcked(to, writer.End);
        }

        foreach (int i in to)
        {
            await writer.TellDurableAsync(i, writer.End);
        }
    }
}
