using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Sessions.Reads;

namespace Redoubt.Gateway.Sessions;

/// <summary>Manages one route's sessions: saves their states, closes their idle backends, and runs drains. On the loop only.</summary>
internal sealed class RouteSessions(SessionHost host, Route route)
{
    private const int SweepMs = 50;
    private const int SavesPerSweep = 32;
    private const int DrainPollMs = 2;
    private const int ShedWaitMs = 250;

    // How long the saves that are under way may go on after a drain's deadline.
    private const int GraceMs = 500;

    // How long a session must have been idle to lose its backend. The three cases are: PostgreSQL has refused another session's login;
    // another session's backend has just taken this gateway above its share; a sweep finds the gateway above its share.
    private const int IdleWhenFullMs = 10;
    private const int IdleWhenCrowdedMs = 100;
    private const int IdleWhenAboveShareMs = 1000;

    private readonly HashSet<Session> _sessions = [];
    private readonly HashSet<Session> _withBackend = [];
    private readonly Dictionary<(string? Role, string? Database), (PooledBackend Backend, long At)> _shed = [];
    private bool _isSweeping;
    private int _releasing;

    public SessionHost Host => host;

    /// <summary>From a drain request until the primary is ready again or is replaced.</summary>
    public bool IsDraining { get => Pools.IsDraining; private set => Pools.IsDraining = value; }

    public RoutePools Pools => field ??= new(host.PoolResources, route, () => _withBackend.ToList().ForEach(session => session.Advance()));

    public RouteReads Reads => field ??= new(host.PoolResources, route, host.Metrics);

    /// <summary>Whether idle sessions should give up their backends.</summary>
    public bool IsAboveShare => Excess > 0;

    /// <summary>When a session last logged in or was used, on the loop's clock. It starts far in the past.</summary>
    public long LastActive { get; set; } = host.Loop.Now - int.MaxValue;

    /// <summary>Sessions that wait for a backend, or whose state is being restored.</summary>
    public int Attaching { get; set; }

    // One gateway cannot close another's idle backends, so it leaves a fifth of the connections to the others and to direct clients.
    private int Excess => route.Primary?.State.Connections is > 0 and var all ? _withBackend.Count - _releasing - (all - (all / 5)) : 0;

    public void Add(Session session)
    {
        _sessions.Add(session);
        LastActive = host.Loop.Now;
    }

    public void Remove(Session session)
    {
        _sessions.Remove(session);
        _withBackend.Remove(session);
        host.Remove(session);
    }

    public void AddBackend(Session session)
    {
        _withBackend.Add(session);
        if (Excess > 0 && LongestIdle(IdleWhenCrowdedMs) is { } idle && idle != session)
        {
            _ = ReleaseAsync(idle);
        }
    }

    /// <summary>Notes that a pool has given a session a backend. Unlike <see cref="AddBackend"/>, it releases no other.</summary>
    public void NoteBackend(Session session) => _withBackend.Add(session);

    public void RemoveBackend(Session session) => _withBackend.Remove(session);

    /// <summary>Ends all sessions if the route is closed, also those without a backend: their database is gone.</summary>
    public bool EndIfClosed()
    {
        if (route.ClosedBecause is not { } reason)
        {
            return false;
        }

        _sessions.ToList().ForEach(session => session.Expel(reason));
        return true;
    }

    public void PrimaryChanged()
    {
        IsDraining &= route.Primary?.Link.Drain is not null;
        foreach (var session in _withBackend.ToList())
        {
            session.CheckPrimary();
            session.Advance();
        }

        Pools.PrimaryChanged();
        Reads.PrimaryChanged();
    }

    public void DescribePools(PoolStatus status) => PoolCensus.Add(status, route.IsBranch ? route.Name : null, _sessions);

    public ActivityAnswer GetActivity(ActivityQuery query)
    {
        if (query.Lists is { } id)
        {
            var listed = _sessions.Where(session => session.Connector.Startup.Id is not null && (id == 0 || session.Key.ProcessId == id));
            return new(query.Id, [], Busy: 0, IdleMs: 0) { Sessions = [.. listed.Select(session => session.Describe())] };
        }

        int busy = _sessions.Count(session => session.IsBusy);

        // No drain comes while a session is busy, so one failed read would keep the database awake for good.
        foreach (var session in _withBackend.Where(session => session.Obstacle == State.Obstacle.Unreadable))
        {
            session.ForgetFailedSave();
            Sweep();
        }

        return new(query.Id, [.. _withBackend.Select(s => s.ProcessId)], busy, Math.Min(host.Loop.Now - LastActive, int.MaxValue));
    }

    public async Task<SignalAnswer> SignalAsync(SignalRequest request)
    {
        var session = _sessions.FirstOrDefault(session => session.Key.ProcessId == request.ProcessId);
        if (request.Signal == SessionSignal.Terminate)
        {
            session?.Terminate();
        }
        else if (request.Signal == SessionSignal.Cancel && session is not null)
        {
            await session.CancelAsync();
        }

        return new(request.Id, session?.Connector.Startup.User);
    }

