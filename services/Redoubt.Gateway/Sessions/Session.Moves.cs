using System.Net;
using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Sessions.State;
using Redoubt.Gateway.Startup;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>
/// Releases the session's backend, and gets another one from an <see cref="Attachment"/> (docs/internals/session-moves.md) or from its
/// <see cref="Pool"/> (docs/internals/pooling.md).
/// </summary>
internal sealed partial class Session : IMovingSession, IPooledSession
{
    private static readonly TimeSpan BackendCloseTimeout = TimeSpan.FromSeconds(2);

    private readonly Obstacle? _permanentObstacle;
    private SavedState _saved;
    private Attachment? _attachment;
    private Exchange? _exchange;
    private Timer? _idleTimer;

    /// <summary>What is known to keep the session from moving.</summary>
    public Obstacle? Obstacle => _permanentObstacle ?? Member switch
    {
        not null when _tracker.IsIdle => Member.Obstacle,
        null when _saved.IsCurrent => _saved.Obstacle ?? UnnamedObstacle,
        _ => null,
    };

    /// <summary>Whether the gateway is saving the session's state, or closing or opening its backend.</summary>
    public bool IsWorking { get; private set; }

    /// <summary>Whether <see cref="ReleaseAsync"/> is worth a try.</summary>
    public bool MayRelease => IsQuiet && Obstacle is null;

    /// <summary>When its state should be saved, on the loop's clock; null if there is nothing to save now.</summary>
    public long? SaveAt => MayRelease && !IsSaved ? LastActive + _saved.DelayMs : null;

    public bool IsEnded { get; private set; }

    public bool HasBackend => _server is not null;

    public bool IsAtRest => _tracker.IsIdle && !IsWorking && _collected.IsEmpty && !IsEnded
        && Member?.Backend is not { AwaitsConfirmation: true };

    public bool HasRequest => !_held.IsEmpty && (!IsReading || Reads!.Move is not null);

    // An unnamed statement that was too long to keep pins the session briefly, for its Bind. After that, using it is an error.
    private Obstacle? UnnamedObstacle =>
        _tracker.Ledger.Unnamed.IsUnknown && Loop.Now - LastActive < SavedState.SlowDelayMs ? Obstacle.TooLarge : null;

    private bool IsQuiet => IsIdle && _server is not null && !IsWorking && _collected.IsEmpty;

    // A pooled session's state is always known. Saving it only flushes its backend's asynchronous commits.
    private bool IsSaved => Member is null ? _saved.IsCurrent : Member.Backend is not { HasUnflushed: true };

    private int IdleTimeoutMs => Member?.Image.IdleTimeoutMs ?? _saved.IdleTimeoutMs;

    private bool NeedsNoBackend => _tracker.IsIdle && Obstacle is null && IsSaved;

    public void Save() => Work(SaveAsync);

    /// <summary>Has the state read again if the last read failed.</summary>
    public void ForgetFailedSave() => _saved.ForgetFailure();

    /// <summary>Gives up the backend for another session's sake, unless the client sends something meanwhile.</summary>
    /// <returns>Whether the backend is gone.</returns>
    public async Task<bool> ReleaseAsync()
    {
        var released = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Work(async () =>
        {
            try
            {
                if (!NeedsNoBackend)
                {
                    await SaveAsync();
                }

                if (NeedsNoBackend && _held.IsEmpty)
                {
                    await DetachAsync();
                }
            }
            finally
            {
                released.SetResult(_server is null);
            }
        });
        return await released.Task;
    }

    /// <summary>Ends a forced drain: the session loses its backend, and ends unless its state is saved.</summary>
    public void ForceOff()
    {
        if (NeedsNoBackend)
        {
            _ = Disconnect(politely: false);
            Advance();
        }
        else
        {
            Refuse(_tracker.IsIdle ? (Obstacle ?? Obstacle.Unreadable).Reason : (_permanentObstacle ?? Obstacle.Busy).Reason);
        }
    }

    /// <summary>Treats a backend on a former primary as crashed.</summary>
    public void CheckPrimary()
    {
        if (_backend is not null && Connector.Route.IsSuperseded(_backend.Primary))
        {
            LoseBackend();
        }
    }

    public void Connect(Backend backend)
    {
        _backend = backend;
        _processId = SessionId.In(backend.Greeting) ?? backend.ProcessId;
        backend.Greeting.Clear();
        backend.Greeting.TrimExcess();
        _server = new RelaySocket(Loop, backend.Connection, this);
        _spans?.NoteBackend();
        _group.AddBackend(this);
        _server.Start();
    }

    public Task<List<StepResult>> ExchangeAsync(RequestBatch batch)
    {
        var exchange = new Exchange(batch.Steps);
        if (_server is null)
        {
            exchange.Abandon();
        }
        else
        {
            _exchange = exchange;
            _server.Send(batch.Bytes);
            SetPauses();
        }

        return exchange.Results;
    }

