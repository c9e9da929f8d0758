using System.Net;
using Redoubt.Protocol;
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
    public void Replication_slots_hold_log_up_to_their_share_of_the_volume()
    {
        var disk = new DiskSpace(Options(2).Node);
        var limit = new LogRetention(Options(2), disk, () => ulong.MaxValue).Limits(slots: 100);
        Assert.Equal((2 * FileBytes, disk.Room.Total / 8), (limit(100), limit(101)));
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