    /// <returns>How many sessions keep their backend or wait for one.</returns>
    public async Task<int> DrainAsync(DrainRequest request, CancellationToken cancellation)
    {
        long deadline = host.Loop.Now + request.DeadlineMs;
        IsDraining = route.Primary?.Link.Drain is not null;
        foreach (var session in _withBackend.ToList())
        {
            session.ForgetFailedSave();
            session.Advance();
        }

        // Requests are held during a drain, so the wait ends once only sessions that cannot move are left.
        while (IsDraining && !_withBackend.All(session => IsStuck(session, request.Force))
            && host.Loop.Now < deadline + (_withBackend.Any(session => session.IsWorking) ? GraceMs : 0))
        {
            await Task.Delay(DrainPollMs, cancellation);
        }

        cancellation.ThrowIfCancellationRequested();
        if (request.Force && IsDraining)
        {
            _withBackend.ToList().ForEach(session => session.ForceOff());
        }

        return _withBackend.Count + Attaching + Pools.Pending;
    }

    /// <summary>Closes the backend of the longest-idle session that can move.</summary>
    public async Task<bool> MakeRoomAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested && LongestIdle(IdleWhenFullMs) is { } idle)
        {
            if (await ReleaseAsync(idle))
            {
                return true;
            }
        }

        return false;
    }

    /// <inheritdoc cref="ISessions.ShedAsync"/>
    /// <remarks>
    /// A connection limit may be 0, and a pool could then not replace the backend that it gives up. So a new client's login never takes a
    /// pool's last backend, and the pools under one limit give up another only after they have gained one.
    /// </remarks>
    public async Task<bool> ShedAsync(Login.BackendConnector wanting, string? role, string? database, CancellationToken cancellation)
    {
        var own = _sessions.FirstOrDefault(session => session.Connector == wanting)?.Member?.Pool;
        var holders = _withBackend.Where(session => session.Member is { IsCounted: true, Pool.Key: var key }
            && (role is null || key.Role == role) && (database is null || key.Database == database)).ToList();
        var last = _shed.GetValueOrDefault((role, database));

        // The backend that was chosen last is still the one to go, if it has not gone yet.
        var donor = holders.Find(session => session.Member!.Backend == last.Backend);
        if (donor is null && holders.Exists(session => session.Member!.Pool.GainedAt > last.At))
        {
            // Best is a pool with a backend to spare, then a session that can go at once, then the one that was used last.
            donor = holders.Where(session => session.Member!.Pool.Backends > 1 || own is not null)
                .MaxBy(session => (session.Member!.Pool.Backends > 1, session.MayRelease, session.LastActive));
        }

        if (own?.Backends > 0 || donor?.Member is not { Backend: { } backend } member)
        {
            return false;
        }

        _shed[(role, database)] = (backend, Stopwatch.GetTimestamp());
        long deadline = host.Loop.Now + ShedWaitMs;
        while (member.Backend == backend && host.Loop.Now < deadline)
        {
            member.Pool.Shed(backend);
            await (donor.MayRelease ? ReleaseAsync(donor) : Task.Delay(DrainPollMs, cancellation));
        }

        return true;
    }

    /// <summary>Starts the timer that saves idle sessions and releases excess backends. It stops when there is nothing to do.</summary>
    public void Sweep()
    {
        if (!_isSweeping)
        {
            _isSweeping = true;
            host.Loop.Post(() => _ = SweepAsync());
        }
    }

    private static bool IsStuck(Session session, bool force) =>
        !session.IsWorking && session.Obstacle is { } obstacle
        && (!force || (obstacle.IsLasting && (session.IsIdle || obstacle == State.Obstacle.Replication)));

    private Session? LongestIdle(int atLeastMs) =>
        _withBackend.Where(session => session.MayRelease && host.Loop.Now - session.LastActive >= atLeastMs).MinBy(s => s.LastActive);

    private async Task<bool> ReleaseAsync(Session session)
    {
        _releasing++;
        bool released = await session.ReleaseAsync();
        _releasing--;
        return released;
    }

    private async Task SweepAsync()
    {
        do
        {
            await Task.Delay(SweepMs);
            while (Excess > 0 && LongestIdle(IdleWhenAboveShareMs) is { } idle)
            {
                _ = ReleaseAsync(idle);
            }

            foreach (var session in _withBackend.Where(s => s.SaveAt <= host.Loop.Now).OrderBy(s => s.SaveAt).Take(SavesPerSweep))
            {
                session.Save();
            }
        }
        while (_withBackend.Any(session => session.SaveAt is not null || (session.MayRelease && Excess > 0) || session.IsWorking));
        _isSweeping = false;
    }
}
