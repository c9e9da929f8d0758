using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways.Login;
using Redoubt.Compute.Life;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Gateways;

/// <summary>A primary's links to its gateways. It publishes every change of state, answers their queries, and drains them.</summary>
internal sealed class GatewayLinks : IAsyncDisposable
{
    private static readonly TimeSpan ReadPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SignalTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(200);

    private readonly ComputeOptions _options;
    private readonly AgentStatus _status;
    private readonly ILogger _logger;
    private readonly GatewayDialer _dialer;
    private readonly CancellationTokenSource _stop = new();
    private readonly Nudge _reread = new();
    private readonly Lock _gate = new();
    private readonly List<GatewayConnection> _linked = [];
    private readonly Task _running;
    private volatile GatewaySettings _settings = GatewayFile.None;
    private ComputeState _published;
    private LoginReader? _reader;
    private Logins? _logins;
    private bool _isHeld;
    private bool _isDraining;
    private string? _loginProblem;

    public GatewayLinks(ComputeOptions options, AgentStatus status, ILogger logger)
    {
        (_options, _status, _logger) = (options, status, logger);
        _dialer = new GatewayDialer(options.Tls, ServeAsync, logger);
        _published = Current();
        status.Changed += Publish;
        _running = options.GatewayFile is { } path ? Task.Run(() => RunAsync(new GatewayFile(path))) : Task.CompletedTask;
    }

    public GatewaySettings Settings => _settings;

    public int Connections
    {
        get;
        set
        {
            field = value;
            Publish();
        }
    }

    public LoginPolicy? Policy
    {
        get;
        set
        {
            field = value;
            Publish();
        }
    }

    /// <summary>Answers a <see cref="FloorQuery"/>; null unless PostgreSQL admits clients.</summary>
    public ReadFloor? Floor { get; set; }

    public void Reread() => _reread.Set();

    /// <summary>Sets who answers logins; null unless PostgreSQL admits clients. Without a reader, the state is never ready.</summary>
    public void Serve(LoginReader? reader)
    {
        _reader = reader;
        Publish();
    }

    /// <summary>Sets the logins that are sent to the gateways before the state <c>sleeping</c>.</summary>
    public void KeepLogins(Logins? logins) => _logins = logins;

    /// <summary>Publishes no state until <see cref="Release"/>. A new state would end a drain, or keep clients out too early.</summary>
    public void Hold()
    {
        lock (_gate)
        {
            _isHeld = true;
        }
    }

    /// <summary>Ends a hold or a drain by publishing the current state.</summary>
    public void Release()
    {
        lock (_gate)
        {
            bool wasDraining = _isDraining;
            _isHeld = _isDraining = false;
            PublishLocked(wasDraining);
        }
    }

    /// <summary>Asks each linked gateway for its clients' activity. The answer is null for one that does not reply in time.</summary>
    public async Task<ActivityAnswer?[]> AskActivityAsync(CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(ActivityTimeout);
        return await Task.WhenAll(AskEach<ActivityAnswer>(id => new ActivityQuery(id), timeout.Token)).ConfigureAwait(false);
    }

    /// <summary>Signals the session that has a process ID, and returns its role; null if no gateway says in time that it has it.</summary>
    public async Task<string?> SignalAsync(int processId, SessionSignal signal)
    {
        using var timeout = new CancellationTokenSource(SignalTimeout);
        var asked = AskEach<SignalAnswer>(id => new SignalRequest(id, processId, signal), timeout.Token);
        await foreach (var answer in Task.WhenEach(asked).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is { Role: { } role })
            {
                // The other gateways need not answer any more.
                await timeout.CancelAsync().ConfigureAwait(false);
                return role;
            }
        }

