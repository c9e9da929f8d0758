using System.Net;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Sessions.Reads;
using Redoubt.Gateway.Sessions.State;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>
/// A client that has logged in, and its backend if it has one. Bytes normally pass straight through. The client's bytes are held in a queue
/// while the session has no backend, the gateway itself uses the backend (Session.Moves.cs), a drain is on, or a replica might take the
/// request. <see cref="Advance"/> then decides what happens next. Everything runs on the <see cref="EventLoop"/>.
/// </summary>
internal sealed partial class Session : ISocketOwner, IDisposable
{
    private const int MaxHeldBytes = 64 << 10;

    // pgshim's limit for the state, and some to spare.
    private const int MaxCollectedBytes = 9 << 20;

    private static readonly TimeSpan ClientCloseTimeout = TimeSpan.FromSeconds(30);

    private readonly RouteSessions _group;
    private readonly MessageTracker _tracker;
    private readonly RelaySocket _client;
    private readonly ByteQueue _held = new();
    private readonly CommitSpans? _spans;

    // Collects backend messages that answer no request of the client, because each is examined as a whole before it is passed on.
    private readonly ByteQueue _collected = new();

    private RelaySocket? _server;
    private Backend? _backend;
    private CancelledRequests? _cancelled;
    private ReadRouter? _router;
    private int _processId;
    private bool _isTerminated;

    public Session(RouteSessions group, LoggedInClient client)
    {
        _group = group;
        Connector = client.Connector;
        Key = client.Key;
        _tracker = new MessageTracker(group.Host.Options.MaxMessageBytes);
        _clientPort = (client.Connection.Transport.Socket.RemoteEndPoint as IPEndPoint)?.Port ?? 0;
        _client = new RelaySocket(Loop, client.Connection, this);
        _spans = group.Host.Options.Commits.IsOn ? new CommitSpans(Connector.Startup.Database) : null;
        _permanentObstacle = Connector switch
        {
            { Startup.Replication: not ReplicationMode.None } => Obstacle.Replication,
            { CanReconnect: false } => Obstacle.RelayedLogin,
            _ => null,
        };
        LastActive = Loop.Now;
    }

    public CancelKey Key { get; }

    public BackendConnector Connector { get; }

    /// <summary>Null unless the session is pooled, which its login decides.</summary>
    public PoolMember? Member { get; private set; }

    public DateTimeOffset LoggedInAt { get; } = DateTimeOffset.UtcNow;

    public string? ApplicationName => _tracker.Parameters.Find("application_name\0"u8);

    /// <summary>When bytes of a request or of its answer last passed, on the loop's clock.</summary>
    public long LastActive { get; private set; }

    /// <summary>The process ID that <c>pg_stat_activity</c> shows for the present or the last backend.</summary>
    public int ProcessId => Member?.Backend?.ProcessId ?? _processId;

    /// <summary>Whether nothing is under way for the client, and no transaction is open.</summary>
    public bool IsIdle => _tracker.IsIdle && _held.IsEmpty && !IsReading;

    /// <summary>Whether it keeps the database awake.</summary>
    public bool IsBusy => !(IsIdle || LacksOnlySync) || Obstacle is not null;

    private bool LacksOnlySync => _tracker.LacksOnlySync && _held.IsEmpty;

    private EventLoop Loop => _group.Host.Loop;

    private SessionReads? Reads => _router?.Reads;

    private bool IsReading => Reads is { IsActive: true };

    // Whether the next request might go to a replica, so that it must be held and examined first.
    private bool MayRoute => IsReading || (Member is not null && _group.Reads.IsOn && _tracker.IsIdle);

    // Whether further requests wait once the open transaction has ended: during a drain, or when the session's turn in its pool is over.
    private bool HoldsRequests => _group.IsDraining || Member is { IsOverdue: true };

    private bool PassesStraightThrough =>
        _server is not null && !IsWorking && _held.IsEmpty && _collected.IsEmpty && !HoldsRequests && _cancelled is null && !MayRoute;

