using System.Globalization;
using System.Net;
using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.State;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>Saving the session's state, giving up its backend, and getting another (docs/internals/session-moves.md).</summary>
internal sealed partial class Session
{
    private const int SaveDelayMs = 125;

    // A client that keeps coming back just after a save, with nothing changed, is saved only in longer pauses.
    private const int SlowSaveDelayMs = 1000;
    private const int SavesBeforeSlowing = 8;

    // Restoring may be what crashes the backend.
    private const int MaxFailedRestores = 3;

    private readonly Obstacle? _birthObstacle;
    private Obstacle? _savedObstacle;
    private byte[]? _state;
    private bool _isSaved;
    private int _idleTimeoutMs;
    private int _needlessSaves;

    private bool _isWorking;
    private bool _isAttaching;
    private Exchange? _exchange;
    private ReportedParameters? _newParameters;
    private CancellationTokenSource? _waiting;
    private Timer? _idleTimer;

    /// <summary>What is known to keep the session from moving.</summary>
    public Obstacle? Obstacle => _birthObstacle
        ?? (Member is not null ? (_tracker.IsIdle ? Member.Obstacle : null) : _isSaved ? _savedObstacle ?? UnnamedObstacle : null);

    /// <summary>Whether the gateway is saving it, or closing or opening its backend.</summary>
    public bool IsWorking => _isWorking;

    /// <summary>Whether <see cref="ReleaseAsync"/> is worth a try.</summary>
    public bool MayRelease => IsQuiet && Obstacle is null;

    /// <summary>When its state should be saved, on the loop's clock; null if there is nothing to save now.</summary>
    public long? SaveAt => MayRelease && !IsSaved
        ? LastActive + (_needlessSaves < SavesBeforeSlowing ? SaveDelayMs : SlowSaveDelayMs)
        : null;

    // One that was too long to keep is a leftover unless its Bind follows soon. It is then given up, and using it is an error.
    private Obstacle? UnnamedObstacle =>
        _tracker.Ledger.Unnamed.IsUnknown && Loop.Now - LastActive < SlowSaveDelayMs ? Obstacle.TooLarge : null;

    private bool IsQuiet => IsIdle && _server is not null && !_isWorking && _collected.IsEmpty;

    // A pooled session's state is always known. Saving it only flushes its backend's asynchronous commits.
    private bool IsSaved => Member is null ? _isSaved : Member.Backend is not { HasUnflushed: true };

    private int IdleTimeoutMs => Member?.Image.IdleTimeoutMs ?? _idleTimeoutMs;

    private bool NeedsNoBackend => _tracker.IsIdle && Obstacle is null && IsSaved;

    public void Save() => Work(SaveAsync);

    /// <summary>Has the state read again if the last read failed.</summary>
    public void ForgetFailedSave() => _isSaved &= _savedObstacle != Obstacle.Unreadable;

