using Redoubt.Gateway.Login;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>The backends on one replica. A session borrows one for a request or a transaction; nobody queues. On the loop only.</summary>
internal sealed class ReplicaPool(PoolResources shared, Route route, Replica replica)
{
    private const int MaxOpening = 8;
    private const int OpenTimeoutMs = 2000;
    private const int PauseMs = 1000;
    private const int IdleMs = 10_000;

    // A replica is avoided only after it has been behind for this long, because a burst of WAL delays it briefly.
    private const int BehindGraceMs = 100;

    private readonly HashSet<ReplicaBackend> _all = [];
    private readonly Dictionary<PoolKey, Share> _shares = [];
    private int _opening;
    private int _idle;
    private long _pausedUntil;
    private long? _behindSince;
    private bool _isSweeping;

    public Replica Replica => replica;

    public PoolResources Shared => shared;

    public int Busy => _all.Count + _opening - _idle;

    public bool TakesReads => Now >= _pausedUntil && replica.Serves(route.Primary);

    private long Now => shared.Loop.Now;

    /// <summary>An idle backend of that key, the preferred one if possible; null without one.</summary>
    public ReplicaBackend? Borrow(PoolKey key, ReplicaBackend? preferred)
    {
        if (_shares.GetValueOrDefault(key)?.Idle is not { Last: { } last } idle)
        {
            return null;
        }

        var node = preferred?.Node.List == idle ? preferred.Node : last;
        idle.Remove(node);
        _idle--;
        return node.Value;
    }

    /// <summary>Opens a backend with a session's credentials, and calls back later with it or with null.</summary>
    /// <returns>False, and no callback, if a limit or a recent refusal forbids another backend.</returns>
    public bool TryOpen(PoolKey key, BackendConnector connector, Action<ReplicaBackend?> opened)
    {
        // The gateway takes at most half of the replica's connections. The rest stay for other gateways and direct clients.
        var state = route.Primary?.State;
        int limit = state?.Connections is > 0 and int all ? Math.Max(1, all / 2) : int.MaxValue;
        var share = _shares.GetValueOrDefault(key) ?? (_shares[key] = new Share());
        Sweep();
        if (Now < share.RefusedUntil || share.Count >= state?.Pool?.Size || _opening == MaxOpening
            || (_all.Count + _opening >= limit && !CloseOneIdle()))
        {
            return false;
        }

        _opening++;
        share.Count++;
        shared.Loop.Post(() => _ = OpenAsync(key, share, connector, opened));
        return true;
    }

    /// <summary>Takes back a backend that is between transactions.</summary>
    public void Return(ReplicaBackend backend)
    {
        backend.IdleSince = Now;
        _shares[backend.Key].Idle.AddLast(backend.Node);
        _idle++;
    }

    /// <summary>Forgets a backend that is closed.</summary>
    public void Remove(ReplicaBackend backend)
    {
        if (_all.Remove(backend))
        {
            _idle -= backend.Node.List is null ? 0 : 1;
            backend.Node.List?.Remove(backend.Node);
            _shares[backend.Key].Count--;
        }
    }

    /// <summary>Notes whether the replica reached a floor in time. The longer it is behind, the longer reads avoid it.</summary>
    public void NoteFloor(bool isReached)
    {
        _behindSince = isReached ? null : _behindSince ?? Now;
        if (Now - _behindSince is > BehindGraceMs and long behindMs)
        {
            _pausedUntil = Now + Math.Min(PauseMs, behindMs / 2);
        }
    }

    /// <summary>Closes all backends after the replica's link has ended.</summary>
    public void Close() => _all.ToList().ForEach(backend => backend.Lose());

    public bool CloseOneIdle()
    {
        var oldest = _shares.Values.Select(share => share.Idle.First?.Value).OfType<ReplicaBackend>().MinBy(backend => backend.IdleSince);
        oldest?.Close();
        return oldest is not null;
    }

    private async Task OpenAsync(PoolKey key, Share share, BackendConnector connector, Action<ReplicaBackend?> opened)
    {
        ReplicaBackend? backend = null;
        try
        {
            using var timeout = new CancellationTokenSource(OpenTimeoutMs);

            // The login's cryptography must not hold up the loop.
            backend = Adopt(await Task.Run(() => connector.OpenOnReplicaAsync(replica.Server, timeout.Token)), key, connector);
        }
        catch (RefusedException e) when (e.SqlState is not (SqlStates.CannotConnectNow or SqlStates.AdminShutdown))
        {
            // Only this role or database is refused. If the session must be refused too, the primary does that.
        }
        catch (Exception e) when (e is RefusedException or OperationCanceledException or ObjectDisposedException || Connections.IsBroken(e))
        {
            _pausedUntil = Now + PauseMs;
        }
        finally
        {
            _opening--;
            share.Count -= backend is null ? 1 : 0;
            share.RefusedUntil = backend is null ? Now + PauseMs : share.RefusedUntil;
            opened(backend);
        }
    }

    private ReplicaBackend? Adopt(Backend opened, PoolKey key, BackendConnector connector)
    {
        if (opened.Report is null || !replica.IsServing)
        {
            opened.Dispose();
            return null;
        }

        var backend = new ReplicaBackend(this, opened, connector.Startup);
        if (backend.Key != key)
        {
            backend.Close();
            return null;
        }

        _all.Add(backend);
        backend.Start();
        return backend;
    }

    // Starts the timer that closes idle backends. It stops when no backend is left.
    private void Sweep()
    {
        if (!_isSweeping)
        {
            _isSweeping = true;
            shared.Loop.Post(() => _ = SweepAsync());
        }
    }

    private async Task SweepAsync()
    {
        while (_shares.Count > 0)
        {
            await Task.Delay(PauseMs);
            _all.Where(backend => backend.Node.List is not null && (Now - backend.IdleSince >= IdleMs || !replica.IsServing))
                .ToList().ForEach(backend => backend.Close());
            _shares.Where(pair => pair.Value.Count == 0 && Now >= pair.Value.RefusedUntil)
                .ToList().ForEach(pair => _shares.Remove(pair.Key));
        }

        _isSweeping = false;
    }

    // The backends of one pool key.
    private sealed class Share
    {
        /// <summary>Longest idle first.</summary>
        public LinkedList<ReplicaBackend> Idle { get; } = new();

        /// <summary>All its backends, including those that are busy or being opened.</summary>
        public int Count { get; set; }

        public long RefusedUntil { get; set; }
    }
}
