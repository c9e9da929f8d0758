using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Routing;

/// <summary>A database that clients can select: the agents linked for it, which of them is the primary, and who waits for one.</summary>
/// <param name="name">Empty for the cluster itself.</param>
/// <param name="volume">The only volume whose agents may serve the route.</param>
/// <param name="wantedChanged">Called outside the lock when <see cref="IsWanted"/> may have changed.</param>
[SuppressMessage("Design", "CA1001", Justification = "No member holds a handle or a timer.")]
internal sealed class Route(string name, string volume, GatewayMetrics metrics, Action<Route> wantedChanged)
{
    private const int ConcurrentOpens = 32;
    private const int ConcurrentFailureReports = 2;

    /// <summary>A branch's certificate is in less trusted hands than the cluster's. Dead links count until TCP notices them.</summary>
    private const int MaxLinksOfBranch = 8;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly List<AgentLink> _links = [];
    private readonly EpochFloor _floor = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenSource _replaced = new();
    private volatile Primary? _primary;
    private volatile bool _isReady;
    private volatile Logins? _logins;
    private Logins? _loginsFromPeer;
    private int _elections;
    private volatile string? _closedBecause;
    private string? _refusal;
    private int _admittedLinks;
    private bool _wakeSent;
    private long? _wakingSince;
    private int _waiting;
    private int _loggingIn;

    public string Name => name;

    public bool IsBranch => name.Length > 0;

    /// <summary>Why the route is not listed any more; null while it is.</summary>
    public string? ClosedBecause => _closedBecause;

    /// <summary>Signalled when <see cref="ClosedBecause"/> is set.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Called outside the lock after an election that no message of an agent has caused.</summary>
    public Action<Route>? Reelected { get; set; }

    /// <summary>The linked agent with the highest epoch, in any state; null when none reaches the <see cref="EpochFloor"/>.</summary>
    public Primary? Primary => _primary;

    /// <summary>Whether the primary takes connections and new transactions: it is ready, and is not draining.</summary>
    public bool IsReady => _isReady;

    /// <summary>Empty for a branch.</summary>
    public ReplicaSet Replicas { get; } = new();

    /// <summary>Whether the last primary ran on the gateway's machine.</summary>
    public bool IsLocal { get; private set; }

    /// <summary>Limits concurrent logins to PostgreSQL, which starts a process for each, even to refuse it.</summary>
    public SemaphoreSlim Opens { get; } = new(ConcurrentOpens);

    public LoginQueues LoginQueues { get; } = new();

    /// <summary>Limits the connections of PostgreSQL that failed logins take.</summary>
    public SemaphoreSlim FailureReports { get; } = new(ConcurrentFailureReports);

    /// <summary>The last login policy that a primary has sent.</summary>
    public LoginPolicy Policy { get; private set; } = LoginPolicy.Default;

    /// <summary>The login data that the primary sent when it fell asleep; null when it has been ready since.</summary>
    public KeptLogins? Kept { get; private set; }

    /// <summary>Clients that wait for a ready primary.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>New clients that are getting their first backend.</summary>
    public int LoggingIn => Volatile.Read(ref _loggingIn);

    /// <summary>Whether a client waits and no agent is linked that could serve it.</summary>
    public bool IsWanted
    {
        get
        {
            lock (_lock)
            {
                return _waiting > 0 && _primary is null && !_links.Exists(link => link.State!.Epoch == 0)
                    && (_closedBecause ?? _refusal) is null;
            }
        }
    }

    public bool IsOf(string? id) => string.Equals(id, volume, StringComparison.OrdinalIgnoreCase);

    /// <exception cref="RefusedException">57P01: the route is closed. 57P03: its list or its agent refuses clients.</exception>
    public void ThrowIfRefused()
    {
        lock (_lock)
        {
            if (_closedBecause is { } reason)
            {
                throw new RefusedException(SqlStates.AdminShutdown, $"terminating connection because {reason}");
            }

            if ((_refusal ?? _primary?.State.Refusal) is { } refusal)
            {
                throw new RefusedException(SqlStates.CannotConnectNow, $"the database is not accepting connections: {refusal}");
            }
        }
    }

