using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>
/// The agent of a change stream's reader (docs/decisions/0147). It takes the stream's orders on a Unix socket, runs PostgreSQL only for
/// them, and keeps no state. A failed order gets an error as its answer, and affects no other order.
/// </summary>
internal sealed class ReaderAgent(
    ComputeOptions options, OsAccount account, IReadOnlyList<StorageProcess> storage, AgentMetrics metrics, AgentStatus status,
    ILogger logger, ILogger serverLog) : IAgent
{
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);
    private readonly SlotReport _report = new(options, storage, status);
    private readonly WalFingerprints _fingerprints = new(options, storage, status, logger);
    private string _lastProblem = "";

    public async Task<int> RunAsync(CancellationToken stop)
    {
        ProcessTree.BeginKillIn(options.PgData);
        using var folder = new SocketFolder(options, account);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        using var pins = new StreamPins(storage, options.Volume);
        using var server = new ReaderServer(options, account, storage, folder, pins, metrics, status, logger, serverLog);
        try
        {
            folder.Listen(listener);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
        {
            string problem = $"cannot listen on {UserText.Quote(options.ReaderSocket!)}: {e.Message}";
            status.Set(ProcessStates.Failed, problem);
            logger.Failed(problem);
            return 1;
        }

        server.FreeDisk();
        status.Set(ProcessStates.Ready);
        logger.ReaderListens(options.ReaderSocket!);
        var orders = new List<Task>();
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var socket = await listener.AcceptAsync(stop).ConfigureAwait(false);
                orders.RemoveAll(o => o.IsCompleted);
                orders.Add(Task.Run(() => ServeAsync(socket, server, pins, stop), CancellationToken.None));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                await Task.Delay(AcceptPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await Task.WhenAll(orders).ConfigureAwait(false);
        return 0;
    }

    /// <summary>Each server reads the files when it starts, and the parameters that matter to it are fixed.</summary>
    public Task<bool> ReloadAsync(CancellationToken cancellationToken) => Task.FromResult(true);

    private static Lsn LsnOf(ReaderOrder order) => Lsn.TryParse(order.Lsn ?? "", out var lsn)
        ? lsn
        : throw new OrderFailedException($"the order to {order.Verb} needs an LSN such as 0/1A2B3C4");

    private static bool IsExpected(Exception e) =>
        e is GoneException or OrderFailedException or NoSuchMomentException or IOException or UnauthorizedAccessException or SocketException
            or ConfigurationException or Postgres.PostgresException or NpgsqlException or LockedOutException or PageUnavailableException;

    private async Task ServeAsync(Socket socket, ReaderServer server, StreamPins pins, CancellationToken stop)
    {
        using var connection = new OrderConnection(socket);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var closed = Task.CompletedTask;
        string verb = "read";
        try
        {
            if (await connection.ReadAsync(stop).ConfigureAwait(false) is { } order)
            {
                verb = order.Verb;
                closed = EndWhenClosedAsync();
                await ObeyAsync(order, connection, server, pins, end.Token).ConfigureAwait(false);
                _lastProblem = "";
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The change stream has disconnected, or this process is stopping.
        }
        catch (Exception e)
        {
            if (!IsExpected(e))
            {
                logger.Unexpected(e);
            }
            else if (Interlocked.Exchange(ref _lastProblem, e.Message) != e.Message)
            {
                logger.OrderFailed(verb, e.Message);
            }

            if (!connection.IsAnswered)
            {
                var answer = new ReaderAnswer { Error = e.Message, IsGone = e is GoneException, Volume = options.Volume };
                await connection.AnswerAsync(answer).ConfigureAwait(false);
            }
        }

        await end.CancelAsync().ConfigureAwait(false);
        await closed.ConfigureAwait(false);

        async Task EndWhenClosedAsync()
        {
            await connection.WhenClosedAsync(end.Token).ConfigureAwait(false);
            await end.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task ObeyAsync(ReaderOrder order, OrderConnection connection, ReaderServer server, StreamPins pins, CancellationToken end)
    {
        if (!KeptFile.IsSlotName(order.Slot))
        {
            throw new OrderFailedException($"{UserText.Quote(order.Slot)} is not the name of a replication slot");
        }

        switch (order.Verb)
        {
            case ReaderVerbs.Decode or ReaderVerbs.Snapshot:
                Lsn? at = order.Verb == ReaderVerbs.Snapshot ? LsnOf(order) : null;
                string reason = await server.RunAsync(order.Slot, at, connection.AnswerAsync, end).ConfigureAwait(false);
                if (!connection.IsAnswered)
                {
                    throw new OrderFailedException(reason);
                }

                logger.ReaderServerEnded(order.Verb, reason);
                break;
            case ReaderVerbs.Pin:
                var pin = await pins.PinAsync(order.Slot, order.Lsn is null ? Lsn.Invalid : LsnOf(order), end).ConfigureAwait(false);
                logger.StreamPinned(pin, order.Slot);
                await connection.AnswerAsync(new ReaderAnswer { Volume = options.Volume, Lsn = pin.ToString() }).ConfigureAwait(false);
                break;
            case ReaderVerbs.Unpin:
                await pins.UnpinAsync(order.Slot, end).ConfigureAwait(false);
                await connection.AnswerAsync(new ReaderAnswer { Volume = options.Volume }).ConfigureAwait(false);
                break;
            case ReaderVerbs.Inspect:
                await connection.AnswerAsync(await _report.MakeAsync(order.Slot, end).ConfigureAwait(false)).ConfigureAwait(false);
                break;
            case ReaderVerbs.Fingerprint:
                await connection.AnswerAsync(await _fingerprints.ReadAsync(LsnOf(order), end).ConfigureAwait(false)).ConfigureAwait(false);
                break;
            case ReaderVerbs.Followed:
                var followed = await _fingerprints.FollowedAsync(LsnOf(order), end).ConfigureAwait(false);
                await connection.AnswerAsync(followed).ConfigureAwait(false);
                break;
            default:
                throw new OrderFailedException($"{UserText.Quote(order.Verb)} is no order that this reader knows");
        }
    }
}
