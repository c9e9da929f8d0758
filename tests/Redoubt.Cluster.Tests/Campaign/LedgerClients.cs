using Npgsql;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The clients that run throughout an episode: the writers and a reader through the gateway, and a reader of replicas.</summary>
internal sealed class LedgerClients : IAsyncDisposable
{
    private static readonly TimeSpan WritePause = TimeSpan.FromMilliseconds(40), ReadPause = TimeSpan.FromMilliseconds(200);
    private readonly CancellationTokenSource _stop = new();
    private readonly Ledger _ledger;
    private readonly LedgerWriter[] _writers;
    private readonly List<Task> _running;

    /// <summary>The answers that each of <see cref="_running"/> has had.</summary>
    private readonly long[] _answers = new long[LedgerDatabase.Clients + 2];
    private volatile Task _pause = Task.CompletedTask;

    public LedgerClients(Ledger ledger, LedgerDatabase gateway, LedgerDatabase replicas)
    {
        _ledger = ledger;
        _writers = [.. Enumerable.Range(0, LedgerDatabase.Clients).Select(client => new LedgerWriter(gateway, ledger, client))];
        _running =
        [
            .. Enumerable.Range(0, _writers.Length).Select(client => Task.Run(() => WriteAsync(client))),
            Task.Run(() => ReadAsync(_writers.Length, gateway, isCurrent: true)),
            Task.Run(() => ReadAsync(_writers.Length + 1, replicas, isCurrent: false)),
        ];
    }

    /// <summary>Throws the first wrong answer that a client has had.</summary>
    public void ThrowIfWrong() => _running.Find(client => client.IsFaulted)?.GetAwaiter().GetResult();

    /// <summary>Waits until every client has had new answers.</summary>
    public Task ProgressAsync()
    {
        long[] before = [.. _answers];
        return Wait.UntilAsync(
            "all clients to get answers",
            () =>
            {
                ThrowIfWrong();
                return _answers.Zip(before).All(pair => pair.First > pair.Second + 2);
            },
            describe: () => Task.FromResult(
                $"{string.Join('/', before)}, then {string.Join('/', _answers)}: {string.Join("; ", _writers.Select(w => w.Outage))}"));
    }

    /// <summary>The clients send nothing new during some work, and keep their sessions.</summary>
    public async Task IdleDuringAsync(Func<Task> work)
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _pause = over.Task;
        try
        {
            await work();
        }
        finally
        {
            over.SetResult();
        }
    }

    /// <summary>Ends them when no commit is in doubt.</summary>
    public async Task FinishAsync()
    {
        await _stop.CancelAsync();
        await Wait.ForAsync("the clients to end", Task.WhenAll(_running));
        await Task.WhenAll(_writers.Select(writer => writer.SettleAsync()));
    }

    /// <summary>A client that is still waiting for an answer ends with the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var writer in _writers.Where((_, client) => _running[client].IsCompleted))
        {
            await writer.DisposeAsync();
        }
    }

    private async Task<bool> GoesOnAsync(TimeSpan pause)
    {
        await Task.Delay(pause, CancellationToken.None);
        await _pause;
        return !_stop.IsCancellationRequested;
    }

    private async Task WriteAsync(int client)
    {
        for (bool isUp = true; await GoesOnAsync(isUp ? WritePause : ReadPause); _answers[client] += isUp ? 1 : 0)
        {
            isUp = await _writers[client].TryCommitAsync();
        }
    }

    /// <summary>The primary shows all that was acknowledged. A replica may lag, but never goes back within a session.</summary>
    private async Task ReadAsync(int index, LedgerDatabase database, bool isCurrent)
    {
        while (await GoesOnAsync(ReadPause))
        {
            try
            {
                await using var session = await database.OpenAsync();
                for (long[] last = new long[_writers.Length]; await GoesOnAsync(ReadPause); _answers[index]++)
                {
                    long[] least = isCurrent ? [.. _ledger.Acknowledged.Zip(last, Math.Max)] : last;
                    var seen = await database.ObserveAsync(session);
                    _ledger.Judge(seen, least, _ledger.Attempted);
                    last = seen.Counts;
                }
            }
            catch (NpgsqlException e) when (LedgerDatabase.IsOutage(e))
            {
                // The next session tries again.
            }
        }
    }
}
