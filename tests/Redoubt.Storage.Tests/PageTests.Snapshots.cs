using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed partial class PageTests
{
    /// <summary>So far apart that the horizon moves at once.</summary>
    private const ulong Far = 17 << 20;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_snapshot_reads_the_same_while_versions_around_it_are_collected(int seed)
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var random = new Random(seed);
        var expected = new List<(string Name, ulong At, List<(PageKey, uint)> Sums, uint Blocks)>();
        await AppendAsync(writer, [0], TestRecords.FullPage(Key(0), TestRecords.Page(9)));
        for (int round = 0; round < 6; round++)
        {
            await ManyChangesAsync(writer, [0], random);
            var made = await MakeSnapshotAsync(volume, writer, $"s{round}");
            Assert.Equal(writer.End, made.Lsn);
            expected.Add((made.Name, made.Lsn, await ChecksumsAsync(volume, 0, writer), await BlocksAsync(volume, writer, made.Lsn)));
            await ManyChangesAsync(writer, [0], random);
            await CollectAsync(volume, writer, [0]);
            foreach (var (name, at, sums, blocks) in expected)
            {
                Assert.Equal(sums, await ChecksumsAsync(volume, 0, writer, at));
                Assert.Equal(blocks, await BlocksAsync(volume, writer, at));
            }

            if (random.Next(3) == 0)
            {
                await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = expected[0].Name });
                var gone = await Assert.ThrowsAsync<RpcException>(async () => await volume.Client(0).GetPagesAsync(Request(volume, writer, expected[0].At, Key(0))));
                Assert.Equal(Refusal.Horizon, gone.Refusal());
                expected.RemoveAt(0);
            }
        }

        Assert.True(volume.Server(0).Host.Segments[0].Metrics.RowsCollected > 100);
    }

    [Fact]
    public async Task A_snapshot_in_the_middle_of_the_first_batch_has_the_counters_that_a_restore_begins_with()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var counters = new ImportItemWriter().Control(ControlState.Blank(PgVersion.Pg17).Encode());
        byte[] import = writer.Frame(counters.ToArray(), length: 1, LogEntryKind.Import);
        byte[] first = writer.Frame(TestRecords.FullPage(Key(0), TestRecords.Page(1)), 8240);
        ulong at = writer.End;

        // The gap at the beginning is closed last, so all of it is applied in one batch, which ends behind the moment that is asked for.
        await writer.SendAsync(0, writer.Frame(TestRecords.FullPage(Key(0), TestRecords.Page(2)), 8240));
        await writer.SendAsync(0, first);
        await writer.SendAsync(0, import);
        await DurableAsync(writer, [0]);
        Assert.Equal(2, (await ReadAsync(volume, 0, writer, writer.End, Key(0)))![100]);
        var located = await volume.Snapshots(0).LocateLsnAsync(new LocateLsnRequest { Segment = volume.Id(), Epoch = 1, Lsn = at, Control = true });
        Assert.Equal(at, ControlState.Decode(located.Control.Span).Lsn.Value);
    }

    [Fact]
    public async Task What_a_snapshot_kept_goes_when_it_is_deleted()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        for (uint block = 0; block < 200; block++)
        {
            await writer.SendAsync(0, writer.Frame(TestRecords.FullPage(Key(block), TestRecords.Page(1)), 8240));
        }

        await DurableAsync(writer, [0]);
        await MakeSnapshotAsync(volume, writer, "before");
        await AppendAsync(writer, [0], TestRecords.Truncate(Table, 0));
        await AppendAsync(writer, [0], TestRecords.FullPage(Key(0), TestRecords.Page(2)));
        await CollectAsync(volume, writer, [0]);
        var metrics = volume.Server(0).Host.Segments[0].Metrics;
        double before = metrics.RowsCollected;
        await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = "before" });
        await TestVolume.Until(() => Task.FromResult(metrics.RowsCollected >= before + 200), "the versions of the snapshot go");
    }

    [Fact]
    public async Task The_space_of_a_snapshot_comes_back_though_nothing_is_written_any_more()
    {
        const uint Pages = 4000;
        var time = new SkippedTime();
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { Time = time });
        await using var writer = await OpenAsync(volume, [0]);
        var random = new Random(13);
        for (uint block = 0; block < Pages; block++)
        {
            byte[] page = TestRecords.Page(1);
            random.NextBytes(page.AsSpan(4096));
            await writer.SendAsync(0, writer.Frame(TestRecords.FullPage(Key(block), page), 8240));
        }

        await DurableAsync(writer, [0]);
        await MakeSnapshotAsync(volume, writer, "before");
        await AppendAsync(writer, [0], TestRecords.Truncate(Table, 0));
        await CollectAsync(volume, writer, [0]);
        var segment = volume.Server(0).Host.Segments[0];
        segment.FlushNow();
        Assert.True(segment.Store.Bytes > Pages * 4096);
        await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = "before" });
        await TestVolume.Until(
            () =>
            {
                time.Skip(TimeSpan.FromSeconds(1));
                segment.Upkeep();
                return Task.FromResult(segment.Store.Bytes < 1 << 20);
            },
            "the space comes back");
    }

    [Fact]
    public async Task A_copy_that_was_away_keeps_the_versions_of_a_snapshot_that_it_did_not_take()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume, All);
        await ManyChangesAsync(writer, All, new Random(5));
        await volume.StopAsync(2);
        await ManyChangesAsync(writer, [0, 1], new Random(6));
        var made = await MakeSnapshotAsync(volume, writer, "away");
        Assert.Equal(2U, made.Copies);
        var expected = await ChecksumsAsync(volume, 0, writer);
        await ManyChangesAsync(writer, [0, 1], new Random(7));
        await volume.StartAsync(2);
        await writer.ConnectAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)).Scl == writer.End, "storage-2 catches up");
        await CollectAsync(volume, writer, All);
        foreach (int i in All)
        {
            Assert.Equal(expected, await ChecksumsAsync(volume, i, writer, made.Lsn));
        }

        await TestVolume.Until(async () => (await ListAsync(volume, 2)).Single().Copies == 3, "all copies hold it");
    }

    [Fact]
    public async Task The_horizon_stands_still_while_a_pin_might_be_unknown()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume, All);
        await ManyChangesAsync(writer, All, new Random(8));
        ulong before = writer.End;
        await ManyChangesAsync(writer, All, new Random(9));
        await volume.StopAsync(0);
        await volume.StopAsync(1);
        await writer.HeartbeatAsync(2, writer.End);
        var segment = volume.Server(2).Host.Segments[0];
        for (int i = 0; i < 5; i++)
        {
            segment.Upkeep();
        }

        Assert.NotEmpty(await ChecksumsAsync(volume, 2, writer, before));
        await volume.StartAsync(0);
        await TestVolume.Until(
            async () =>
            {
                segment.Upkeep();
                return await IsRefusedAsync(volume, 2, writer, before);
            },
            "the horizon moves when another copy answers");
    }

    [Fact]
    public async Task A_lost_copy_is_rebuilt_with_the_versions_of_snapshots()
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { LogRetentionBytes = 1 << 20, LogFileBytes = 1 << 18 });
        await using var writer = await OpenAsync(volume, All);
        await WorkAsync(writer, All, seed: 21, records: 400);
        var made = await MakeSnapshotAsync(volume, writer, "kept");
        var expected = await ChecksumsAsync(volume, 0, writer);
        await WorkAsync(writer, All, seed: 22, records: 800);
        await CollectAsync(volume, writer, All);
        await volume.UntilTrimmedAsync(All, writer.End);
        await volume.StopAsync(2);
        volume.Wipe(2);
        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)) is { Joined: true, State: "complete" } s && s.Scl == writer.End, "rebuilt");
        Assert.Equal(expected, await ChecksumsAsync(volume, 2, writer, made.Lsn));
        await TestVolume.Until(async () => (await ListAsync(volume, 2)).Single().Copies == 3, "all copies hold it");
    }

    [Fact]
    public async Task A_deleted_snapshot_does_not_come_back_with_a_copy_that_was_away()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume, All);
        await WorkAsync(writer, All, seed: 23, records: 20);
        await MakeSnapshotAsync(volume, writer, "gone");
        await volume.StopAsync(2);
        await volume.Snapshots(1).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = "gone" });
        await volume.StopAsync(0);
        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)).Pins == 0, "storage-2 hears of it");
        Assert.Empty(await ListAsync(volume, 2));
        await volume.StopAsync(1);
        await volume.StartAsync(0);
        Assert.Empty(await ListAsync(volume, 0));
    }

    [Fact]
    public async Task Pins_outlive_a_restart_of_all_copies_and_need_no_writer()
    {
        await using var volume = await TestVolume.StartAsync(3);
        ulong end;
        await using (var writer = await OpenAsync(volume, All))
        {
            await WorkAsync(writer, All, seed: 24, records: 20);
            end = writer.End;
        }

        var made = await volume.Snapshots(1).CreateAsync(new CreateSnapshotRequest { Volume = volume.Volume, Name = "night" });
        Assert.Equal(end, made.Lsn);
        foreach (int i in All)
        {
            await volume.StopAsync(i);
        }

        foreach (int i in All)
        {
            await volume.StartAsync(i);
        }

        await TestVolume.Until(async () => (await ListAsync(volume, 0)).Single() is var listed && (listed.Id, listed.Lsn, listed.Copies) == (made.Id, end, 3U), "all copies hold it");

        // What was pinned is never cut off.
        await volume.Client(0).OpenEpochAsync(volume.EpochRequest(2));
        var refused = await Assert.ThrowsAsync<RpcException>(async () => await volume.Client(0).TruncateAsync(
            new TruncateRequest { Segment = volume.Id(), Epoch = 2, Above = end - 8, GroupEnd = end - 8, History = { new Truncation { Epoch = 1 } } }));
        Assert.Equal(Refusal.Contradiction, refused.Refusal());
    }

    [Fact]
    public async Task A_snapshot_needs_a_write_quorum_a_name_of_its_own_and_something_in_it()
    {
        var time = new SkippedTime();
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { Time = time });
        var empty = await GivenUpAsync("a");
        await using var writer = await OpenAsync(volume, All);
        await WorkAsync(writer, All, seed: 25, records: 20);
        await MakeSnapshotAsync(volume, writer, "a");
        var taken = await Assert.ThrowsAsync<RpcException>(async () => await MakeSnapshotAsync(volume, writer, "a"));
        Assert.Equal(StatusCode.AlreadyExists, taken.StatusCode);
        var unknown = await Assert.ThrowsAsync<RpcException>(async () => await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Volume, Name = "b" }));
        Assert.Equal(StatusCode.NotFound, unknown.StatusCode);
        await volume.StopAsync(1);
        await volume.StopAsync(2);
        Assert.Contains("write quorum", (await GivenUpAsync("c")).Status.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("'", empty.Status.Detail, StringComparison.Ordinal);

        // A copy tries for ten seconds before it refuses.
        async Task<RpcException> GivenUpAsync(string name)
        {
            var making = volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Volume, Name = name }).ResponseAsync;
            await Wait.UntilAsync("the refusal", () =>
            {
                time.Skip(TimeSpan.FromSeconds(1));
                return making.IsCompleted;
            });
            var refused = await Assert.ThrowsAsync<RpcException>(() => making);
            Assert.DoesNotContain("not taken within", refused.Status.Detail, StringComparison.Ordinal);
            return refused;
        }
    }

    private static async Task<Snapshot> MakeSnapshotAsync(TestVolume volume, TestWriter writer, string name)
    {
        foreach (int i in Enumerable.Range(0, volume.Shape.Copies).Where(volume.IsUp))
        {
            await writer.TellDurableAsync(i, writer.End);
        }

        return await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Volume, Name = name });
    }

    private static async Task<List<Snapshot>> ListAsync(TestVolume volume, int index) =>
        [.. (await volume.Snapshots(index).ListAsync(new ListSnapshotsRequest { Volume = volume.Volume })).Snapshots];

    /// <summary>Runs of changes, images, and now and then a truncation and pages that grow over it again.</summary>
    private static async Task ManyChangesAsync(TestWriter writer, int[] to, Random random)
    {
        for (int i = 0; i < 150; i++)
        {
            byte[] record = random.Next(12) switch
            {
                0 => TestRecords.Truncate(Table, (uint)random.Next(1, 30)),
                < 5 => TestRecords.FullPage(Key((uint)random.Next(40)), TestRecords.Page((byte)random.Next(1, 255))),
                _ => TestRecords.Commit((uint)random.Next(1000, 40_000)),
            };
            await writer.SendAsync(to, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
            if (random.Next(20) == 0)
            {
                await writer.UntilAcked(to, writer.End);
                writer.Vdl = writer.End;
            }
        }

        await DurableAsync(writer, to);
    }

    /// <summary>Moves the horizon to the end of the log and collects until nothing more goes.</summary>
    private static async Task CollectAsync(TestVolume volume, TestWriter writer, int[] copies)
    {
        ulong horizon = writer.End;
        byte[] last = TestRecords.Commit(999);
        await writer.SendAsync(copies, writer.Frame(last, Far));
        await DurableAsync(writer, copies);
        foreach (int i in copies)
        {
            await writer.TellDurableAsync(i, writer.End);
            await volume.UntilAppliedAsync(i, writer.End);
            await writer.HeartbeatAsync(i, writer.End);
        }

        foreach (int i in copies)
        {
            var segment = volume.Server(i).Host.Segments[0];
            await TestVolume.Until(
                async () =>
                {
                    segment.Upkeep();
                    return await IsRefusedAsync(volume, i, writer, horizon - 8);
                },
                "the horizon moves");
            double before;
            do
            {
                before = segment.Metrics.RowsCollected;
                for (int n = 0; n < 4; n++)
                {
                    segment.Upkeep();
                }
            }
            while (segment.Metrics.RowsCollected > before);
        }
    }

    private static async Task<bool> IsRefusedAsync(TestVolume volume, int index, TestWriter writer, ulong at)
    {
        try
        {
            await volume.Client(index).GetPagesAsync(Request(volume, writer, at, Key(0)));
            return false;
        }
        catch (RpcException e) when (e.Refusal() == Refusal.Horizon)
        {
            return true;
        }
    }
}
