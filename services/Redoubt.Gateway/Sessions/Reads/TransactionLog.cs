using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>
/// The requests of a READ COMMITTED transaction that is open on a replica. The primary takes it over by repeating them without running
/// their queries, and the client sees none of that.
/// </summary>
internal sealed class TransactionLog
{
    private const int MaxBytes = 4 << 20;
    private const int BytesOfStep = 128;
    private const string Failure = "SELECT 'the transaction has failed on a replica'::pg_catalog.int4";

    private static readonly byte[] Fails = new MessageBuilder('Q').Text(Failure).ToArray();

    // Without savepoints, so that no client goes on in a transaction that lacks some of its steps.
    private static readonly byte[] Aborts = new MessageBuilder('Q').Text($"ROLLBACK; BEGIN READ ONLY; {Failure}").ToArray();

    private readonly List<byte[]> _steps = [];
    private int _bytes;
    private int _next;

    /// <summary>The verdict on the transaction's last request.</summary>
    public Verdict Verdict { get; private set; }

    public bool IsFull => _bytes > MaxBytes;

    /// <summary>Whether the primary is answering a step.</summary>
    public bool IsRepeating { get; set; }

    /// <summary>Why the transaction has failed on the primary. The client's waiting request gets this error.</summary>
    public byte[]? Error { get; private set; }

    /// <summary>Notes a request whose answer the client gets.</summary>
    public void Add(byte[] request, Verdict verdict)
    {
        _steps.Add(request);
        _bytes += request.Length + BytesOfStep;
        Verdict = verdict;
    }

    /// <summary>Adds a failing step, because the client has got an error for this transaction.</summary>
    public void Fail()
    {
        if (_steps[^1] != Fails)
        {
            _steps.Add(Fails);
        }
    }

    /// <summary>The next step for the primary, with the order that keeps its queries from running; null after the last.</summary>
    public (byte[] Order, byte[] Request)? Next()
    {
        if (_next == _steps.Count && Error is not null && _steps[^1] != Aborts)
        {
            _steps.Add(Aborts);
        }

        IsRepeating = _next < _steps.Count;
        return IsRepeating ? (ReadOrder.Repeat(Verdict), _steps[_next]) : null;
    }

    /// <summary>Takes a message of the primary's answer to a step.</summary>
    public void Receive(Message message)
    {
        if (message.Type == 'E' && _steps[_next] != Fails)
        {
            Error ??= message.Bytes;
        }
        else if (message.Type == 'Z')
        {
            _next++;
            IsRepeating = false;
        }
    }
}
