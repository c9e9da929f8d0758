using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>
/// Sends one session's reads to replicas, one request at a time (docs/internals/replica-reads.md). A request that a replica does not answer
/// in full goes back to the held bytes, as if it had never left. On the loop only.
/// </summary>
/// <param name="held">The client's bytes that no server has got.</param>
/// <param name="maxBytes">The largest request that may go to a replica.</param>
internal sealed class SessionReads(IReadingSession session, PoolMember member, ByteQueue held, RouteReads route, int maxBytes)
    : IDisposable
{
    private readonly RequestScanner _scanner = new(member.Image, maxBytes);

    // The request under way: its bytes, what it seems to be, the kind of its floor, the primary's link when it started, and the point at
    // which it was cancelled.
    private byte[]? _request;
    private ReadRequest _scan;
    private Freshness _freshness;
    private AgentLink? _link;
    private Interruption? _stop;

    // The backend that is borrowed for a request or for the open transaction, and that transaction's requests so far.
    private ReplicaBackend? _backend;
    private TransactionLog? _log;

    // The backend that had the session's state last. It still has that state if its count of handovers is unchanged.
    private (ReplicaBackend? Backend, long Handovers) _last;

    // The replica that has replayed all that the session has seen; null if none is known to.
    private ReplicaPool? _home;

    // The session's redoubt.read_consistency, as of the last verdict.
    private Freshness _wanted;

    // Whether the held request has been left to the primary.
    private bool _isForPrimary;

    // Whether Take is running. Its caller then goes on by itself, and must not be called back.
    private bool _isTaking;

    /// <summary>Whether a request has left the held bytes, and is not answered.</summary>
    public bool IsUnderWay => _request is not null;

    /// <summary>Whether a request is under way, or a transaction is open that the primary does not have.</summary>
    public bool IsActive => IsUnderWay || _log is not null;

    /// <summary>An open transaction that has lost its replica. The primary must repeat it before the client's next request.</summary>
    public TransactionLog? Move => _backend is null ? _log : null;

    public byte[]? Request => _request;

    /// <summary>The start time of a transaction that has begun on a replica; null without one.</summary>
    public long? TransactionBegan => _log?.Verdict.Began;

    /// <summary>Why the primary's last request did not go to a replica.</summary>
    public string? Reason { get; private set; }

    /// <summary>
    /// The order that must precede the held request on the primary, if that request was cancelled on a replica; otherwise null.
    /// </summary>
    public byte[]? OrderForPrimary => _stop is { } stop ? ReadOrder.Interrupt(stop) : null;

    /// <summary>Starts the first held request on a replica, if it belongs there. Call it while the primary has nothing to answer.</summary>
    /// <param name="canStart">False while the client has not read the last answer.</param>
    /// <returns>False if the held bytes are for the primary.</returns>
    public bool Take(bool canStart)
    {
        if (IsUnderWay || _isForPrimary || Move is not null || held.IsEmpty)
        {
            return IsUnderWay || _backend is not null;
        }

        if (_log is null && WhyNoReplicaMayRead() is { } reason)
        {
            LeaveToPrimary(reason);
            return false;
        }

        _scan = _scanner.Scan(held.Span);
        bool isCandidate = _log is not null || IsCandidate(_scan) || IsResetBeforeCandidate();
        if (isCandidate && (_scan.IsArriving || (_scan.Length > 0 && !canStart)))
        {
            // It stays held until it is complete, and the client has taken the last answer.
            return true;
        }

        if (_log is null && (!isCandidate || _scan.Length == 0))
        {
            LeaveToPrimary(_scan switch
            {
                { Begins: true } => "transaction",
                { HasOther: true } => "mixed",
                { First: not null } when !isCandidate => "mode",
                _ => "unsuitable",
            });
            return false;
        }

        _isTaking = true;
        _request = held.Span[.._scan.Length].ToArray();
        held.Consume(_scan.Length);
        Start();
        _isTaking = false;
        return IsUnderWay;
    }

    /// <summary>Whether the held request begins by rolling the transaction back.</summary>
    public bool IsRollingBack() => _scanner.Scan(held.Span).RollsBack;

    /// <summary>Called when the primary has repeated the transaction.</summary>
    public void EndMove()
    {
        route.Metrics.ReadMoves.WithLabels(_log!.Error is null ? "moved" : "failed").Inc();
        ForgetTransaction();
    }

    /// <summary>
    /// Notes that the primary has got a request. The session's state may change there, and it may see commits that no replica has.
    /// </summary>
    public void NotePrimary()
    {
        _isForPrimary = false;
        _last = default;
        _home = null;

        // While the primary repeats a transaction, the cancelled request is still to come.
        if (_log is null)
        {
            _stop = null;
        }
    }

    /// <summary>Called when the gateway answers the held requests with an error.</summary>
    /// <returns>Whether that fails an open transaction.</returns>
    public bool NoteDiscarded()
    {
        _isForPrimary = false;
        _stop = null;
        Move?.Fail();
        return Move is not null;
    }

    /// <summary>Handles the client's cancel request.</summary>
    /// <returns>Whether a request is under way, which then ends as on one server. Otherwise the held ones must be discarded.</returns>
    public bool Cancel()
    {
        if (IsUnderWay)
        {
            _stop ??= new Interruption(After: 0, IsTimeout: false);
            _backend?.Cancel();
        }
        else if (_backend is not null && !held.IsEmpty)
        {
            Withdraw();
        }

        return IsUnderWay;
    }

    public void Dispose()
    {
        _request = null;
        Release();
        ForgetTransaction();
    }

    /// <summary>Called when the backend's answer is complete, or too long.</summary>
    public void OnAnswer()
    {
        var backend = _backend!;
        var answer = backend.Answer;
        if (_request is null)
        {
            // An answer without a request cannot be used.
            FallBack("lost");
            return;
        }

        _wanted = answer.Verdict.Outcome == default ? _wanted : answer.Verdict.Wanted;
        if (answer.Status != default && _freshness != Freshness.None)
        {
            backend.Pool.NoteFloor(isReached: answer.Verdict.Outcome != Verdict.Behind);
        }

        string? reason = WhyUnacceptable(answer);
        if (reason == "error" && answer.Error is { } error && ErrorResponse.Field(error.Body, 'C') == "57014"
            && (_stop is not null || ErrorResponse.Field(error.Body, 'R') == "ProcessInterrupts"))
        {
            // The statement was cancelled or timed out. If no transaction stays open, the client gets this answer. A failed transaction
            // must exist on the primary, which gets the request with an order to cancel it at the same point.
            _stop = new Interruption(answer.Commands, IsTimeout: _stop is null);
            reason = answer.Status == 'I' ? null : reason;
        }

        if (reason is null)
        {
            AcceptWhenVisible(backend, answer);
        }
        else
        {
            if (_log is null && reason is "unsuitable" or "large")
            {
                route.NoteRefused(Shape);
            }

            FallBack(reason);
        }
    }

    /// <summary>Called when the backend has closed. Its answer may hold its last error.</summary>
    public void OnLost()
    {
        // idle_in_transaction_session_timeout (25P03) and transaction_timeout (25P04) end the session, as they would on the primary.
        if (_backend!.Answer.Error is { } error && ErrorResponse.Field(error.Body, 'C') is "25P03" or "25P04"
            && !_backend.Answer.AwaitsConfirmation)
        {
            session.EndWith(error.Bytes);
        }
        else
        {
            FallBack("lost");
        }
    }

    public void OnFault(Exception exception) => member.Session.OnFault(exception);

    private int Shape => HashCode.Combine(_scan.Shape, member.Pool.Key.Database, member.Pool.Key.Role);

    private string? WhyNoReplicaMayRead() => member switch
    {
        _ when !route.IsOn => "unavailable",
        { Obstacle: not null } => "pinned",
        { Image.UnflushedIn: not null } => "unflushed",
        _ => null,
    };

    private void LeaveToPrimary(string reason)
    {
        _isForPrimary = true;
        Reason = reason;
    }

    // Npgsql sends DISCARD ALL in front of the first statement on a reused connection.
    private bool IsResetBeforeCandidate() => _scan is { First: StatementKind.Reset, MayRead: false, Length: > 0 }
        && _scanner.Scan(held.Span[_scan.Length..]) is { Length: > 0 } next && IsCandidate(next);

    /// <summary>Whether a request may go to a replica, judged by its first statement (docs/internals/replica-reads.md).</summary>
    private bool IsCandidate(ReadRequest request) => request switch
    {
        { First: null } => request.IsArriving,
        { First: StatementKind.BeginReadOnly } => MayBegin(request),
        { First: StatementKind.Begin } => session.IsReadOnlyByDefault && MayBegin(request),
        { First: StatementKind.Read, HasOther: false } => route.Mode == GatewayReads.Auto || session.IsReadOnlyByDefault,
        _ => false,
    };

    /// <summary>
    /// A transaction may begin on a replica if it may stay open there, or if the same request ends it or may still do so.
    /// </summary>
    private bool MayBegin(ReadRequest request) => member.Image.HasReplicaTransactions || request.Ends || request.IsArriving;

    /// <summary>
    /// Chooses a replica and a floor for the request. It needs no floor if it reads nothing, and a recent floor will do if the session's
    /// consistency allows that. Otherwise the primary is asked for a new one.
    /// </summary>
    private void Start()
    {
        _link = member.Session.Connector.Route.Primary?.Link;
        byte[] request = _request!;
        var pool = _backend?.Pool ?? route.Choose(_wanted == Freshness.Session ? _home : null);
        if (request.Length == 0 || _log?.IsFull == true || (_log is null && route.WasRefused(Shape)))
        {
            FallBack("unsuitable");
        }
        else if (pool is null || (_scan.MayRead && !pool.Replica.Serves(member.Session.Connector.Route.Primary)))
        {
            FallBack("unavailable");
        }
        else if (!_scan.MayRead && !_scan.Begins)
        {
            Borrow(pool, 0, Freshness.None);
        }
        else if ((_wanted == Freshness.Eventual || (_wanted == Freshness.Session && pool == _home))
            && route.Floors.Recent is > 0 and var recent)
        {
            Borrow(pool, recent, _wanted);
        }
        else if (!route.Floors.AreAvailable)
        {
            FallBack("floor");
        }
        else
        {
            route.Floors.Ask(floor => Continue(request, () =>
            {
                if (floor == 0)
                {
                    FallBack("floor");
                }
                else if (!pool.Replica.Serves(member.Session.Connector.Route.Primary))
                {
                    // The floor may be of a new primary with another volume.
                    FallBack("unavailable");
                }
                else
                {
                    Borrow(pool, floor, Freshness.Global);
                }
            }));
        }
    }

    /// <summary>Runs the next step after an asynchronous wait, if the request is still under way.</summary>
    /// <returns>False if the request has been cancelled or has fallen back meanwhile.</returns>
    private bool Continue(byte[] request, Action next)
    {
        bool isWanted = ReferenceEquals(request, _request);
        try
        {
            if (isWanted)
            {
                next();
            }
        }
        catch (Exception e)
        {
            member.Session.OnFault(e);
        }

        return isWanted;
    }

    private void Borrow(ReplicaPool pool, ulong floor, Freshness freshness)
    {
        _freshness = freshness;
        byte[] request = _request!;
        if (_backend is null && !pool.Replica.IsServing)
        {
            FallBack("unavailable");
        }
        else if ((_backend ?? pool.Borrow(member.Pool.Key, _last.Backend)) is { } backend)
        {
            Run(backend, floor);
        }
        else if (!pool.TryOpen(member.Pool.Key, member.Session.Connector, Opened))
        {
            FallBack("busy");
        }

        void Opened(ReplicaBackend? opened)
        {
            if (!Continue(request, opened is null or { IsClosed: true } ? () => FallBack("unavailable") : () => Run(opened, floor)))
            {
                opened?.Release();
            }
        }
    }

    private void Run(ReplicaBackend backend, ulong floor)
    {
        byte[] order = ReadOrder.Read(floor, _freshness, floor == 0 ? 0 : route.Floors.PrimaryTime, _stop);
        _backend = backend;
        backend.Run(this, order, _last == (backend, backend.Handovers) ? null : member.Image, _request);
        _last = (backend, backend.Handovers);
    }

    /// <returns>Why the client must not get the answer; null if it may.</returns>
    private string? WhyUnacceptable(ReplicaAnswer answer) => answer switch
    {
        { Status: '\0' } => "large",
        { Verdict.Outcome: Verdict.Behind or Verdict.TooRelaxed } => "behind",
        { Verdict.Outcome: not Verdict.Accepted } or { HasObstacle: true } => "unsuitable",

        // A write (25006) or an unsupported feature (0A000) is no failure of the statement itself.
        { Error: { } error } => ErrorResponse.Field(error.Body, 'C') is "25006" or "0A000" ? "unsuitable" : "error",

        // The primary could not continue that portal.
        { Status: 'T' } when answer.IsSuspended || _scan.LeavesPortal => "unsuitable",
        _ => null,
    };

    /// <summary>
    /// Delivers the answer once the primary shows every commit that the replica may have shown; see <see cref="Visibility"/>.
    /// </summary>
    private void AcceptWhenVisible(ReplicaBackend backend, ReplicaAnswer answer)
    {
        byte[] request = _request!;
        var visibility = route.Floors.Visibility;
        if (!_scan.MayRead || _freshness == Freshness.Eventual || visibility.Covers(_link!, answer.Verdict.Replayed))
        {
            Accept(backend, answer);
        }
        else
        {
            visibility.Await(_link!, answer.Verdict.Replayed, isVisible =>
                Continue(request, isVisible ? () => Accept(backend, answer) : () => FallBack("floor")));
        }
    }

    private void Accept(ReplicaBackend backend, ReplicaAnswer answer)
    {
        byte[] request = _request!;
        _request = null;
        _stop = null;
        if (_freshness == Freshness.Global)
        {
            _home = backend.Pool;
        }
        else if (_scan.MayRead && _home != backend.Pool)
        {
            // This replica may have shown commits that the session's home replica has not replayed yet.
            _home = null;
        }

        route.Metrics.ReadsOnReplicas.Inc(answer.Reads);
        session.Deliver(answer);
        if (answer.Status == 'I')
        {
            answer.Changes.ForEach(change => member.Image.Apply(change.Tag, change.Bytes));
            Release();
            ForgetTransaction();
        }
        else
        {
            // The transaction stays open. The image keeps the state from its start, from which the primary could repeat it.
            (_log ??= new TransactionLog()).Add(request, answer.Verdict);
            _scanner.KeepStatements();
            answer.ClearForNextRequest();
        }

        session.Advance();
    }

    /// <summary>Leaves the request to the primary. The reason is a label of the metric for fallbacks.</summary>
    private void FallBack(string reason)
    {
        Reason = reason;
        Withdraw();
        if (!_isTaking)
        {
            session.Advance();
        }
    }

    /// <summary>Puts the request back in front of the held bytes, and gives up the replica's backend.</summary>
    private void Withdraw()
    {
        if (_request is not null)
        {
            byte[] all = [.. _request, .. held.Span];
            held.Clear();
            held.Append(all);
        }

        _isForPrimary = !held.IsEmpty;
        _request = null;
        _last = default;
        Release();
    }

    private void Release()
    {
        _backend?.Release();
        _backend = null;
    }

    private void ForgetTransaction()
    {
        _log = null;
        _scanner.ForgetStatements();
    }
}
