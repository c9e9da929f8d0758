using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>
/// The sessions that share backends (docs/internals/pooling.md). Every backend belongs to a session, which keeps it until another session
/// waits. A member is in at most one of three lists: idle with a backend, queued for one, or parked without one. Use it only on the event
/// loop.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and its token no handle.")]
internal sealed class Pool(RoutePools pools, PoolKey key)
{
    private const int PauseAfterRefusalMs = 1000;
    private const int PauseForLoginMs = 200;

    // Members with a backend, longest idle first. One that has become busy since is dropped when its turn comes.
    private readonly LinkedList<PoolMember> _idle = new();

    // Members that have a request and wait for a backend, in the order in which they are served.
    private readonly LinkedList<PoolMember> _queue = new();

    // Members without a backend, and without a request.
    private readonly LinkedList<PoolMember> _parked = new();

    // Cancels the logins of the backends that are being opened.
    private CancellationTokenSource _opens = new();
    private int _members;

    // Until this time on the loop's clock, a backend is opened only if the pool has none.
    private long _opensAfter;

    // Keeps Serve from running recursively, because the sessions that it calls may call back.
    private bool _isServing;

    public PoolKey Key => key;

    public PoolResources Shared => pools.Shared;

    public long Now => Shared.Loop.Now;

    /// <summary>The backends that count towards the pool's size; pinned ones do not.</summary>
    public int Backends { get; private set; }

    /// <summary>When PostgreSQL last admitted a backend for this pool, as a <see cref="Stopwatch"/> timestamp.</summary>
    public long GainedAt { get; private set; }

    public int Waiting => _queue.Count;

    /// <summary>Backends that are being opened.</summary>
    public int Opening { get; private set; }

    public long LongestWaitMs => _queue.First is { } first ? Now - first.Value.WaitingSince : 0;

    /// <summary>Whether to open another backend: more sessions wait than backends are being opened, and the size allows one more.</summary>
    private bool WantsBackend => Opening < Math.Min(_queue.Count, pools.Size - Backends) && (Now >= _opensAfter || Backends == 0);

    /// <summary>Takes in a session with a backend that has just logged in.</summary>
    public void Join(PoolMember member, PooledBackend backend)
    {
        member.Pool = this;
        member.Backend = backend;
        member.HasHadTurn = false;
        _members++;
        GainedAt = Stopwatch.GetTimestamp();
        Recount(member);
    }

    /// <summary>Removes a session without a backend, which has ended or goes to another pool.</summary>
    public void Leave(PoolMember member)
    {
        StopWaiting(member);
        Place(member, null);
        if (--_members == 0)
        {
            pools.Remove(this);
        }
    }

    /// <summary>Makes the backend of a session that is at rest available to others.</summary>
    public void Offer(PoolMember member)
    {
        Recount(member);
        if (member.CanYield && Backends > pools.Size)
        {
            Close(member);
        }
        else if (member.CanYield)
        {
            Place(member, _idle);
        }

        Serve();
    }

    /// <summary>Called when the session's backend is closed or closing.</summary>
    public void NoteClosed(PoolMember member)
    {
        Vacate(member);
        Serve();
    }

    /// <summary>Queues a session that has a request and no backend.</summary>
    public void Wait(PoolMember member)
    {
        if (member.Node.List == _queue)
        {
            return;
        }

        Place(member, null);
        member.WaitingSince = Now;
        if (member.IsRetrying)
        {
            _queue.AddFirst(member.Node);
        }
        else
        {
            _queue.AddLast(member.Node);
        }

        Serve();
        if (member.Node.List == _queue && _queue.Count > pools.QueueLength && !member.IsRetrying)
        {
            Reject(member, "full", $"{pools.QueueLength} sessions are already waiting for a backend of the gateway's pool");
        }
        else if (_queue.Count > 0)
        {
            pools.Watch();
        }
    }

    /// <summary>Takes a session out of the queue. If nobody else waits, the logins for new backends are cancelled.</summary>
    public void StopWaiting(PoolMember member)
    {
        if (member.Node.List != _queue)
        {
            return;
        }

        Place(member, _parked);
        member.ForgetFailures();
        if (_queue.Count == 0 && Opening > 0)
        {
            _ = _opens.CancelAsync();
            _opens = new CancellationTokenSource();
        }
    }

    /// <summary>Frees a connection for a login: the backend is closed instead of handed over, and is not replaced at once.</summary>
    public void Shed(PooledBackend backend)
    {
        backend.IsPrivate = true;
        _opensAfter = Math.Max(_opensAfter, Now + PauseForLoginMs);
    }

    /// <summary>Fails the requests that joined the queue before the time <c>before</c>. The limit is only for the error message.</summary>
    public void Expire(long before, long limitMs)
    {
        while (_queue.First?.Value is { } first && first.WaitingSince < before)
        {
            Reject(first, "timeout", $"no backend of the gateway's pool became free within {limitMs} ms");
        }
    }

    /// <summary>Gives idle backends to waiting sessions in order, and opens or closes backends as the size demands.</summary>
    public void Serve()
    {
        if (_isServing)
        {
            return;
        }

        _isServing = true;
        try
        {
            while (pools.SharesBackends && !pools.IsDraining && (_queue.Count > 0 || Backends > pools.Size) && TakeIdle() is { } idle)
            {
                if (Backends > pools.Size || idle.Backend!.IsPrivate)
                {
                    Close(idle);
                }
                else
                {
                    var backend = idle.Backend;
                    Vacate(idle);
                    idle.Session.OnBackendChanged();
                    Give(_queue.First!.Value, backend);
                }
            }

            for (var node = _queue.First; node is not null && WantsBackend; node = node.Next)
            {
                if (!node.Value.IsOpening)
                {
                    Open(node.Value);
                }
            }
        }
        finally
        {
            _isServing = false;
        }
    }