        return null;
    }

    /// <summary>The <see cref="SessionList"/> for one process ID, or with 0 for all.</summary>
    public async Task<byte[]> ListAsync(int processId)
    {
        using var timeout = new CancellationTokenSource(SignalTimeout);
        List<ListedSession> sessions = [];
        bool isComplete = true;
        var asked = AskEach<ActivityAnswer>(id => new ActivityQuery(id) { Lists = processId }, timeout.Token);
        await foreach (var answer in Task.WhenEach(asked).ConfigureAwait(false))
        {
            var listed = (await answer.ConfigureAwait(false))?.Sessions;
            isComplete &= listed is not null;
            sessions.AddRange(listed ?? []);
            if (processId != 0 && sessions.Count > 0)
            {
                await timeout.CancelAsync().ConfigureAwait(false);
            }
        }

        return SessionList.Write(sessions, isComplete);
    }

    /// <summary>Drains all linked gateways, until <see cref="Release"/>. The answer is null for one that gives none in time.</summary>
    /// <param name="deadlineMs">The time that open transactions get to finish.</param>
    /// <param name="cancellation">Ends the wait as the timeout does.</param>
    public async Task<DrainAnswer?[]> DrainAsync(int deadlineMs, bool force, int timeoutMs, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _isHeld = _isDraining = true;
        }

        using var timeout = cancellation.WithTimeout(TimeSpan.FromMilliseconds(timeoutMs));
        var asked = AskEach<DrainAnswer>(id => new DrainRequest(id, deadlineMs, force), timeout.Token);
        return await Task.WhenAll(asked).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _status.Changed -= Publish;
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        lock (_gate)
        {
            _linked.ForEach(connection => connection.Complete());
        }

        await _dialer.Ended.WaitAsync(FlushTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _dialer.UpdateAsync([], ReadPeriod, _stop.Token).ConfigureAwait(false);
        _stop.Dispose();
    }

    private Task<T?>[] AskEach<T>(Func<long, LinkMessage> request, CancellationToken giveUp)
        where T : LinkMessage
    {
        lock (_gate)
        {
            return [.. _linked.Select(connection => connection.AskAsync<T>(request, giveUp))];
        }
    }

    private async Task RunAsync(GatewayFile file)
    {
        while (!_stop.IsCancellationRequested)
        {
            file.Read();
            if (file.Problem != _status.GatewayProblem && (_status.GatewayProblem = file.Problem).Length > 0)
            {
                _logger.Warn(file.Problem);
            }

            Take(file.Settings);
            await _dialer.UpdateAsync(file.Gateways, ReadPeriod, _stop.Token).ConfigureAwait(false);
            await _reread.WaitAsync(Cadence.Left(ReadPeriod), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Take(GatewaySettings settings)
    {
        var before = _settings;
        if (ReferenceEquals(before, settings))
        {
            return;
        }

        _settings = settings;
        Publish();
        _status.HasGateways = settings.Gateways.Count > 0;
        if (!_status.HasGateways || (before.SleepAfterMs is not null && settings.SleepAfterMs is null))
        {
            _status.Sleep.Wake("changed gateway settings");
        }

        _status.Sleep.Changed.Set();
    }

    private ComputeState Current()
    {
        string state = _status.State == ProcessStates.Ready && _reader is null ? ProcessStates.Recovering : _status.State;
        return new ComputeState(_options.Name, (long)_status.Epoch, state, _options.Port)
        {
            // Clients see both before they log in, and a failure can quote rows or settings.
            Message = state switch
            {
                ProcessStates.Ready => null,
                ProcessStates.Failed => "its status says why",
                _ => _status.Message is { Length: > 0 } message ? message : null,
            },
            Connections = Connections,
            Policy = Policy,
            LeaseMs = _options.LeaseMs,
            TracesCommits = Tracing.Commits.IsOn,
            Route = _options.Branch,
            Volume = _options.Branch is null && _settings.Volume is null ? null : _options.Volume,
            GatewayVolume = _settings.Volume,
            Refusal = _options.IsReplica ? "this is a standby cluster; connect to the primary one"
                : _status.ScriptError is null ? null : "its script has failed, and its status says why",
            Pool = PoolPolicy.Of(_settings),
            Reads = _options.Branch is null ? _settings.Reads : GatewayReads.Primary,
        };
    }

    private void Publish()
    {
        lock (_gate)
        {
            if (!_isHeld)
            {
                PublishLocked(isDue: false);
            }
        }
    }

    private void PublishLocked(bool isDue)
    {
        var state = Current();
        if (isDue || state != _published)
        {
            _published = state;
            _linked.ForEach(connection => Post(connection, state));
        }
    }

    private void Post(GatewayConnection connection, ComputeState state)
    {
        if (state.State == ProcessStates.Sleeping && _logins is { } logins)
        {
            connection.Post(logins);
        }

        connection.Post(state with { Refusal = connection.Refusal ?? state.Refusal });
    }

    private void PostLastState(GatewayConnection connection) =>
        Post(connection, _isDraining ? _published with { State = ProcessStates.Stopping } : _published);

    /// <summary>
    /// Refuses a gateway older than 0.4.0. Gateways report no version, so this asks for a session list, which older ones do not return. A
    /// refused gateway keeps its link, so that it can tell its clients why they are refused.
    /// </summary>
    private async Task CheckReleaseAsync(GatewayConnection connection, CancellationToken cancellation)
    {
        const int NoSession = -1;
        var answer = await connection.AskAsync<ActivityAnswer>(id => new ActivityQuery(id) { Lists = NoSession }, cancellation)
            .ConfigureAwait(false);
        if (answer is { Sessions: null })
        {
            string refusal = Releases.TooOld($"the gateway at {connection.Address}");
            _logger.Warn(refusal);
            lock (_gate)
            {
                connection.Refusal = refusal;
                PostLastState(connection);
            }
        }
    }

    private async Task ServeAsync(GatewayConnection connection, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _linked.Add(connection);
            PostLastState(connection);
        }

        _ = CheckReleaseAsync(connection, cancellation);
        _status.Sleep.Changed.Set();
        try
        {
            await connection.RunAsync(Take, cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _linked.Remove(connection);
            }
        }

        void Take(LinkMessage message)
        {
            if (message is WakeRequest)
            {
                _status.Sleep.Wake("a client of the gateway");
            }
            else if (message is LoginQuery query)
            {
                _ = AnswerAsync(connection, query, cancellation);
            }
            else if (message is FloorQuery asked)
            {
                _ = AnswerAsync(connection, asked);
            }
        }
    }

    private async Task AnswerAsync(GatewayConnection connection, FloorQuery query) =>
        connection.Post(Floor is { } floor ? await floor.AnswerAsync(query).ConfigureAwait(false) : new FloorAnswer(query.Id, 0));

    private async Task AnswerAsync(GatewayConnection connection, LoginQuery query, CancellationToken cancellation)
    {
        RoleLogin? login = null;
        var reader = _reader;
        try
        {
            if (reader is not null && query.Role is not null)
            {
                login = await reader.ReadAsync(query.Role, cancellation).ConfigureAwait(false);
                _loginProblem = null;
            }
        }
        catch (Exception e) when (KeptSession.IsFailure(e))
        {
            if (reader == _reader && Interlocked.Exchange(ref _loginProblem, e.Message) is null)
            {
                _logger.LoginNotRead(e.Message);
            }
        }
        finally
        {
            connection.Post(new LoginAnswer(query.Id, login));
        }
    }
}
