using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Runs a reader's PostgreSQL for one order at a time. A new order stops the server of the previous one.</summary>
internal sealed class ReaderServer : IDisposable
{
    /// <summary>A start can fail because the primary's parameters were raised. The next start then uses the new values.</summary>
    private const int MostStarts = 3;
    private static readonly TimeSpan KeepDiscarded = TimeSpan.FromMinutes(10);

    private readonly ComputeOptions _options;
    private readonly OsAccount _account;
    private readonly StreamPins _pins;
    private readonly AgentStatus _status;
    private readonly ILogger _logger;
    private readonly ServerSettings _settings;
    private readonly Func<Moment?, ReaderPurpose, ReplicaLife> _createReplica;
    private readonly SocketFolder _sockets;
    private readonly SemaphoreSlim _exclusive = new(1);
    private TaskCompletionSource? _replaced;

    public ReaderServer(
        ComputeOptions options, OsAccount account, IReadOnlyList<StorageProcess> storage, SocketFolder sockets, StreamPins pins,
        AgentMetrics metrics, AgentStatus status, ILogger logger, ILogger serverLog)
    {
        // No client reaches this server by TCP. It does not warm its cache, because its reads say nothing about the pages that clients use.
        _options = options with { ListenAddresses = "", HbaFile = null, ServerTlsDir = null, WarmsCache = false };
        (_account, _sockets, _pins, _status, _logger) = (account, sockets, pins, status, logger);
        _settings = new ServerSettings(_options, account, status, logger);
        var minimums = new StandbyMinimums(options.PgVersion);
        _createReplica = (asOf, purpose) =>
            new(_options with { AsOf = asOf }, account, storage, metrics, status, _settings, minimums, isAgain: false, logger, serverLog)
            {
                Purpose = purpose,
            };
    }

    /// <summary>Stops the running server, starts another, and returns when that one has ended.</summary>
    /// <param name="pin">The LSN at which the server shows a snapshot; null for a server that decodes.</param>
    /// <param name="answer">Called once, when the server takes connections.</param>
    /// <returns>Why the server has ended.</returns>
    /// <exception cref="GoneException">The slot, its WAL or the pin does not exist.</exception>
    public async Task<string> RunAsync(string slot, Lsn? pin, Func<ReaderAnswer, Task> answer, CancellationToken cancellationToken)
    {
        var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _replaced, replaced)?.TrySetResult();
        using var turn = await _exclusive.EnterAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            for (int starts = 1; ; starts++)
            {
                await using ReaderPurpose purpose = pin is { } at
                    ? new SnapshotPurpose(slot, at, _pins, _sockets.OfPostgres, _settings, _logger)
                    : new DecoderPurpose(slot, _options, _account, _status, _sockets.OfPostgres, _settings, _logger);
                string reason = await RunOnceAsync(purpose, pin, answer, replaced.Task, cancellationToken).ConfigureAwait(false);
                if (purpose.Served.IsCompleted || replaced.Task.IsCompleted || starts == MostStarts)
                {
                    return reason;
                }
            }
        }
        finally
        {
            FreeDisk();
            _status.Set(ProcessStates.Ready);
        }
    }

    /// <summary>Deletes what an earlier server has left. No server may be running.</summary>
    public void FreeDisk()
    {
        try
        {
            var directory = new DataDirectory(_options.PgData, _options.PgVersion, _account);
            directory.Discard(_options.PgData);
            directory.DeleteDiscarded(KeepDiscarded);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start tries again, and reports the error if it fails too.
        }
    }

    public void Dispose() => _exclusive.Dispose();

    private async Task<string> RunOnceAsync(
        ReaderPurpose purpose, Lsn? pin, Func<ReaderAnswer, Task> answer, Task replaced, CancellationToken cancellationToken)
    {
        _sockets.RenewForPostgres();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var life = _createReplica(pin is null ? null : new Moment(pin, default), purpose);
        var running = Task.Run(() => life.RunAsync(end.Token), CancellationToken.None);
        var answering = AnswerAsync(purpose, answer, end.Token);
        try
        {
            if (await Task.WhenAny(running, replaced, answering).ConfigureAwait(false) == answering)
            {
                await answering.ConfigureAwait(false);
                await Task.WhenAny(running, replaced).ConfigureAwait(false);
            }

            return running.IsCompleted ? await running.ConfigureAwait(false) : "a later order has replaced it";
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running, answering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task AnswerAsync(ReaderPurpose purpose, Func<ReaderAnswer, Task> answer, CancellationToken cancellationToken)
    {
        // A trial login finds the superuser's current name, which the answer must have.
        var login = await purpose.Served.WaitAsync(cancellationToken).ConfigureAwait(false);
        await (await login.OpenAsync(cancellationToken).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        await answer(new ReaderAnswer
        {
            Volume = _options.Volume,
            Lsn = purpose.Lsn.ToString(),
            SocketFolder = _sockets.OfPostgres,
            Port = _options.Port,
            User = login.Role,
        }).ConfigureAwait(false);
    }
}