    /// <summary>Sets <see cref="BranchRoute.Refusal"/>.</summary>
    public void Refuse(string? refusal)
    {
        lock (_lock)
        {
            if (refusal == _refusal)
            {
                return;
            }

            _refusal = refusal;
            Signal();
        }

        wantedChanged(this);
    }

    /// <summary>Ends the route for good: nobody gets a backend any more.</summary>
    public void Close(string reason)
    {
        lock (_lock)
        {
            _closedBecause = reason;
            Elect();
        }

        _ = _closing.CancelAsync();
        wantedChanged(this);
    }

    /// <summary>Counts a link until <see cref="Remove"/>; false when a branch has too many.</summary>
    public bool TryAdmitLink()
    {
        lock (_lock)
        {
            bool admitted = !IsBranch || _admittedLinks < MaxLinksOfBranch;
            _admittedLinks += admitted ? 1 : 0;
            return admitted;
        }
    }

    /// <summary>Whether another compute has taken over from this former primary, so that the former one's backends are of no use.</summary>
    public bool IsSuperseded(Primary former)
    {
        lock (_lock)
        {
            return _floor.Newest is { } newest && (newest.Name != former.State.Name
                || (newest.Epoch != former.State.Epoch && _primary is { } now && !now.EndPoint.Equals(former.EndPoint)));
        }
    }

    /// <summary>How a role logged in when the database fell asleep; null when it has been ready since, or nothing is known.</summary>
    public RoleLogin? FindSleepingLogin(string role) => _logins is { } logins
        ? logins.Roles.FirstOrDefault(login => login.Name == role) ?? new RoleLogin(role, CanLogIn: false, Verifier: null, logins.Others)
        : null;

    /// <summary>Takes another gateway's <see cref="Kept"/>, unless an agent has sent newer ones. Null withdraws them.</summary>
    public void Remember(KeptLogins? kept)
    {
        lock (_lock)
        {
            _logins = ReferenceEquals(_logins, _loginsFromPeer) ? null : _logins;
            if (kept is not null && _primary is null && !(_floor.Newest?.Epoch > kept.Epoch))
            {
                _logins = kept.Logins;
                _loginsFromPeer = kept.Logins;
                Policy = kept.Policy;
            }
        }
    }

    /// <summary>Waits for a ready primary. It wakes a sleeping one, and marks the route as wanted while there is none.</summary>
    /// <exception cref="RefusedException">57P03: the timeout has passed. See also <see cref="ThrowIfRefused"/>.</exception>
    public async ValueTask<Primary> WaitAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        lock (_lock)
        {
            ThrowIfRefused();
            if (_isReady)
            {
                return _primary!;
            }

            _waiting++;
            Wake();
        }

