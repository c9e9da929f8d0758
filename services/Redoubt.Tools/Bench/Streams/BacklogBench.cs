using Npgsql;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>Measures the rows a second of a stream's first snapshot, and of a backlog of WAL against <c>pg_recvlogical</c>.</summary>
internal sealed class BacklogBench(BenchRun run) : Measurement(run)
{
    private const int LargeTransaction = 1000;

    /// <summary>The backlog of single-row transactions has the number of rows divided by this.</summary>
    private const int SmallShare = 5;

    private long _nextId = 1;

    public async Task RunAsync(int rows)
    {
        // Each row is about 400 bytes of WAL and pages on a copy, and 600 in the folder.
        RequireFree(rows * 3L * ((Options.Copies * 400) + 600) >> 20, "--rows or --copies");
        await using var cluster = await StartRedoubtAsync();
        await using var stream = new BenchStream(cluster);
        await ExecuteAsync(cluster, $"{StreamBench.Table} WITH (autovacuum_enabled = off)");
        await RecvLogical.PublishAsync(cluster, Cancellation);
        await SnapshotAsync(cluster, stream, rows);
        await BacklogAsync(cluster, stream, rows, LargeTransaction);
        await BacklogAsync(cluster, stream, rows / SmallShare, 1);
    }

    private async Task SnapshotAsync(BenchCluster cluster, BenchStream stream, int rows)
    {
        Say($"throughput: a snapshot of {rows} rows");
        await WriteAsync(cluster, rows, LargeTransaction);
        var own = await OutputCurve.RecordAsync(
            stream.CommittedBytes,
            async () =>
            {
                await stream.CreateAsync(Cancellation);
                await stream.CatchUpAsync(Cancellation);
            },
            Cancellation);
        stream.RequireEvents(0, rows);

        long copied = 0;
        var peer = await OutputCurve.RecordAsync(() => Volatile.Read(ref copied), () => Task.Run(CopyAsync, Cancellation), Cancellation);
        Add("snapshot", rows, own, peer, "COPY TO STDOUT on the primary, discarded");

        async Task CopyAsync()
        {
            await using var connection = new NpgsqlConnection(cluster.ConnectionString);
            await connection.OpenAsync(Cancellation);
            using var text = await connection.BeginTextExportAsync("COPY orders TO STDOUT", Cancellation);
            byte[] buffer = new byte[1 << 16];
            while (await ((StreamReader)text).BaseStream.ReadAsync(buffer, Cancellation) is > 0 and var read)
            {
                _ = Interlocked.Add(ref copied, read);
            }
        }
    }

    private async Task BacklogAsync(BenchCluster cluster, BenchStream stream, int rows, int perTransaction)
    {
        string name = perTransaction == 1 ? "backlog, 1 row per transaction" : $"backlog, {perTransaction} rows per transaction";
        string slot = $"baseline_{perTransaction}";
        Say($"throughput: {name}, {rows} rows");
        await stream.DrillAsync("stop");
        await RecvLogical.CreateSlotAsync(cluster, slot, Cancellation);
        await WriteAsync(cluster, rows, perTransaction);
        long bytes = await RecvLogical.OutputBytesAsync(cluster, slot, rows, Cancellation);

        OutputCurve peer;
        using (var baseline = new RecvLogical(cluster, slot))
        {
            peer = await OutputCurve.RecordAsync(
                baseline.WrittenBytes,
                () => StreamBench.UntilAsync(() => Task.FromResult(baseline.WrittenBytes() >= bytes), RecvLogical.Program, Cancellation),
                Cancellation);
        }

        long before = stream.CommittedBytes();
        var own = await OutputCurve.RecordAsync(
            () => stream.CommittedBytes() - before,
            async () =>
            {
                await stream.DrillAsync("start");
                await stream.CatchUpAsync(Cancellation);
            },
            Cancellation);
        stream.RequireEvents(before, rows);
        Add(name, rows, own, peer, RecvLogical.Name);
        Report.Add($"{name}: start to first output", "ms", own.Points[0].Seconds * 1000, peer.Points[0].Seconds * 1000, RecvLogical.Name);
        Report.Add($"{name}: output per row", "bytes", (double)own.Points[^1].Amount / rows, (double)bytes / rows, RecvLogical.Name);
    }

    private void Add(string name, int rows, OutputCurve own, OutputCurve peer, string peerName)
    {
        Report.Add(name, "rows/s", own.Rate(rows), peer.Rate(rows), peerName);
        if (!own.ExcludesStartUp || !peer.ExcludesStartUp)
        {
            Report.Notes.Add($"The output of \"{name}\" came in one piece, so its rate includes the start-up; raise --rows.");
        }
    }

    /// <summary>Writes rows, and waits until storage has nothing left to do for them.</summary>
    private async Task WriteAsync(BenchCluster cluster, int rows, int perTransaction)
    {
        long last = _nextId + rows - 1;
        await ExecuteAsync(
            cluster,
            $"""
            DO $$ BEGIN
                SET synchronous_commit = off;
                FOR i IN {_nextId}..{last} BY {perTransaction} LOOP
                    {StreamBench.Insert("i::bigint", $"least(i + {perTransaction - 1}, {last})")};
                    COMMIT;
                END LOOP;
            END $$
            """);
        _nextId = last + 1;
        await cluster.SettleAsync(Cancellation);
    }
}
