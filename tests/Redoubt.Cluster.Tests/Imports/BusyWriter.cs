using Npgsql;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Repeats a transaction until it is disposed of. An error of that transaction fails the test.</summary>
internal sealed class BusyWriter : IAsyncDisposable
{
    private readonly Task _writing;
    private volatile bool _stop;
    private long _commits;

    private BusyWriter(NpgsqlConnection session, string sql) => _writing = Task.Run(async () =>
    {
        await using (session)
        {
            await using var command = new NpgsqlCommand(sql, session);
            while (!_stop)
            {
                await command.ExecuteNonQueryAsync();
                Interlocked.Increment(ref _commits);

                // A subscriber on a busy machine must be able to keep up.
                await Task.Delay(2);
            }
        }
    });

    public long Commits => Interlocked.Read(ref _commits);

    /// <summary>Returns after the first commit.</summary>
    public static async Task<BusyWriter> StartAsync(SourceServer server, string sql, string database = "postgres")
    {
        var writer = new BusyWriter(await server.OpenAsync(database, SourceServer.Admin), sql);
        await Wait.UntilAsync("the first write", () => writer.Commits > 0 || writer._writing.IsCompleted);
        return writer;
    }

    public async ValueTask DisposeAsync()
    {
        _stop = true;
        await _writing;
    }
}