    private static void Place(PoolMember member, LinkedList<PoolMember>? list)
    {
        member.Node.List?.Remove(member.Node);
        list?.AddLast(member.Node);
    }

    /// <summary>Updates whether the member is pinned, and whether its backend counts towards the pool's size.</summary>
    private void Recount(PoolMember member)
    {
        bool isPinned = member.Backend is not null && member.Obstacle is not null;
        member.PinnedSince = isPinned ? member.PinnedSince ?? DateTimeOffset.UtcNow : null;
        Count(member, member.Backend is not null && !isPinned);
    }

    private void Count(PoolMember member, bool isCounted)
    {
        Backends += (isCounted ? 1 : 0) - (member.IsCounted ? 1 : 0);
        member.IsCounted = isCounted;
    }

    private PoolMember? TakeIdle()
    {
        while (_idle.First?.Value is { } member)
        {
            _idle.RemoveFirst();
            if (member.CanYield)
            {
                return member;
            }
        }

        return null;
    }

    /// <summary>Takes the member's backend away, without closing it, and parks the member.</summary>
    private void Vacate(PoolMember member)
    {
        member.Backend?.Vacate();
        member.Backend = null;
        Recount(member);
        Place(member, _parked);
    }

    private void Close(PoolMember member)
    {
        Count(member, false);
        Place(member, null);
        member.Session.CloseBackend();
    }

    private void Give(PoolMember member, PooledBackend backend)
    {
        if (member.Node.List == _queue && Now > member.WaitingSince)
        {
            Shared.Metrics.PoolWaitSeconds.Inc((Now - member.WaitingSince) / 1000.0);
        }

        Place(member, null);
        member.Backend = backend;
        member.HasHadTurn = false;
        backend.Socket.Owner = member.Session;
        Recount(member);
        member.Session.OnBackendChanged();
    }

    private void Reject(PoolMember member, string reason, string message)
    {
        Shared.Metrics.PoolRejections.WithLabels(reason).Inc();
        StopWaiting(member);
        member.Session.FailRequests(ErrorResponse.Build(
            "ERROR", SqlStates.TooManyConnections, $"{message}, so the statement was not run; try again, or raise the pool's size"));
    }

    // Opens a backend with the credentials of a waiting session (the lender), which keeps its place in the queue.
    private void Open(PoolMember lender)
    {
        var cancellation = _opens.Token;
        lender.IsOpening = true;
        Opening++;
        Shared.Loop.Post(() => _ = OpenAsync(lender, cancellation));
    }

    private async Task OpenAsync(PoolMember lender, CancellationToken cancellation)
    {
        try
        {
            // The login's cryptography must not hold up the loop.
            var backend = await Task.Run(() => lender.Session.Connector.OpenAsync(cancellation), cancellation);
            Adopt(lender, backend);
        }
        catch (RefusedException e)
        {
            // The lender's session ends only if the pool has no backend. A direct session outlives a changed password, so this one may go
            // on using the backends from before the change.
            _opensAfter = Now + PauseAfterRefusalMs;
            if (Backends == 0 && lender.Node.List == _queue)
            {
                lender.Session.EndRefused(e.Response);
            }
        }
        catch (OperationCanceledException)
        {
            // Nobody waits any more.
        }
        catch (Exception e)
        {
            lender.Session.OnFault(e);
        }

        lender.IsOpening = false;
        Opening--;
        Serve();
    }

    /// <summary>
    /// Gives a newly opened backend to a session of this pool, moves the lender to the backend's pool, or closes the backend.
    /// </summary>
    private void Adopt(PoolMember lender, Backend opened)
    {
        var route = lender.Session.Connector.Route;
        bool waits = lender.Node.List == _queue, isOfUse = route.IsReady && !route.IsSuperseded(opened.Primary);
        if (!isOfUse || opened.Report is null)
        {
            opened.Dispose();
            if (isOfUse && waits)
            {
                lender.Session.Refuse("pooling is off on the server; its log says why");
            }

            return;
        }

        var backend = new PooledBackend(Shared.Loop, opened, lender.Session.Connector.Startup, lender.Session);
        if (backend.Key == key && (_queue.First?.Value ?? _parked.LastOrDefault(member => member.Session.IsAtRest)) is { } next)
        {
            GainedAt = Stopwatch.GetTimestamp();
            Give(next, backend);
            backend.Socket.Start();
        }
        else if (backend.Key != key && lender.Image.Identity.SequenceEqual(backend.Identity)
            && (waits || (lender.Node.List == _parked && lender.Session.IsAtRest)))
        {
            // The rules, the password or the defaults have changed, and the lender has been admitted under the new ones.
            Place(lender, null);
            Leave(lender);
            pools.Of(backend.Key).Join(lender, backend);
            lender.Session.OnBackendChanged();
            backend.Socket.Start();
        }
        else
        {
            // Nobody can use the backend. If the lender still waits, the backend has other OIDs than the lender's session.
            backend.Socket.Send(Relay.Frames.Terminate);
            backend.Socket.Dispose();
            if (waits)
            {
                lender.Session.Refuse("the name of its database or of its role now belongs to another one");
            }
        }
    }
}
