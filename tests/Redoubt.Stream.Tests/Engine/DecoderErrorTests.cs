using System.Globalization;
using Npgsql;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>An ERROR of the decoder leaves its connection open, so only the message itself can end the run.</summary>
[Full]
[Collection(nameof(EngineCluster))]
public sealed class DecoderErrorTests(EngineCluster cluster)
{
    [Fact]
    public async Task A_stream_starts_over_when_its_decoder_fails_after_a_backlog_and_a_pause()
    {
        await using var stream = await cluster.StreamAsync("postgres", "interrupted");
        await stream.ExecuteAsync(TestStream.Table("interrupted", 1));
        var mayCommit = Task.CompletedTask;
        await using var engine = stream.Start(_ => Volatile.Read(ref mayCommit));
        await stream.CatchUpAsync(engine, "interrupted");
        await using var decoder = await ConnectToDecoderAsync(stream);

        // The messages pile up in the socket, so that the last one is read from far inside a buffer.
        var hold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref mayCommit, hold.Task);
        await stream.ExecuteAsync("INSERT INTO interrupted SELECT generate_series(2, 50)");
        string isSent = $"SELECT bool_and(sent_lsn >= '{await stream.FlushAsync()}') FROM pg_stat_replication";
        await Wait.UntilAsync("the decoder to send the rows", () => IsTrueAsync(decoder, isSent));
        hold.SetResult();
        await stream.CatchUpAsync(engine, "interrupted");

        // Only a keepalive takes the stream past this.
        await stream.CatchUpAsync(engine, "interrupted");
        Assert.True(await IsTrueAsync(decoder, "SELECT bool_and(pg_cancel_backend(pid)) FROM pg_stat_replication"));

        await engine.UntilAsync("the error", _ => engine.Lines.Contains("due to user request", StringComparison.Ordinal));
        await stream.ExecuteAsync("UPDATE interrupted SET v = v + 1");
        await stream.VerifyAsync(engine, "interrupted");
    }

    private static async Task<bool> IsTrueAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync() is true;
    }

    private static async Task<NpgsqlConnection> ConnectToDecoderAsync(TestStream stream)
    {
        string[] lines = await File.ReadAllLinesAsync(Path.Combine(stream.Reader.DataDir, "pgdata", "postmaster.pid"));
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder
        {
            Port = int.Parse(lines[3], CultureInfo.InvariantCulture),
            Host = lines[4],
            Username = "postgres",
            Pooling = false,
        }.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }
}
