using Redoubt.Gateway.Sessions.State;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>One session's place in its <see cref="Pooling.Pool"/>: its state, its backend if it has one, and its turn.</summary>
internal sealed class PoolMember(IPooledSession session, SessionImage image, Pool pool, Obstacle? permanentObstacle)
{
    // How long a session may keep a backend between transactions while others wait, because it has sent its next request early.
    private const int TurnMs = 100;

    // A backend may refuse a handover for reasons of its own, such as a reload, and so may every other backend of the pool.
    private const int MaxFailures = 256;
    private const int MaxFailuresOfState = 2;

    private int _failures;
    private int _failuresOfState;
    private long _busySince;

    public IPooledSession Session => session;

    public SessionImage Image => image;

    public Pool Pool { get; set; } = pool;

    public PooledBackend? Backend { get; set; }

    /// <summary>The member's node, which is in one of the pool's lists or in none.</summary>
    public LinkedListNode<PoolMember> Node => field ??= new(this);

    /// <summary>What pins the session to its backend, as of the end of its last transaction.</summary>
    public Obstacle? Obstacle => permanentObstacle ?? Image.Obstacle;

    /// <summary>Since when the session has been pinned to its backend; null if it is not pinned.</summary>
    public DateTimeOffset? PinnedSince { get; set; }

    /// <summary>Whether its backend counts towards the pool's size.</summary>
    public bool IsCounted { get; set; }

    /// <summary>Whether its connector is opening a backend for the pool.</summary>
    public bool IsOpening { get; set; }

    /// <summary>Whether the session has sent a request since it got its present backend.</summary>
    public bool HasHadTurn { get; set; }

    /// <summary>When it joined the queue, on the loop's clock.</summary>
    public long WaitingSince { get; set; }

    /// <summary>Whether a handover has failed, so that the member goes back to the head of the queue.</summary>
    public bool IsRetrying => _failures > 0;

    /// <summary>Whether the session should come to rest soon, so that the next one gets its backend.</summary>
    public bool IsOverdue => Pool.Waiting > 0 && IsCounted && Pool.Now - _busySince >= TurnMs;

    /// <summary>Whether another session may have the backend now. A session that got it for a request first sends that request.</summary>
    public bool CanYield => IsCounted && Session.IsAtRest && (HasHadTurn || !Session.HasRequest);

    /// <summary>Sends the client's bytes to its backend, behind a handover if that has another state.</summary>
    /// <param name="isFirst">Whether the session was idle.</param>
    /// <param name="isWhole">See <see cref="Relay.MessageTracker.HasWholeRequest"/>.</param>
    /// <returns>Null, or why the session cannot move; nothing is sent then.</returns>
    public string? Send(ReadOnlySpan<byte> request, bool isFirst, bool isWhole)
    {
        var backend = Backend!;
        HasHadTurn = true;
        _busySince = isFirst ? Pool.Now : _busySince;
        if (!backend.NeedsHandover)
        {
            backend.Send(request);
        }
        else if (Image.UnflushedIn is { } wal && wal.Generation != backend.Wal.Generation)
        {
            return "the server stopped, and its last asynchronous commits may be lost";
        }
        else
        {
            backend.HandOver(Image, request, isWhole, Pool.Shared.TakeBuffer());
            Pool.Shared.Metrics.Handovers.Inc();
        }

        return null;
    }

    /// <summary>Takes pgshim's reports out of the backend's bytes.</summary>
    /// <returns>The bytes for the client; valid until the next call for any session.</returns>
    public ReadOnlySpan<byte> Filter(ReadOnlySpan<byte> data)
    {
        var backend = Backend!;
        var rest = backend.Filter(data, Pool.Shared.Spare);
        if (backend.IsConfirmed)
        {
            ForgetFailures();
        }

        return rest;
    }

    public void ForgetFailures() => _failures = _failuresOfState = 0;

    /// <summary>Counts a backend that has ended instead of confirming the handover.</summary>
    /// <returns>Null if the request may be tried on another; else why the session cannot move.</returns>
    public string? NoteRefusal(Message error)
    {
        Pool.Shared.Metrics.FailedHandovers.Inc();
        bool isOfBackend = ErrorResponse.Field(error.Body, 'C') is ['5', '7', ..] or "25P04";
        _failuresOfState += isOfBackend ? 0 : 1;
        return ++_failures < MaxFailures && _failuresOfState < MaxFailuresOfState
            ? null
            : $"its state cannot be restored: {ErrorResponse.Field(error.Body, 'M')}";
    }
}
