namespace Redoubt.Gateway.Relay;

/// <summary>
/// Matches the server's answers with the client's requests, by message type alone, as <c>PostgresMain</c> in postgres.c handles them.
/// An answer that fits no request makes the session busy until it ends.
/// </summary>
/// <remarks>
/// Client messages: P Parse, B Bind, D Describe, E Execute, C Close, S Sync, H Flush, Q Query, F FunctionCall, X Terminate.
/// Server messages: 1 ParseComplete, 2 BindComplete, 3 CloseComplete, t ParameterDescription, T RowDescription, n NoData,
/// C CommandComplete, I EmptyQueryResponse, s PortalSuspended, G CopyInResponse, H CopyOutResponse, V FunctionCallResponse,
/// E ErrorResponse. Both directions: d CopyData, c CopyDone; from the client also f CopyFail.
/// </remarks>
internal sealed class RequestLedger
{
    /// <summary>Stands for a Parse of the unnamed statement.</summary>
    public const char ParseUnnamed = 'p';

    /// <summary>Stands for a Close of the unnamed statement.</summary>
    public const char CloseUnnamed = 'u';

    private const char None = '\0';
    private const int MaxRequests = 1 << 21;

    // The types of the requests that wait for their answers, oldest first, and the one that the server is answering.
    private readonly Queue<byte> _requests = new();
    private char _current;

    // Whether the server has begun no request since its last ReadyForQuery.
    private bool _isReady = true;

    // Whether the client's last request ends in a ReadyForQuery: a Sync, a Query or a FunctionCall.
    private bool _lastWasSync = true;

    // After an error in the extended protocol, the server skips all messages up to the next Sync.
    private bool _skipsToSync;

    // Whether a COPY FROM STDIN is under way.
    private bool _copiesIn;
    private bool _inTransaction;

    // Whether a Bind or an Execute has run since the last ReadyForQuery.
    private bool _hasBound;

    // A COPY FROM STDIN that fails may have read and ignored this many of the queued Syncs ("doubtful" ones).
    private int _doubtfulSyncs;

    // Only a further Sync can settle whether the server still skips messages after such a COPY.
    private bool _needsSync;

    public UnnamedStatement Unnamed { get; } = new();

    /// <summary>Whether the requests and answers no longer match. That is permanent.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Whether everything is answered, and no transaction is open.</summary>
    public bool IsIdle => _isReady && !_inTransaction && !IsWaiting && !IsLost;

    /// <summary>Whether further requests can be held back without keeping an open transaction or a COPY from its end.</summary>
    public bool CanHold => IsIdle || (_lastWasSync && IsWaiting && !_copiesIn && _doubtfulSyncs == 0 && !IsLost);

    /// <summary>
    /// Whether the client waits for nothing, and a Sync of the gateway's own would make the session idle and commit nothing. Either
    /// statements were prepared with Flush, as asyncpg does, or only Syncs are unanswered that a failed COPY has probably ignored.
    /// </summary>
    public bool LacksOnlySync => !(IsLost || _inTransaction || _skipsToSync || _needsSync || _copiesIn) && _current == None
        && (_isReady ? HasOnlyDoubtfulSyncs : HasOnlyPrepared);

    /// <summary>Whether a request may be running, and so may still commit.</summary>
    public bool MayBeRunning => IsLost || (IsWaiting && !LacksOnlySync);

    private bool HasOnlyDoubtfulSyncs =>
        _requests.Count > 0 && _requests.Count <= _doubtfulSyncs && _requests.All(request => request == 'S');

    private bool HasOnlyPrepared => _requests.Count == 0 && !_hasBound;

    private bool IsWaiting => _current != None || _requests.Count > 0;

    /// <summary>Notes a client's message.</summary>
    /// <returns>Whether it awaits an answer.</returns>
    public bool Request(char type)
    {
        bool endsCopy = type is 'c' or 'f';
        if (IsLost || type is 'd' or 'H' or 'X' || (endsCopy && !IsWaiting))
        {
            return false;
        }

        _lastWasSync = type is 'S' or 'Q' or 'F';
        if (_skipsToSync && type != 'S')
        {
            return false;
        }

        if ((_needsSync && type != 'S' && !endsCopy) || _requests.Count == MaxRequests)
        {
            IsLost = true;
            return false;
        }

        _skipsToSync = false;
        _needsSync &= endsCopy;
        _requests.Enqueue((byte)type);
        return true;
    }