    /// <summary>Gives up the backend for another session's sake, unless the client sends something meanwhile.</summary>
    /// <returns>Whether the backend is gone.</returns>
    public async Task<bool> ReleaseAsync()
    {
        var released = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Work(async () =>
        {
            try
            {
                await (NeedsNoBackend ? Task.CompletedTask : SaveAsync());
                await (NeedsNoBackend && _held.IsEmpty ? DetachAsync() : Task.CompletedTask);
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
            Refuse(_tracker.IsIdle ? (Obstacle ?? Obstacle.Unreadable).Reason : (_birthObstacle ?? Obstacle.Busy).Reason);
        }
    }

    /// <summary>Treats a backend on a former primary as crashed.</summary>
    public void CheckPrimary()
    {
        if (_backend is not null && _connector.Route.IsSuperseded(_backend.Primary))
        {
            LoseBackend();
        }
    }

    private void NoteRequest()
    {
        if (_isSaved && Loop.Now - LastActive > 2 * SlowSaveDelayMs)
        {
            _needlessSaves = 0;
        }

        _isSaved = false;
        _group.LastActive = LastActive = Loop.Now;
    }

    /// <summary>A whole message that answers no request of the client.</summary>
    private void Receive(Message message)
    {
        if (message.Type is 'E' or 'N' && IsCrash(message))
        {
            LoseBackend(message.Bytes);
        }
        else if (message.Type == 'E' && Member is { Backend.IsOutdated: true } && ErrorResponse.Field(message.Body, 'C') == "57P05")
        {
            // The backend has been idle, but the session has read on replicas since.
            LoseBackend();
        }
        else if (message.Type == 'E' && ErrorResponse.Field(message.Body, 'V') is "FATAL" or "PANIC")
        {
            End(message.Bytes);
        }
        else if (_reads?.Move is { IsRepeating: true } log)
        {
            ReceiveRepeated(log, message);
        }
        else if (message.Type == 'S' && _newParameters is not null)
        {
            _newParameters.Set(message.Body.ToArray());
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
        (SqlStates.AdminShutdown, "ProcessInterrupts") => !_connector.Route.IsReady,
        (SqlStates.AdminShutdown, _) => message.Type == 'E',
        _ => false,
    };

    /// <summary>What was under way is never repeated, and gets no error that a driver could take to mean that it did not run.</summary>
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

    public void Refuse(string reason)
    {
        if (_isEnded)
        {
            return;
        }

        // The client's encoding may be any, and so may that of a name in the reason.
        reason = string.Concat(reason.Select(c => char.IsBetween(c, ' ', '~') ? c : '?'));
        _group.Host.NoteEnded(reason);
        Expel($"the session cannot move to another server process: {reason}");
    }

    /// <summary>Runs a task of the gateway's own on the backend. The client's messages are held until it ends.</summary>
    private void Work(Func<Task> work)
    {
        _isWorking = true;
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

                _isWorking = false;
                Advance();
            }
            catch (Exception e)
            {
                OnFault(e);
            }
        }
    }

    private Task<List<StepResult>> ExchangeAsync(RequestBatch batch)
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

        var parsed = SessionState.Parse(state);
        bool isSame = SessionState.WithoutUnnamed(state).SequenceEqual(SessionState.WithoutUnnamed(_state));
        _needlessSaves = isSame ? Math.Min(_needlessSaves + 1, SavesBeforeSlowing) : 0;
        _savedObstacle = state is null ? Obstacle.Unreadable : parsed.Obstacle;
        (_state, _isSaved) = (_savedObstacle is null ? state : null, true);
        string? timeout = parsed.Settings.GetValueOrDefault("idle_session_timeout").Value;
        _idleTimeoutMs = int.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out int ms) ? ms : 0;
        _tracker.Ledger.TrimExcess();
        _group.Host.NoteSaved();
    }

    private async Task DrainAsync()
    {
        await (IsSaved ? Task.CompletedTask : SaveAsync());
        await (NeedsNoBackend && _group.IsDraining ? DetachAsync() : Task.CompletedTask);
    }

    private async Task DetachAsync()
    {
        await Disconnect(politely: true);
        _group.RemoveBackend(this);
        WatchIdleTime();
    }

    // Without a backend, nobody else would apply idle_session_timeout.
    private void WatchIdleTime()
    {
        _idleTimer?.Dispose();
        _idleTimer = IdleTimeoutMs == 0 || _isEnded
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

    // Garbage wakes nothing.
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

    private void StopWaitingIfIdle()
    {
        if (_held.IsEmpty)
        {
            _waiting?.Cancel();
        }
    }

    private async Task AttachAsync()
    {
        _isAttaching = true;
        _idleTimer?.Dispose();
        _group.Attaching++;
        try
        {
            for (int failures = 0; !_isEnded && _server is null && !_held.IsEmpty && await OpenAsync() is { } backend;)
            {
                if (!await TryRestoreAsync(backend) && _connector.Route.IsReady && ++failures == MaxFailedRestores)
                {
                    Refuse("the server process ended while its state was restored");
                }
            }
        }
        finally
        {
            (_isAttaching, _newParameters) = (false, null);
            _group.Attaching--;
        }

        if (_server is null)
        {
            WatchIdleTime();
        }
    }

    private async Task<Backend?> OpenAsync()
    {
        using var waiting = _waiting = new CancellationTokenSource();
        try
        {
            // The login's cryptography must not hold up the loop.
            return await Task.Run(() => _connector.OpenAsync(waiting.Token));
        }
        catch (RefusedException e)
        {
            EndRefused(e.Response);
            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            _waiting = null;
        }
    }

    /// <returns>False when the backend went meanwhile.</returns>
    private async Task<bool> TryRestoreAsync(Backend backend)
    {
        if (_isEnded || _connector.Route.IsSuperseded(backend.Primary) || !_connector.Route.IsReady)
        {
            backend.Dispose();
            return false;
        }

        var parameters = _newParameters = new ReportedParameters();
        foreach (var message in backend.Greeting.Where(message => message.Type == 'S'))
        {
            parameters.Set(message.Body.ToArray());
        }

        Connect(backend);
        if (_tracker.Ledger.Unnamed.IsUnknown)
        {
            _tracker.Ledger.Unnamed.Drop();
        }

        try
        {
            // A Query or another unnamed Parse would drop the unnamed statement at once.
            bool isReplaced = _held.Span is [(byte)'Q', ..] or [(byte)'P', _, _, _, _, 0, ..];
            byte[] unnamed = isReplaced ? [] : _tracker.Ledger.Unnamed.Confirmed.ToArray();
            var restore = new StateTransfer(ExchangeAsync).RestoreAsync(SessionState.Parse(_state), unnamed);
            if (await restore.WaitAsync(_group.Host.Options.WaitTimeout) is { } reason)
            {
                Refuse(reason);
                return true;
            }
        }
        catch (TimeoutException)
        {
            _ = backend.CancelAsync();
            Refuse("its state was not restored in time; a table of a prepared statement may be locked");
            return true;
        }
        catch (IOException) when (_server is null)
        {
            return false;
        }

        // A value that is not ASCII is the session's own, which is restored, and may have been reported in the server's encoding.
        foreach (byte[] body in parameters.Bodies.Where(body => Ascii.IsValid(body) && _tracker.Parameters.Set(body)))
        {
            _client.Send(new MessageBuilder('S').Bytes(body).ToArray());
        }

        _group.Host.NoteMoved();
        return _server is not null;
    }
}
