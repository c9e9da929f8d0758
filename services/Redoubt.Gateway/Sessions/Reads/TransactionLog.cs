using System.Security.Cryptography;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>
/// The requests of a transaction that is open on a replica. The primary takes it over by repeating them, and the client sees none of that.
/// Answers that were read under the transaction's one snapshot must come out the same.
/// </summary>
internal sealed class TransactionLog : IDisposable
{
    private const int MaxBytes = 4 << 20;
    private const int BytesOfStep = 128;
    private const string Failure = "SELECT 'the transaction has failed on a replica'::pg_catalog.int4";

    private static readonly Step Fails = new(new MessageBuilder('Q').Text(Failure).ToArray(), Digest: null);

    // Without savepoints, so that no client goes on under another snapshot.
    private static readonly Step Aborts = new(new MessageBuilder('Q').Text($"ROLLBACK; BEGIN READ ONLY; {Failure}").ToArray(), null);

    private static readonly byte[] Changed = ErrorResponse.Build(
        "ERROR", "40001", "could not serialize access: the transaction had to leave its replica, and rows that it has read have changed");

    private readonly List<Step> _steps = [];
    private IncrementalHash? _hash;
    private int _bytes;
    private int _next;
    private long _began;

    public bool IsFull => _bytes > MaxBytes;

    /// <summary>Whether the primary is answering a step.</summary>
    public bool IsRepeating { get; set; }

    /// <summary>Why the transaction has failed on the primary. The client's waiting request gets this error.</summary>
    public byte[]? Error { get; private set; }

    /// <summary>Notes a request whose answer the client gets.</summary>
    public void Add(byte[] request, ReplicaAnswer answer)
    {
        for (var rest = answer.Verdict.HasSnapshot ? answer.Bytes.Span : []; Frames.SizeOfFirst(rest) is > 0 and var n; rest = rest[n..])
        {
            Hash(rest[..n]);
        }

        if (answer.Verdict.Began != _began)
        {
            ForgetRows();
        }

        _steps.Add(new Step(request, answer.Verdict.HasSnapshot ? _hash!.GetHashAndReset() : null));
        (_bytes, _began) = (_bytes + request.Length + BytesOfStep, answer.Verdict.Began);
    }

    /// <summary>The client has been told that the transaction has failed.</summary>
    public void Fail()
    {
        if (_steps[^1] != Fails)
        {
            _steps.Add(Fails);
        }
    }

    /// <summary>The next step for the primary; null after the last.</summary>
    /// <param name="isEnding">Whether the client first ends the transaction, so that no rows matter. Asked at the start.</param>
    public (byte[] Order, byte[] Request)? Next(Func<bool> isEnding)
    {
        if (_next == 0 && isEnding())
        {
            ForgetRows();
        }

        if (_next == _steps.Count && Error is not null && _steps[^1] != Aborts)
        {
            _steps.Add(Aborts);
        }

        IsRepeating = _next < _steps.Count;
        return IsRepeating ? (ReadOrder.Repeat(_began, withRows: IsCompared), _steps[_next].Request) : null;
    }

    /// <summary>Takes a message of the primary's answer to a step.</summary>
    public void Receive(Message message)
    {
        if (message.Type == 'E' && _steps[_next] != Fails)
        {
            Error ??= message.Bytes;
        }

        if (IsCompared)
        {
            Hash(message.Bytes);
        }

        if (message.Type == 'Z')
        {
            Error ??= IsCompared && !_hash!.GetHashAndReset().AsSpan().SequenceEqual(_steps[_next].Digest) ? Changed : null;
            (_next, IsRepeating) = (_next + 1, false);
        }
    }

    public void Dispose() => _hash?.Dispose();

    private bool IsCompared => _steps[_next].Digest is not null && Error is null;

    // What a transaction has read no longer matters once it ends, also if another follows at once, as after COMMIT AND CHAIN.
    private void ForgetRows()
    {
        for (int i = 0; i < _steps.Count; i++)
        {
            _steps[i] = _steps[i].Digest is null ? _steps[i] : _steps[i] with { Digest = null };
        }
    }

    private void Hash(ReadOnlySpan<byte> message)
    {
        if ((char)message[0] is not ('N' or 'S' or 'A'))
        {
            (_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)).AppendData(message);
        }
    }

    private sealed record Step(byte[] Request, byte[]? Digest);
}
