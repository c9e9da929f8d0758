using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Replicas;

/// <summary>Measures replication lag: it commits on the primary, and polls a replica until the replica has replayed that commit.</summary>
internal static class LagProbe
{
    private const string Stage = "SELECT (pg_last_wal_receive_lsn() >= $1::pg_lsn)::int + (pg_last_wal_replay_lsn() >= $1::pg_lsn)::int";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Takes samples until the load ends, and at least one.</summary>
    public static async Task<List<LagSample>> RunAsync(string primary, string replica, Task load, CancellationToken cancellation)
    {
        await using var writing = await BenchSql.ConnectAsync(primary, cancellation);
        await using var reading = await BenchSql.ConnectAsync(replica, cancellation);
        var position = new NpgsqlParameter<string> { TypedValue = "0/0" };
        await using var write = new NpgsqlCommand("SELECT pg_logical_emit_message(true, 'bench', 'x')", writing);
        await using var end = new NpgsqlCommand("SELECT pg_current_wal_flush_lsn()::text", writing);
        await using var read = new NpgsqlCommand(Stage, reading) { Parameters = { position } };

        // A session's first statement reads the catalogs. Running it now keeps that time out of the samples.
        await end.ExecuteScalarAsync(cancellation);
        await read.ExecuteScalarAsync(cancellation);
        var samples = new List<LagSample>();
        long? first = null;
        do
        {
            await write.ExecuteNonQueryAsync(cancellation);
            long acknowledged = Stopwatch.GetTimestamp();
            first ??= acknowledged;
            position.TypedValue = (string)(await end.ExecuteScalarAsync(cancellation))!;
            double? received = null;
            double elapsed = 0;
            for (int stage = 0; stage < 2;)
            {
                // The result is null until a standby has begun to stream.
                stage = await read.ExecuteScalarAsync(cancellation) as int? ?? 0;
                elapsed = Stopwatch.GetElapsedTime(acknowledged).TotalMilliseconds;
                received ??= stage > 0 ? elapsed : null;
            }

            samples.Add(new LagSample(Stopwatch.GetElapsedTime(first.Value, acknowledged).TotalSeconds, received!.Value, elapsed));
            await Task.Delay(Pause, cancellation);
        }
        while (!load.IsCompleted);
        return samples;
    }
}
