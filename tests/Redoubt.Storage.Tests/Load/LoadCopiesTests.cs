using Google.Protobuf;
using Grpc.Core;
using Redoubt.Control.Load;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Load.Samples;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Load;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Tests.Branches;

namespace Redoubt.Storage.Tests.Load;

/// <summary>The load history on real storage processes.</summary>
public sealed class LoadCopiesTests
{
    [Fact]
    public async Task Copies_are_merged_and_repaired_and_a_branch_takes_its_history_along()
    {
        await using var volume = await TestVolume.StartAsync(3);
        long now = Minutes.Now, old = (now - 300) / 60 * 60;
        var run = new Run("compute", 1, old * 60, IsPrimary: true, Minutes.Week);

        // No copy has all of an hour, and only one has all of the recent minute.
        for (int copy = 0; copy < 3; copy++)
        {
            await PutAsync(volume, copy, volume.Volume, Minutes.Of(run, old + copy), Minutes.Of(run, now - 2, count: 20 * (copy + 1)));
            volume.Server(copy).Host.Load.Tidy(scrubs: false);
        }

        var query = new LoadQuery { Volume = volume.Volume, From = Minutes.Time(old), To = Minutes.Time(now - 1) };
        await AssertWholeAsync(volume, query);

        await SyncAsync(volume, 0, 1, 2);
        foreach (string file in Directory.GetFiles(Path.Combine(volume.DataDir(0), "load", volume.Volume)))
        {
            await File.WriteAllBytesAsync(file, (await File.ReadAllBytesAsync(file))[..^1]);
        }

        await AssertWholeAsync(volume, query);
        await volume.StopAsync(1);
        volume.Wipe(1);
        await volume.StartAsync(1);
        await Wait.UntilAsync("the rebuilt copy to have the history", () => Digest(1) == Digest(2));
        await SyncAsync(volume, 0);
        Assert.Equal(Digest(2), Digest(0));

        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("b");
        await PutAsync(volume, 0, branch.Id, Minutes.Of(run, now - 2));
        Assert.Equal(3, (await ReadAsync(volume, query with { Volume = branch.Id })).Average);
        await branch.DeleteAsync();
        await Wait.UntilAsync("its history to go", () => !Directory.Exists(Path.Combine(volume.DataDir(0), "load", branch.Id)));
        var gone = await Assert.ThrowsAsync<IOException>(() => ReadAsync(volume, query with { Volume = Guid.NewGuid().ToString() }));
        Assert.StartsWith("Storage has no volume", gone.Message, StringComparison.Ordinal);

        using var channel = volume.Channel(0, null);
        var junk = new PutLoadRequest { Volume = volume.Volume, Contents = ByteString.CopyFrom(new byte[99]) };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => new LoadService.LoadServiceClient(channel).PutLoadAsync(junk).ResponseAsync);
        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);

        ulong Digest(int copy) => LoadStore.DigestOf(volume.Server(copy).Host.Load.Find(volume.Volume)!);
    }

    [Fact]
    public async Task Every_gap_has_its_reason_and_is_no_load_of_zero()
    {
        await using var volume = await TestVolume.StartAsync(1);
        long start = Minutes.Now - 30;
        Minute Ran(string name, int minute, int first, int count, RunEnd end)
        {
            long began = ((start + minute) * 60) + first;
            var run = new Run(name, (ulong)began, began, IsPrimary: true, Minutes.Week);
            return Minutes.Of(run, start + minute, first, count) with { End = end, EndSecond = first + count };
        }

        await PutAsync(
            volume, 0, volume.Volume, Ran("a", 0, 10, 10, RunEnd.None), Ran("b", 0, 25, 10, RunEnd.Stopped),
            Ran("a", 0, 37, 13, RunEnd.Asleep),
            Ran("a", 5, 0, 30, RunEnd.Stopped), Ran("a", 7, 0, 0, RunEnd.Off), Ran("a", 9, 0, 5, RunEnd.Asleep));

        var query = new LoadQuery { Volume = volume.Volume, From = Minutes.Time(start), To = Minutes.Time(start + 10), Points = 600 };
        var report = await ReadAsync(volume, query);
        Assert.Equal(
            [
                "0-10 NotRecorded", "20-25 Failover", "35-37 Failover", "50-300 Asleep", "330-420 Stopped", "420-540 NotRecorded",
                "545-600 Asleep",
            ],
            report.Gaps.Select(Describe));
        Assert.Equal(
            (1, 3.0, 68, 532), (report.StepSeconds, report.Average, report.Total.Count(t => t == 3), report.Total.Count(t => t is null)));

        var inSleep = await ReadAsync(volume, query with { From = Minutes.Time(start + 2), To = Minutes.Time(start + 3) });
        Assert.Equal("120-180 Asleep", Describe(Assert.Single(inSleep.Gaps)));
        Assert.Equal(20, Assert.Single((await ReadAsync(volume, query with { Instance = "b" })).Blockers).WaitedSeconds);
        Assert.Contains(
            "have some: a, b", Assert.Single((await ReadAsync(volume, query with { Instance = "c" })).Warnings), StringComparison.Ordinal);
        await Assert.ThrowsAsync<FormatException>(() => ReadAsync(volume, query with { To = query.From }));

        string Describe(LoadGap gap) => $"{(gap.From - query.From).TotalSeconds}-{(gap.To - query.From).TotalSeconds} {gap.Reason}";
    }

    [Fact]
    public async Task Wakes_within_a_minute_share_a_file_and_each_sleep_is_a_gap()
    {
        await using var volume = await TestVolume.StartAsync(1);
        long start = Minutes.Now - 30;
        var run = new Run("compute", 1, start * 60, IsPrimary: true, Minutes.Week);
        var first = Minutes.Of(run, start, count: 10) with { End = RunEnd.Asleep, EndSecond = 10 };
        var second = first with { Sampled = first.Sampled | (1UL << 12), Limits = SampleLimits.Woke, End = RunEnd.None };
        var asleep = second with { End = RunEnd.Asleep, EndSecond = 13 };
        var third = asleep with { Sampled = asleep.Sampled | (1UL << 40), End = RunEnd.None };
        var query = new LoadQuery { Volume = volume.Volume, From = Minutes.Time(start), To = Minutes.Time(start + 1) };

        await PutAsync(volume, 0, volume.Volume, first, second, asleep, first);
        Assert.Equal(["10-12 Asleep", "13-60 Asleep"], (await ReadAsync(volume, query)).Gaps.Select(Describe));
        await PutAsync(volume, 0, volume.Volume, third);
        Assert.Equal(["10-12 Asleep", "13-40 Asleep", "41-60 NotRecorded"], (await ReadAsync(volume, query)).Gaps.Select(Describe));
        Assert.Single(Directory.GetFiles(Path.Combine(volume.DataDir(0), "load", volume.Volume)));

        string Describe(LoadGap gap) => $"{(gap.From - query.From).TotalSeconds}-{(gap.To - query.From).TotalSeconds} {gap.Reason}";
    }

    private static async Task AssertWholeAsync(TestVolume volume, LoadQuery query)
    {
        var report = await ReadAsync(volume, query);
        Assert.Empty(report.Warnings);
        var blocker = Assert.Single(report.Blockers);
        Assert.Equal((4711, "VACUUM FULL t", 4 * 120), (blocker.Pid, blocker.Query, blocker.WaitedSeconds));
        Assert.Equal([("Lock:relation", 2), ("CPU", 1)], report.Series.Select(series => (series.Name, series.Average)));
        Assert.Equal(("-5", "shop", 2), (report.Queries[0].QueryId, report.Queries[0].Database, report.Queries[0].Waits["Lock:relation"]));
    }

    private static async Task SyncAsync(TestVolume volume, params int[] copies)
    {
        foreach (int copy in copies)
        {
            await Wait.UntilAsync("all peers to answer", () => volume.Server(copy).Host.LoadKeeper.SyncAsync(scrubs: true, default));
        }
    }

    private static async Task PutAsync(TestVolume volume, int copy, string id, params Minute[] minutes)
    {
        using var channel = volume.Channel(copy, null);
        foreach (var minute in minutes)
        {
            var request = new PutLoadRequest { Volume = id, Contents = ByteString.CopyFrom(LoadFile.OfMinute(minute)) };
            await new LoadService.LoadServiceClient(channel).PutLoadAsync(request);
        }
    }

    /// <summary>With new connections, as the command has. A server's own may be in backoff from before the other copies listened.</summary>
    private static async Task<LoadReport> ReadAsync(TestVolume volume, LoadQuery query)
    {
        var peers = volume.Options(0).Segments.Select((address, index) => new Peer(index, address, null, new DrillState())).ToList();
        try
        {
            var reader = new ReportReader([.. peers.Select(peer => new StoredLoad(peer.Load, query.Volume))], new NoTimeouts());
            return await reader.ReadAsync(query, default);
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
        }
    }

    /// <summary>These tests give single copies what no other has, so the reader must wait for the slowest.</summary>
    private sealed class NoTimeouts : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
