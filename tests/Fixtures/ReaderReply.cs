using Npgsql;
using Redoubt.Control.Streams;

namespace Redoubt.Shared;

/// <summary>A reader's answer, with the connection that keeps its PostgreSQL alive.</summary>
internal sealed class ReaderReply(ReaderAnswer answer, StreamReader connection) : IDisposable
{
    public ReaderAnswer Answer => answer;

    public string ConnectionString => new NpgsqlConnectionStringBuilder
    {
        Host = answer.SocketFolder, Port = answer.Port, Username = answer.User, Database = "postgres", Pooling = false, CommandTimeout = 0,
        Timeout = 120, ["Server Compatibility Mode"] = "NoTypeLoading",
    }.ConnectionString;

    public async Task<T> QueryAsync<T>(string sql)
    {
        await using var session = new NpgsqlConnection(ConnectionString);
        await session.OpenAsync();
        await using var command = new NpgsqlCommand(sql, session);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Waits until its PostgreSQL has replayed the WAL up to there.</summary>
    public Task ReplayedAsync(string lsn) =>
        TestCluster.UntilAsync(() => QueryAsync<bool>($"SELECT pg_last_wal_replay_lsn() >= '{lsn}'"), $"the reader to replay {lsn}");

    /// <summary>Waits until the reader closes the connection.</summary>
    public async Task EndedAsync() => Assert.Null(await Wait.ForAsync("the reader to close the connection", connection.ReadLineAsync()));

    public void Dispose() => connection.Dispose();
}
