using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Hosting;

/// <summary>Real storage processes without a writer.</summary>
public sealed class IdleProcessTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);
    private static readonly int[] All = [0, 1, 2];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Polls_leave_a_process_idle_and_a_writer_ends_that()
    {
        // Nothing but the end of idleness can start another round of upkeep.
        await using var volume = await TestVolume.StartAsync(
            1, change: o => o with { IdleAfter = Soon, IdleUpkeepEvery = TimeSpan.FromDays(1), RehearseAfter = TimeSpan.FromDays(1) });
        await UntilIdleAsync(volume, 0);
        await volume.Client(0).GetProcessStateAsync(new ProcessStateRequest(), cancellationToken: Token);
        Assert.True((await volume.Client(0).AttendAsync(new AttendRequest { Segment = volume.Id() }, cancellationToken: Token)).State.Idle);

        await using var writer = await WriteAsync(volume, [0]);
        await writer.HeartbeatAsync(0, horizon: writer.End);
        await TestVolume.Until(
            async () => await volume.Client(0).AttendAsync(new AttendRequest { Segment = volume.Id() }, cancellationToken: Token)
                is { State.Idle: false } reply && reply.Horizon == writer.End,
            "upkeep moves the horizon");
    }

    [Fact]
    public async Task Heartbeats_leave_a_process_quiet_but_not_idle_and_WAL_ends_that()
    {
        var time = new SkippedTime();
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Time = time, RehearseAfter = TimeSpan.FromDays(30) });
        await using var writer = await WriteAsync(volume, [0]);
        var (budget, second) = (volume.Server(0).Host.Budget, TimeSpan.FromSeconds(1));
        await Wait.UntilAsync("the process to be quiet", async () =>
        {
            time.Skip(volume.Options(0).IdleAfter);
            await writer.HeartbeatAsync(0);
            return budget.IsQuiet;
        });
        Assert.False((await volume.StateAsync(0)).Idle);
        Assert.InRange(budget.ChoosePause(second, TimeSpan.FromHours(1)), second, 10 * second);

        await writer.SendAsync(0, writer.Frame([1]));
        await Wait.UntilAsync("the usual pace", () => budget.ChoosePause(second, TimeSpan.FromHours(1)) == second);
    }

    [Fact]
    public async Task An_idle_copy_finds_corruption_and_repairs_it()
    {
        // Only skipped time makes it idle, so that the end of its idleness is no state that passes.
        var time = new SkippedTime();
        await using var volume = await TestVolume.StartAsync(3, change: o => o with
        {
            Time = o.Index == 2 ? time : o.Time,
            IdleUpkeepEvery = TimeSpan.FromSeconds(1.1),
            RehearseAfter = TimeSpan.FromDays(1),
            ScrubBytesPerSecond = 1 << 20,
        });
        await (await WriteAsync(volume, All)).DisposeAsync();
        await volume.UntilAppliedAsync(2, (await volume.StateAsync(2)).Scl);
        await Wait.UntilAsync("the process to be idle", async () =>
        {
            time.Skip(volume.Options(2).IdleAfter);
            return (await volume.StateAsync(2)).Idle;
        });

        string path = Directory.GetFiles(Path.Combine(volume.DataDir(2), "group-0", "log"), "*.log").Min(StringComparer.Ordinal)!;
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "corrupt"u8, LogFile.HeaderLength + 300);
        }

        var metrics = volume.Server(2).Host.Segments[0].Metrics;
        await TestVolume.Until(() => Task.FromResult(metrics.CorruptionRepaired == 1), "the scrub repairs");
        Assert.False((await volume.StateAsync(2)).Idle);
    }

    [Fact]
    public async Task An_idle_volume_keeps_its_archive_current_and_takes_snapshots()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-archive-");
        try
        {
            var options = new ArchiveOptions($"file://{folder.FullName}") { Every = Soon, Identity = new("shop", null) };
            await using var volume = await TestVolume.StartAsync(1, change: o => o with { IdleAfter = Soon, Archive = options });
            var writer = await WriteAsync(volume, [0]);
            var state = () => volume.Server(0).Host.Segments[0].Archive!.State;
            await TestVolume.Until(() => Task.FromResult(state() is { Health.IsRestorable: true, LagMs: 0 }), "a base backup");
            await writer.DisposeAsync();
            await UntilIdleAsync(volume, 0);

            var asleep = DateTimeOffset.UtcNow;
            using var store = ObjectStores.Open(options.Url);
            var archive = new VolumeArchive(store, ObjectSeal.FromFileWhenThere(null), volume.Volume);
            await TestVolume.Until(async () => (await Heartbeat.ReadAsync(archive, Token))?.Time > asleep, "a heartbeat");
            Assert.Equal(writer.End, state().End);

            var request = new CreateSnapshotRequest { Volume = volume.Volume, Name = "asleep" };
            Assert.Equal(writer.End, (await volume.Snapshots(0).CreateAsync(request, cancellationToken: Token)).Lsn);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Only_truncations_that_void_nothing_are_dropped()
    {
        await using var volume = await TestVolume.StartAsync(1);
        var first = await WriteAsync(volume, [0]);
        await first.DisposeAsync();
        ulong end = first.End;
        for (ulong epoch = 2; epoch <= 30; epoch++)
        {
            // Writer 9 made WAL that no copy here has, and writer 19 crashed.
            if (epoch != 20)
            {
                var ended = new EndEpochRequest { Segment = volume.Id(), Epoch = epoch - 1, End = epoch == 10 ? end + 8 : end };
                await volume.Client(0).EndEpochAsync(ended, cancellationToken: Token);
            }

            var granted = await volume.Client(0).OpenEpochAsync(volume.EpochRequest(epoch), cancellationToken: Token);
            await using var writer = new TestWriter(volume, epoch);
            await writer.TruncateAsync(0, end, end, [.. granted.Truncations]);
        }

        await volume.StopAsync(0);
        await volume.StartAsync(0);
        var state = await volume.StateAsync(0);
        Assert.Equal([1UL, 10, 20, 30], state.Truncations.Select(t => t.Epoch));
        Assert.Equal(end, state.Scl);
    }

    private static Task UntilIdleAsync(TestVolume volume, int copy) =>
        TestVolume.Until(async () => (await volume.StateAsync(copy)).Idle, "the process is idle");

    private static async Task<TestWriter> WriteAsync(TestVolume volume, int[] copies)
    {
        var writer = new TestWriter(volume, 1);
        await writer.OpenAsync(copies);
        for (uint block = 0; block < 4; block++)
        {
            byte[] record = TestRecords.FullPage(new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, block), TestRecords.Page(1));
            await writer.SendAsync(copies, writer.Frame(record, WalAddress.Align8((ulong)record.Length)));
        }

        await writer.UntilAcked(copies, writer.End);
        foreach (int copy in copies)
        {
            await writer.TellDurableAsync(copy, writer.Vdl = writer.End);
        }

        return writer;
    }
}