    // Advance has nothing to do in these states, and is called again when each ends.
    private bool IsOccupied => IsWorking || !_collected.IsEmpty || (_cancelled is not null && !_held.IsEmpty);

    // The client went while its statement was held, and may repeat it elsewhere: it must not run later.
    private bool HasGivenUp => _client.HasEnded && !_held.IsEmpty && !_held.Span.EndsWith(Frames.Terminate)
        && (_server is null || _attachment is not null || _group.IsDraining || _cancelled is not null);

    /// <summary>Begins to relay. The client has seen the backend's greeting.</summary>
    public void Start(Backend backend)
    {
        foreach (var message in backend.Greeting.Where(message => message.Type == 'S'))
        {
            _tracker.Parameters.Set(message.Body.ToArray());
        }

        if (backend.Report is null)
        {
            Connect(backend);
        }
        else
        {
            Member = _group.Pools.Join(this, backend, _permanentObstacle);
            _server = Member.Backend!.Socket;
            _backend = backend;
            _processId = Member.Image.ProcessId;
            _group.AddBackend(this);
            _server.Start();
        }

        _client.Start();
        Advance();
    }

    /// <summary>Cancels the client's statement. Those that are still held are answered here, and never reach a backend.</summary>
    /// <returns>Completes when PostgreSQL has taken the request.</returns>
    public Task CancelAsync()
    {
        if (!_tracker.IsIdle)
        {
            // The signal may arrive late, so no other session gets that backend.
            Member?.Backend?.IsCancelled = true;
            return _backend?.CancelAsync() ?? Task.CompletedTask;
        }

        if (Reads?.Cancel() != true && !_held.IsEmpty && _cancelled is null)
        {
            _cancelled = new CancelledRequests();
            Advance();
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Handles <c>pg_terminate_backend</c>, whose own signal misses a backend that has not read the handover yet. A request under way may
    /// still commit, so the session ends only with its backend or after the answer.
    /// </summary>
    public void Terminate()
    {
        _isTerminated = true;
        Advance();
    }

    public void OnData(RelaySocket source, ReadOnlySpan<byte> data)
    {
        if (source != _client)
        {
            FromServer(data);
            return;
        }

        NoteStatement(data);
        if (_spans is not null && _held.IsEmpty && _tracker.IsClientBetweenMessages && !_tracker.Ledger.MayBeRunning)
        {
            _spans.NoteRequest();
        }

        if (PassesStraightThrough)
        {
            ToServer(data, holding: false);
            SetPauses();
        }
        else
        {
            _held.Append(data);
            _group.LastActive = Loop.Now;
            Advance();
        }
    }

    public void OnEnd(RelaySocket source)
    {
        if (source != _client)
        {
            LoseBackend();
        }
        else
        {
            Advance();
        }
    }

    public void OnFlushed(RelaySocket source) => Advance();

    public void OnFault(Exception exception)
    {
        _group.Host.Logger.Unexpected(exception);
        Dispose();
    }

    /// <summary>Takes the session's next step. Call it after everything that may have changed its state.</summary>
    public void Advance()
    {
        if (_cancelled is not null && !IsEnded)
        {
            DiscardCancelled(_cancelled);
        }

        if (_server is not null && Member is not null && IsAtRest && !_client.HasEnded)
        {
            Member.Pool.Offer(Member);
        }

        if (IsEnded)
        {
            return;
        }

        bool isIdle = _tracker.IsIdle;
        if (!EndIfOver(isIdle) && !IsOccupied && !BeginDrain(isIdle) && !TakeRead())
        {
            UsePrimary(isIdle);
        }

        // As with a direct connection, the backend finishes what it has got, and then finds the end.
        if (_client.HasEnded && _held.IsEmpty && _server is { IsCongested: false } && !IsReading)
        {
            _server.EndSending();
        }

        SetPauses();
    }

    /// <summary>
    /// Ends the session with 57P01. A request under way may still commit, which no cancel request stops. Its client could take an error to
    /// mean that it did not run, so it gets only a warning, and loses its connection.
    /// </summary>
    public void Expel(string reason = "the gateway is shutting down")
    {
        string message = $"terminating connection because {reason}";
        End(_tracker.Ledger.MayBeRunning && _permanentObstacle != Obstacle.Replication
            ? ErrorResponse.Warning(SqlStates.AdminShutdown, $"{message}; the outcome of the current statement is unknown")
            : ErrorResponse.Fatal(SqlStates.AdminShutdown, message));
    }

    /// <summary>Ends the session with a last message. The message is left out if the client has received only a part of another.</summary>
    public void End(ReadOnlySpan<byte> lastMessage)
    {
        if (IsEnded)
        {
            return;
        }

        if (_tracker.IsServerBetweenMessages)
        {
            _client.Send(lastMessage);
        }

        if (!_tracker.IsIdle)
        {
            _ = _backend?.CancelAsync();
        }

        Dispose();
    }

    /// <summary>Ends the session without a message to the client.</summary>
    public void Dispose()
    {
        if (IsEnded)
        {
            return;
        }

        IsEnded = true;
        _attachment?.StopWaiting();
        _idleTimer?.Dispose();
        Reads?.Dispose();
        _ = Disconnect(politely: _tracker.IsIdle && _exchange is null);
        _held.Clear();
        Member?.Pool.Leave(Member);
        Member?.Image.Release();
        _group.Remove(this);
        _ = LingeringClose.CloseAsync(Loop, _client, ClientCloseTimeout);
    }

    public void NoteActive() => _group.LastActive = LastActive = Loop.Now;

    public void Report(byte[] parameter)
    {
        if (_tracker.Parameters.Set(parameter))
        {
            _client.Send(new MessageBuilder('S').Bytes(parameter).ToArray());
        }
    }

    /// <summary>Sends the primary a request that a replica has answered, behind pgshim's order.</summary>
    public void Repeat(byte[] order, byte[] request)
    {
        _server!.Send(order);
        ToServer(request, holding: false);
    }

    /// <summary>The primary has the transaction now. With an error it has failed there, and the held requests get that.</summary>
    public void FinishMove(byte[]? error)
    {
        _cancelled = error is null ? _cancelled : new CancelledRequests(error) { IsInTransaction = true };
        Advance();
    }

    private bool EndIfOver(bool isIdle)
    {
        bool hasLeft = HasGivenUp || (isIdle && (_held.IsEmpty ? _client.HasEnded : _held.Span[0] == 'X'));
        if (_client.IsBroken || (hasLeft && Reads is not { IsUnderWay: true }))
        {
            Dispose();
        }
        else if (_isTerminated && !_tracker.Ledger.MayBeRunning)
        {
            End(ErrorResponse.Fatal(SqlStates.AdminShutdown, "terminating connection due to administrator command"));
        }
        else if (isIdle && _group.Host.IsStopping && !IsReading && (_held.IsEmpty || _server is null))
        {
            Expel();
        }

        return IsEnded;
    }

    /// <returns>Whether a replica has the session's request or its transaction.</returns>
    private bool TakeRead()
    {
        if (!MayRoute || !_tracker.IsIdle || _cancelled is not null || (_router is null && _held.IsEmpty))
        {
            return false;
        }

        _router ??= new(this, _client, _tracker, _held, _group.Reads, Math.Min(MaxHeldBytes, _group.Host.Options.MaxMessageBytes));
        return _router.Take();
    }

    private void UsePrimary(bool isIdle)
    {
        if (_server is null)
        {
            AttachIfWanted();
        }
        else if (Reads?.Move is { } log)
        {
            _router!.ContinueMove(log);
        }
        else if (HoldsRequests && LacksOnlySync)
        {
            Work(SyncAsync);
        }
        else if (!_held.IsEmpty)
        {
            _server.Send(Reads?.OrderForPrimary);
            _held.Consume(ToServer(_held.Span, holding: HoldsRequests && !isIdle));
        }
        else if (isIdle && (!IsSaved || (Member is not null && _group.IsAboveShare)))
        {
            _group.Sweep();
        }
    }

    private void DiscardCancelled(CancelledRequests cancelled)
    {
        cancelled.IsInTransaction |= Reads?.NoteDiscarded() == true;
        if (Member is not null && _server is null)
        {
            Member.Pool.StopWaiting(Member);
            LastActive = Loop.Now;
            WatchIdleTime();
        }

        try
        {
            cancelled.Discard(_held);
        }
        catch (ProtocolViolationException e)
        {
            End(ErrorResponse.Fatal(SqlStates.ProtocolViolation, e.Message));
            return;
        }

        if (_held.IsEmpty)
        {
            _attachment?.StopWaiting();
        }

        if (cancelled.IsOver)
        {
            cancelled.Report(_client);
            _cancelled = null;
            return;
        }

        // What the client sent before it saw the error goes too, so the error waits until all input is read and decrypted.
        Loop.Post(() =>
        {
            if (_cancelled == cancelled && !IsEnded && _held.IsEmpty && cancelled.IsBetweenMessages && !_client.HasInput)
            {
                cancelled.Report(_client);
                _cancelled = cancelled.IsOver ? null : cancelled;
            }
        });
    }

    private int ToServer(ReadOnlySpan<byte> data, bool holding)
    {
        bool wasIdle = _tracker.IsIdle;
        int count;
        try
        {
            count = _tracker.FromClient(data, holding);
        }
        catch (ProtocolViolationException e)
        {
            End(ErrorResponse.Fatal(SqlStates.ProtocolViolation, e.Message));
            return 0;
        }

        if (count == 0)
        {
            return 0;
        }

        _saved.NoteRequest(Loop.Now - LastActive);
        NoteActive();
        Reads?.NotePrimary();
        if (Member is null)
        {
            _server!.Send(data[..count]);
        }
        else if (Member.Send(data[..count], wasIdle, _tracker.HasWholeRequest) is { } reason)
        {
            _tracker.Rewind();
            Refuse(reason);
        }

        return count;
    }

    private void FromServer(ReadOnlySpan<byte> data)
    {
        if (Member is not null)
        {
            data = TakeReports(Member, data);
        }
        else if (_spans is not null)
        {
            data = _spans.Filter(data, _group.Host.PoolResources.Spare);
        }

        if (data.IsEmpty)
        {
            Advance();
            return;
        }

        if (_exchange is null && _attachment is null && !_tracker.IsIdle && _collected.IsEmpty && !IsReading)
        {
            NoteActive();
            ToClient(data);
            Advance();
            return;
        }

        _collected.Append(data);
        for (int size; (size = Frames.SizeOfFirst(_collected.Span)) > 0;)
        {
            // Notifications pass as one piece, as PostgreSQL has sent them: drivers return those that have arrived together.
            while (_collected.Span[0] == 'A' && _collected.Span[size..] is [(byte)'A', ..] rest && Frames.SizeOfFirst(rest) > 0)
            {
                size += Frames.SizeOfFirst(rest);
            }

            var message = new Message(_collected.Span[..size].ToArray());
            _collected.Consume(size);
            Receive(message);
        }

        if (_collected.Length > MaxCollectedBytes)
        {
            End(ErrorResponse.Fatal(SqlStates.ProtocolViolation, "the server sent a message that is too long for an idle session"));
        }

        Advance();
    }

    private void ToClient(ReadOnlySpan<byte> data)
    {
        _tracker.FromServer(data);
        _client.Send(data);
        CountReads();
    }

    // Each direction waits for its own receiver only, so a client that writes while the server does cannot deadlock here.
    private void SetPauses()
    {
        if (!IsEnded)
        {
            bool isFull = _held.Length >= MaxHeldBytes;
            _client.Pause(isFull || _server is { IsCongested: true } || Member is { Backend.IsSaturated: true }, untilPeerCloses: isFull);
            _server?.Pause(_client.IsCongested && _exchange is null);
        }
    }
}