    public void NoteMoved() => _group.Host.Metrics.Moves.WithLabels("moved").Inc();

    public void OnBackendChanged()
    {
        var backend = Member!.Backend;
        _server = backend?.Socket;
        _backend = backend?.Backend;
        if (backend is null)
        {
            _group.RemoveBackend(this);
            WatchIdleTime();
        }
        else
        {
            _group.NoteBackend(this);
        }

        Advance();
    }

    public void CloseBackend() => Work(async () =>
    {
        if (!IsSaved)
        {
            await SaveAsync();
        }

        if (NeedsNoBackend && _server is not null)
        {
            await DetachAsync();
        }
    });

    public void FailRequests(byte[] error)
    {
        _cancelled ??= new CancelledRequests(error);
        Advance();
    }

    public void EndRefused(byte[] response)
    {
        _group.Host.Metrics.Moves.WithLabels("refused").Inc();
        End(response);
    }

    public void Refuse(string reason)
    {
        if (IsEnded)
        {
            return;
        }

        // The client's encoding may be any, and so may that of a name in the reason.
        reason = string.Concat(reason.Select(c => char.IsBetween(c, ' ', '~') ? c : '?'));
        _group.Host.NoteEnded(reason);
        Expel($"the session cannot move to another server process: {reason}");
    }

    /// <summary>Applies <c>idle_session_timeout</c> while the session has no backend that would.</summary>
    public void WatchIdleTime()
    {
        _idleTimer?.Dispose();
        _idleTimer = IdleTimeoutMs == 0 || IsEnded
            ? null
            : new Timer(_ => Loop.Post(Expire), null, Math.Max(0, LastActive + IdleTimeoutMs - Loop.Now), Timeout.Infinite);

        void Expire()
        {
            if ((_server is null || Member is { Backend.NeedsHandover: true }) && IsIdle)
            {
                End(ErrorResponse.Fatal("57P05", "terminating connection due to idle-session timeout"));
            }
        }
    }

    /// <returns>Completes when the backend has closed its socket, which it does last.</returns>
    private Task Disconnect(bool politely)
    {
        var server = _server;
        _server = null;
        _backend = null;
        _collected.Clear();
        _exchange?.Abandon();
        _exchange = null;
        if (server is not null)
        {
            Member?.Pool.NoteClosed(Member);
        }

        if (server is null || !politely)
        {
            server?.Dispose();
            _group.RemoveBackend(this);
            return Task.CompletedTask;
        }

        server.Send(Frames.Terminate);
        return LingeringClose.CloseAsync(Loop, server, BackendCloseTimeout);
    }

    /// <summary>Handles a whole message of the backend that answers no request of the client.</summary>
    private void Receive(Message message)
    {
        if (message.Type is 'E' or 'N' && IsCrash(message))
        {
            LoseBackend(message.Bytes);
        }
        else if (message.Type == 'E' && Member is { Backend.IsOutdated: true } && ErrorResponse.Field(message.Body, 'C') == "57P05")
        {
            // The backend's idle_session_timeout has expired, but the session was not idle: it has read on replicas since.
            LoseBackend();
        }
        else if (message.Type == 'E' && ErrorResponse.Field(message.Body, 'V') is "FATAL" or "PANIC")
        {
            End(message.Bytes);
        }
        else if (Reads?.Move is { IsRepeating: true } log)
        {
            _router!.ReceiveRepeated(log, message);
        }
        else if (message.Type == 'S' && _attachment?.Parameters is { } parameters)
        {
            parameters.Set(message.Body.ToArray());
        }
        else if (message.Type is 'S' or 'A' || _exchange is null || (message.Type == 'Z' && !_exchange.HasBegun))
        {
            ToClient(message.Bytes);
        }
        else if (_exchange.Receive(message))
        {
            _exchange = null;
        }
    }

    // pg_terminate_backend, DROP DATABASE and a fast shutdown all raise 57P01 in ProcessInterrupts; only the last changes the route.
    private bool IsCrash(Message message) => (ErrorResponse.Field(message.Body, 'C'), ErrorResponse.Field(message.Body, 'R')) switch
    {
        (SqlStates.AdminShutdown or SqlStates.CrashShutdown, "quickdie") => true,
        (SqlStates.AdminShutdown, "ProcessInterrupts") => !Connector.Route.IsReady,
        (SqlStates.AdminShutdown, _) => message.Type == 'E',
        _ => false,
    };

    /// <summary>Handles a lost backend. A running request is never repeated, and gets no error that could suggest it did not run.</summary>
    private void LoseBackend(byte[]? lastMessage = null)
    {
        _ = Disconnect(politely: false);
        if (NeedsNoBackend)
        {
            WatchIdleTime();
            Advance();
        }
        else if (_tracker.IsIdle)
        {
            _client.Send(lastMessage is [(byte)'N', ..] ? lastMessage : default);
            Refuse((Obstacle ?? Obstacle.Unsaved).Reason);
        }
        else
        {
            Dispose();
        }
    }