        wantedChanged(this);
        long started = Stopwatch.GetTimestamp();
        try
        {
            while (true)
            {
                Task changed;
                lock (_lock)
                {
                    ThrowIfRefused();
                    if (_isReady)
                    {
                        return _primary!;
                    }

                    changed = _changed.Task;
                }

                var left = timeout - Stopwatch.GetElapsedTime(started);
                await changed.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, cancellation);
            }
        }
        catch (TimeoutException)
        {
            throw new RefusedException(SqlStates.CannotConnectNow, $"the database is not accepting connections: {WhyNotReady()}");
        }
        finally
        {
            metrics.HeldSeconds.Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
            lock (_lock)
            {
                _waiting--;
            }

            wantedChanged(this);
        }
    }

    /// <summary>Counts a login, which a drain waits for, until <see cref="EndLogin"/>; false when the primary is ready no more.</summary>
    public bool TryBeginLogin(Primary primary)
    {
        lock (_lock)
        {
            bool ready = _isReady && _primary!.Link == primary.Link;
            _loggingIn += ready ? 1 : 0;
            return ready;
        }
    }

    public void EndLogin()
    {
        lock (_lock)
        {
            _loggingIn--;
        }
    }

    /// <summary>Applies an agent's <see cref="ComputeState"/>, <see cref="Logins"/> or <see cref="DrainRequest"/>.</summary>
    public void Apply(AgentLink link, LinkMessage message)
    {
        lock (_lock)
        {
            switch (message)
            {
                case ComputeState state:
                    if (link.State is null)
                    {
                        _links.Add(link);
                    }

                    link.State = state;
                    if (state.State == ProcessStates.Ready)
                    {
                        link.Drain = null;
                        link.Logins = null;
                    }

                    break;
                case Logins logins:
                    link.Logins = logins;
                    break;
                case DrainRequest drain:
                    link.Drain = drain;
                    break;
            }

            Elect();
        }

        wantedChanged(this);
    }

    public void Remove(AgentLink link)
    {
        lock (_lock)
        {
            _admittedLinks--;
            _links.Remove(link);
            Elect();
        }

        wantedChanged(this);
    }

    private void Elect()
    {
        var elected = _floor.Elect(_closedBecause is null ? _links : [], out var again);
        _elections++;
        if (again is { } delay)
        {
            _ = ElectLaterAsync(delay, _elections);
        }

        if (elected != _primary?.Link)
        {
            _ = _replaced.CancelAsync();
            _replaced = new CancellationTokenSource();
        }

        _primary = elected is null ? null : new Primary(elected, elected.State!, _replaced.Token);
        Policy = elected?.State!.Policy ?? Policy;
        _isReady = elected is { State.State: ProcessStates.Ready, Drain: null };
        _logins = _isReady ? null : elected?.Logins ?? _logins;
        if (_isReady)
        {
            Kept = null;
        }
        else if (elected is { Logins: { } logins, State: { State: ProcessStates.Sleeping } asleep })
        {
            Kept = new KeptLogins(asleep.Name, asleep.Epoch, logins, Policy);
        }

        IsLocal = elected is null ? IsLocal : IPAddress.IsLoopback(elected.Address);
        if (_isReady && _wakingSince is { } since)
        {
            metrics.WakeSeconds.Observe(Stopwatch.GetElapsedTime(since).TotalSeconds);
            _wakingSince = null;
        }

        _wakeSent = false;
        Wake();
        Signal();
    }

    private async Task ElectLaterAsync(TimeSpan delay, int after)
    {
        await Task.Delay(delay, Closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            if (_elections != after)
            {
                return;
            }

            Elect();
        }

        wantedChanged(this);
        Reelected?.Invoke(this);
    }

    private void Signal()
    {
        _changed.SetResult();
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private void Wake()
    {
        if (_waiting == 0 || _wakeSent)
        {
            return;
        }

        bool sleeps = _primary is null ? _logins is not null : _primary.State.State == ProcessStates.Sleeping;
        if (sleeps && _wakingSince is null)
        {
            _wakingSince = Stopwatch.GetTimestamp();
            metrics.Wakes.Inc();
        }

        // A drain without force precedes a sleep, and the wake request calls that sleep off.
        if (_primary is { } primary && (sleeps || primary is { State.State: ProcessStates.Ready, Link.Drain.Force: false }))
        {
            _wakeSent = true;
            primary.Link.Post(new WakeRequest());
        }
    }

    private string WhyNotReady()
    {
        lock (_lock)
        {
            return (_primary?.State ?? _links.FindLast(link => link.State!.Epoch == 0)?.State) switch
            {
                null => "no primary is linked to the gateway",
                { Message.Length: > 0 } state => $"{state.Name} is {state.State}: {state.Message}",
                { State: ProcessStates.Ready } state => $"{state.Name} is about to stop",
                var state => $"{state.Name} is {state.State}",
            };
        }
    }
}
