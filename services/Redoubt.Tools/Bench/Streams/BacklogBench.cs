using Npgsql;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>Rows a second of the first snapshot, and of the stream and <c>pg_recvlogical</c> when each works off the same WAL.</summary>
internal sealed class BacklogBench(BenchReport report, BenchOptions options, BenchCluster cluster, BenchStream stream)
{
    private const int LargeTransaction = 1000;

    /// <summary>The backlog of single-row transactions has this many times fewer rows.</summary>
    private const int SmallShare = 5;

    private long _nextId = 1;

    public static async Task RunAsync(BenchReport report, BenchOptions options, int rows, CancellationToken cancellation)
    {
        // Each row is about 400 bytes of WAL and pages on a copy, and 600 in the folder.
        StreamBench.RequireSpace(rows * 3L * ((options.Copies * 400) + 600) >> 20, "--rows");
        await using var cluster = await BenchCluster.StartAsync(StreamBench.WithWalLevel(options), cancellation);
        await using var stream = new BenchStream(cluster);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, $"{StreamBench.Table} WITH (autovacuum_enabled = off)", cancellation);
        await RecvLogical.PublishAsync(cluster, cancellation);
        var bench = new BacklogBench(report, options, cluster, stream);
        await bench.SnapshotAsync(rows, cancellation);
        await bench.BacklogAsync(rows, LargeTransaction, cancellation);
        await bench.BacklogAsync(rows / SmallShare, 1, cancellation);
    }

    private async Task SnapshotAsync(int rows, CancellationToken cancellation)
    {
        options.Say($"throughput: a snapshot of {rows} rows");
        await WriteAsync(rows, LargeTransaction, cancellation);
        var own = await OutputCurve.RecordAsync(
            stream.CommittedBytes,
            async () =>
            {
                await stream.CreateAsync(cancellation);
                await stream.CatchUpAsync(cancellation);
            },
            cancellation);
        stream.RequireEvents(0, rows);

        long copied = 0;
        var peer = await OutputCurve.RecordAsync(() => Volatile.Read(ref copied), () => Task.Run(CopyAsync, cancellation), cancellation);
        Add("snapshot", rows, own, peer, "COPY TO STDOUT on the primary, discarded");

        async Task CopyAsync()
        {
            await using var connection = new NpgsqlConnection(cluster.ConnectionString);
            await connection.OpenAsync(cancellation);
            using var text = await connection.BeginTextExportAsync("COPY orders TO STDOUT", cancellation);
            byte[] buffer = new byte[1 << 16];
            while (await ((StreamReader)text).BaseStream.ReadAsync(buffer, cancellation) is > 0 and var read)
            {
                _ = Interlocked.Add(ref copied, read);
            }
        }
    }

    private async Task BacklogAsync(int rows, int perTransaction, CancellationToken cancellation)
    {
        string name = perTransaction == 1 ? "backlog, 1 row per transaction" : $"backlog, {perTransaction} rows per transaction";
        string slot = $"baseline_{perTransaction}";
        options.Say($"throughput: {name}, {rows} rows");
        await stream.DrillAsync("stop");
        await RecvLogical.CreateSlotAsync(cluster, slot, cancellation);
        await WriteAsync(rows, perTransaction, cancellation);
        long bytes = await RecvLogical.OutputBytesAsync(cluster, slot, rows, cancellation);

        OutputCurve peer;
        using (var baseline = new RecvLogical(cluster, slot))
        {
            peer = await OutputCurve.RecordAsync(
                baseline.WrittenBytes,
                () => StreamBench.UntilAsync(() => Task.FromResult(baseline.WrittenBytes() >= bytes), RecvLogical.Program, cancellation),
                cancellation);
        }

        long before = stream.CommittedBytes();
        var own = await OutputCurve.RecordAsync(
            () => stream.CommittedBytes() - before,
            async () =>
            {
                await stream.DrillAsync("start");
                await stream.CatchUpAsync(cancellation);
            },
            cancellation);
        stream.RequireEvents(before, rows);
        Add(name, rows, own, peer, RecvLogical.Name);
        report.Add($"{name}: start to first output", "ms", own.Points[0].Seconds * 1000, peer.Points[0].Seconds * 1000, RecvLogical.Name);
        report.Add($"{name}: output per row", "bytes", (double)own.Points[^1].Amount / rows, (double)bytes / rows, RecvLogical.Name);
    }

    private void Add(string name, int rows, OutputCurve own, OutputCurve peer, string peerName)
    {
        report.Add(name, "rows/s", own.Rate(rows), peer.Rate(rows), peerName);
        if (!own.ExcludesStartUp || !peer.ExcludesStartUp)
        {
            report.Notes.Add($"The output of \"{name}\" came in one piece, so its rate includes the start-up; raise --rows.");
        }
    }

    /// <summary>Writes rows, and waits until storage has nothing left to do for them.</summary>
    private async Task WriteAsync(int rows, int perTransaction, CancellationToken cancellation)
    {
        long last = _nextId + rows - 1;
        await BenchSql.ExecuteAsync(
            cluster.ConnectionString,
            $"""
            DO $$ BEGIN
                SET synchronous_commit = off;
                FOR i IN {_nextId}..{last} BY {perTransaction} LOOP
                    {StreamBench.Insert("i::bigint", $"least(i + {perTransaction - 1}, {last})")};
                    COMMIT;
                END LOOP;
            END $$
            """,
            cancellation);
        _nextId = last + 1;
        await cluster.SettleAsync(cancellation);
    }
}