    /// <summary>Notes a server's message other than ReadyForQuery.</summary>
    public void Answer(char type)
    {
        // Rows, notices, notifications and parameters say nothing about a request's end.
        if (type is 'D' or 'd' or 'N' or 'A' or 'S' || IsLost)
        {
            return;
        }

        // An answer to a later request shows that the Syncs before it were ignored.
        Advance();
        while (_current == 'S' && _doubtfulSyncs > 0)
        {
            _doubtfulSyncs--;
            Complete();
            Advance();
        }

        _doubtfulSyncs = 0;
        switch (type, _current)
        {
            case ('E', not None):
                Fail();
                break;
            case ('1', ParseUnnamed):
                Unnamed.Confirm();
                Complete();
                break;
            case ('3', CloseUnnamed):
                Unnamed.Drop();
                Complete();
                break;
            case ('1', 'P') or ('2', 'B') or ('3', 'C') or ('T' or 'n', 'D') or ('I' or 's', 'E'):
                Complete();
                break;
            case ('C', 'E' or 'Q'):
                EndCopy();
                if (_current == 'E')
                {
                    Complete();
                }

                break;
            case ('G', 'E' or 'Q'):
                _copiesIn = true;
                break;
            case ('t', 'D') or ('T' or 'I', 'Q') or ('H' or 'c', 'E' or 'Q') or ('V', 'F'):
                break;
            default:
                IsLost = true;
                break;
        }
    }

    /// <summary>Notes ReadyForQuery with its transaction status.</summary>
    public void Ready(char status)
    {
        if (IsLost)
        {
            return;
        }

        Advance();
        IsLost = _current is not ('S' or 'Q' or 'F') || _copiesIn;
        if (_current == 'Q')
        {
            Unnamed.Drop();
        }

        Complete();
        _isReady = true;
        _inTransaction = status != 'I';
        _needsSync = false;
        _hasBound = false;
        _doubtfulSyncs = IsWaiting ? _doubtfulSyncs : 0;
    }

    /// <summary>Notes that the server has answered the gateway's Sync; see <see cref="LacksOnlySync"/>.</summary>
    public void Synced()
    {
        _requests.Clear();
        _isReady = true;
        _doubtfulSyncs = 0;
    }

    public void TrimExcess()
    {
        _requests.TrimExcess();
        Unnamed.TrimExcess();
    }

    // Makes the oldest waiting request the current one, unless there is a current one.
    private void Advance()
    {
        if (_current == None && _requests.TryDequeue(out byte next))
        {
            _current = (char)next;
            _isReady = false;
            _hasBound |= _current is 'B' or 'E';
        }
    }

    // Ends the current request. CopyDone and CopyFail behind it are dropped, because the server ignores them outside a COPY.
    private void Complete()
    {
        _current = None;
        while (_requests.TryPeek(out byte next) && (char)next is 'c' or 'f')
        {
            _requests.Dequeue();
        }
    }

    // A COPY that succeeds has read up to its CopyDone, and has ignored the Syncs on the way.
    private void EndCopy()
    {
        while (_copiesIn)
        {
            char next = _requests.TryDequeue(out byte request) ? (char)request : None;
            _copiesIn = next == 'S';
            IsLost |= next is not ('S' or 'c');
        }
    }

    // Handles an ErrorResponse. In the extended protocol, it also ends all requests up to the next Sync.
    private void Fail()
    {
        bool isExtended = _current is not ('S' or 'Q' or 'F');
        if (_copiesIn)
        {
            _copiesIn = false;
            _doubtfulSyncs = _requests.TakeWhile(request => request == 'S').Count();
            if (_doubtfulSyncs > 0 && isExtended)
            {
                // Whether the server skips the request behind the doubtful Syncs is unknown, so only a further Sync may follow them.
                char next = (char)_requests.Skip(_doubtfulSyncs).FirstOrDefault(request => (char)request is not ('c' or 'f'));
                _needsSync = next == None;
                IsLost = next is not (None or 'S');
            }
        }

        if (!isExtended)
        {
            return;
        }

        if (_current == ParseUnnamed)
        {
            Unnamed.Reject();
            Unnamed.Drop();
        }

        _current = None;
        while (_requests.TryPeek(out byte next) && next != 'S')
        {
            if (_requests.Dequeue() == ParseUnnamed)
            {
                Unnamed.Reject();
            }
        }

        _skipsToSync = _requests.Count == 0;
    }
}