    /// <summary>Runs a task of the gateway's own on the backend. The client's messages are held until it ends.</summary>
    private void Work(Func<Task> work)
    {
        IsWorking = true;
        Loop.Post(() => _ = RunAsync());

        async Task RunAsync()
        {
            try
            {
                try
                {
                    await work();
                }
                catch (IOException) when (_server is null)
                {
                    // LoseBackend has decided what becomes of the session.
                }

                IsWorking = false;
                Advance();
            }
            catch (Exception e)
            {
                OnFault(e);
            }
        }
    }

    private async Task SaveAsync()
    {
        if (Member is { Backend: not { IsConfirmed: true } })
        {
            Member.Backend?.HasUnflushed = false;
            return;
        }

        byte[]? state = await new StateTransfer(ExchangeAsync).ReadAsync();
        if (Member is not null)
        {
            Member.Backend?.HasUnflushed = false;
            return;
        }

        _saved.Keep(state);
        _tracker.Ledger.TrimExcess();
        _group.Host.Metrics.Saves.Inc();
    }

    // Only for a drain or a waiting session: until its Sync, a client that has prepared a statement holds locks that keep it valid.
    private async Task SyncAsync()
    {
        if (_tracker.LacksOnlySync)
        {
            await ExchangeAsync(new RequestBatch().MarkedSync());
            _tracker.Ledger.Synced();
        }
    }

    private bool BeginDrain(bool isIdle)
    {
        bool isDue = isIdle && _server is not null && _group.IsDraining && Obstacle is null;
        if (isDue)
        {
            Work(DrainAsync);
        }

        return isDue;
    }

    private async Task DrainAsync()
    {
        if (!IsSaved)
        {
            await SaveAsync();
        }

        if (NeedsNoBackend && _group.IsDraining)
        {
            await DetachAsync();
        }
    }

    private async Task DetachAsync()
    {
        await Disconnect(politely: true);
        _group.RemoveBackend(this);
        WatchIdleTime();
    }

    // Checks the first message's header before it asks for a backend, so that invalid input wakes no database.
    private void AttachIfWanted()
    {
        if (_held.Length < MessageTracker.HeaderBytes)
        {
            return;
        }

        try
        {
            _tracker.Check(_held.Span);
            if (Member is null)
            {
                Work(AttachAsync);
            }
            else
            {
                Member.Pool.Wait(Member);
            }
        }
        catch (ProtocolViolationException e)
        {
            End(ErrorResponse.Fatal(SqlStates.ProtocolViolation, e.Message));
        }
    }

    private async Task AttachAsync()
    {
        _attachment = new Attachment(this, _tracker, _held, _group.Host.Options.WaitTimeout);
        _idleTimer?.Dispose();
        _group.Attaching++;
        try
        {
            await _attachment.RunAsync(_saved.Value);
        }
        finally
        {
            _attachment = null;
            _group.Attaching--;
        }

        if (_server is null)
        {
            WatchIdleTime();
        }
    }

    /// <returns>The bytes that are meant for the client.</returns>
    private ReadOnlySpan<byte> TakeReports(PoolMember member, ReadOnlySpan<byte> data)
    {
        var backend = member.Backend!;
        data = member.Filter(data);
        while (backend.Commits.TryDequeue(out var commit))
        {
            _spans?.Record(commit);
        }

        if (backend.Refusal is { } refusal)
        {
            TryAnotherBackend(member, backend, refusal);
            return default;
        }

        if (backend is { IsConfirmed: true, Parameters.Count: > 0 })
        {
            // A value that is not ASCII is the session's own, and may have been reported in another session's encoding.
            foreach (byte[] body in backend.Parameters.Where(body => Ascii.IsValid(body)))
            {
                Report(body);
            }

            backend.Parameters.Clear();
        }

        return data;
    }

    // Handles a backend that has ended before it confirmed a handover. It has run none of the client's messages, so they are held again.
    private void TryAnotherBackend(PoolMember member, PooledBackend backend, Message refusal)
    {
        if (!backend.NeedsHandover)
        {
            _tracker.Rewind();
            if (member.NoteRefusal(refusal) is { } reason)
            {
                Refuse(reason);
                return;
            }

            byte[] requests = [.. IsReading ? [] : backend.Unconfirmed, .. _held.Span];
            Reads?.Move?.IsRepeating = false;
            _held.Clear();
            _held.Append(requests);
            _cancelled ??= backend.IsCancelled ? new CancelledRequests() : null;
        }

        _ = Disconnect(politely: false);
        WatchIdleTime();
        Advance();
    }
}
