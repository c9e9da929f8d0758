using System.Diagnostics;
using Npgsql;
using Redoubt.Local;

namespace Redoubt.Tools.Bench.Recovery;

/// <summary>Clients that change a row a transaction until their connection breaks, and knock again every few milliseconds until they have committed once more.</summary>
internal sealed class ReturningClients : IAsyncDisposable
{
    private const int KnockMs = 5;
    private readonly CancellationTokenSource _stop;
    private readonly Task<Absence>[] _clients;
    private volatile string _address;

    /// <param name="address">Npgsql's, to the primary.</param>
    /// <param name="count">How many.</param>
    /// <param name="rows">Of the table <c>load</c>.</param>
    /// <param name="cancellation">Ends them.</param>
    public ReturningClients(string address, int count, int rows, CancellationToken cancellation)
    {
        _address = address;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _clients = [.. Enumerable.Range(0, count).Select(client => Task.Run(() => WorkAsync(new Random(client), rows), CancellationToken.None))];
    }

    /// <summary>What a client missed.</summary>
    /// <param name="Left">Timestamp of its last commit on the connection that broke.</param>
    /// <param name="Back">Timestamp of its first one after that.</param>
    internal readonly record struct Absence(long Left, long Back);

    /// <summary>True while no connection has broken.</summary>
    public bool AllWork => !Array.Exists(_clients, client => client.IsCompleted);

    /// <summary>From now on the primary is there.</summary>
    public void MoveTo(string address) => _address = address;

    /// <summary>Waits until each has committed after its connection had broken.</summary>
    /// <exception cref="CliException">One did not within the deadline.</exception>
    public async Task<Absence[]> BackAsync(TimeSpan deadline)
    {
        try
        {
            return await Task.WhenAll(_clients).WaitAsync(deadline);
        }
        catch (TimeoutException)
        {
            throw new CliException($"A client could not commit within {deadline.TotalSeconds:0} s after the primary stopped.");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await ((Task)Task.WhenAll(_clients)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task<Absence> WorkAsync(Random random, int rows)
    {
        long committed = 0;
        for (bool isBack = false; ; isBack = true)
        {
            try
            {
                await using var connection = new NpgsqlConnection(_address);
                await connection.OpenAsync(_stop.Token);
                while (true)
                {
                    await using var command = new NpgsqlCommand($"UPDATE load SET v = v + 1 WHERE id = {random.Next(rows) + 1}", connection);
                    await command.ExecuteNonQueryAsync(_stop.Token);
                    long now = Stopwatch.GetTimestamp();
                    if (isBack)
                    {
                        return new Absence(committed, now);
                    }

                    committed = now;
                }
            }
            catch (NpgsqlException) when (committed != 0)
            {
                await Task.Delay(KnockMs, _stop.Token);
            }
        }
    }
}
