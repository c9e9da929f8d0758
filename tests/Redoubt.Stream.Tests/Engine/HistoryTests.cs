using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>The fingerprint in a position. <c>StreamHistoryTests</c> puts real disks back.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class HistoryTests(EngineCluster cluster)
{
    [Fact]
    public async Task A_snapshot_under_way_stops_without_the_WAL_of_its_pin_and_continues_with_it()
    {
        await using var stream = await cluster.StreamAsync("postgres", "forked");
        await stream.ExecuteAsync(TestStream.Table("forked", 100));
        var isStuck = new TaskCompletionSource();
        await using (var first = stream.Start(
            commit => commit.EarlierBatches == 2 && isStuck.TrySetResult() ? new TaskCompletionSource().Task : Task.CompletedTask))
        {
            await first.UntilAsync("some batches", _ => isStuck.Task.IsCompleted);
        }

        string sent = stream.Operations("forked");
        var state = await ReplaceAsync(stream, known => known);
        var own = state.Position!.Fingerprint!;
        Assert.Equal(Assert.Single(state.Live).Since, own.End);
        foreach (var other in new[] { own with { Digest = "00" }, own with { End = own.End + (1UL << 40) } })
        {
            await ReplaceAsync(stream, _ => other);
            await using var engine = stream.Start();
            Assert.Contains("older copy", await engine.StoppedAsync(StreamReasons.VolumeChanged), StringComparison.Ordinal);
            Assert.Equal(sent, stream.Operations("forked"));
        }

        await ReplaceAsync(stream, _ => own);
        await using var last = stream.Start();
        await stream.VerifyAsync(last, "forked");
        Assert.Equal(new string('r', 100), stream.Operations("forked"));
    }

    [Fact]
    public async Task Storage_repeats_the_fingerprint_of_a_commit_a_long_record_and_a_switch_and_has_one_at_a_page_header()
    {
        await using var stream = await cluster.StreamAsync("postgres", "marked");
        await stream.ExecuteAsync(TestStream.Table("marked", 1));
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "marked");
        string[] statements =
        [
            "INSERT INTO marked VALUES (2)",
            "SELECT pg_logical_emit_message(false, 'test', repeat('x', 700000), true)",
            "SELECT pg_switch_wal()",
        ];
        foreach (string sql in statements)
        {
            await stream.ExecuteAsync(sql);
            var end = Lsn.Parse(await stream.Cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text"));
            await engine.UntilAsync($"the position {end}", _ => engine.Position!.Lsn >= end);
            var position = engine.Position!;
            Assert.True(position.Fingerprint!.End >= position.Lsn);
            Assert.Equal(position.Fingerprint, await ReadAsync(stream, position.Fingerprint.End));
        }

        var first = WalAddress.NextRecordStart(WalAddress.SegmentStart(await stream.FlushAsync()));
        Assert.Equal(await ReadAsync(stream, first + 1), await ReadAsync(stream, first));
    }

    private static async Task<WalFingerprint> ReadAsync(TestStream stream, Lsn lsn)
    {
        using var reply = await stream.Reader.OrderAsync(ReaderVerbs.Fingerprint, stream.Definition.Slot, lsn.ToString());
        return new WalFingerprint(Lsn.Parse(reply.Answer.Lsn), reply.Answer.Digest!);
    }

    private static async Task<StreamState> ReplaceAsync(TestStream stream, Func<WalFingerprint?, WalFingerprint?> replace)
    {
        await using var sink = stream.Kafka.Sink(stream.Definition);
        using var destination = await Destination.OpenAsync(sink, stream.Definition, (_, _, _) => { }, default);
        var position = destination.Position with { Fingerprint = replace(destination.Position.Fingerprint) };
        await destination.CommitAsync(null, state => state with { Position = position }, default);
        return destination.State;
    }
}
