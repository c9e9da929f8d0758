using System.Buffers;

namespace Redoubt.Gateway.Relay;

/// <summary>Keeps the body of the last confirmed Parse of the unnamed statement, which no view of PostgreSQL shows.</summary>
internal sealed class UnnamedStatement
{
    /// <summary>The most bytes that are kept of one session's messages, confirmed or not.</summary>
    public const int MaxBytes = 1 << 20;

    private readonly Queue<Body> _unconfirmed = new();
    private Body? _confirmed;
    private Body _arriving;
    private int _arrived;
    private int _unconfirmedBytes;

    /// <summary>Whether the session has an unnamed statement that was too long to keep.</summary>
    public bool IsUnknown => _confirmed is { Bytes: null };

    /// <summary>The body of the last confirmed Parse; empty if there is none, or if it was too long to keep.</summary>
    public ReadOnlySpan<byte> Confirmed => _confirmed is { Bytes: { } bytes } body ? bytes.AsSpan(0, body.Length) : default;

    /// <summary>A message begins whose body has this length and starts with the empty name; <see cref="Append"/> gets the rest.</summary>
    public void Begin(int length)
    {
        bool fits = length <= MaxBytes - _unconfirmedBytes;
        _arriving = fits ? new Body(ArrayPool<byte>.Shared.Rent(length), length) : default;
        _unconfirmedBytes += _arriving.Length;
        _unconfirmed.Enqueue(_arriving);
        _arrived = 0;
        Append([0]);
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_arriving.Bytes is { } body)
        {
            bytes.CopyTo(body.AsSpan(_arrived));
            _arrived += bytes.Length;
        }
    }

    /// <summary>The server has accepted the oldest unconfirmed message.</summary>
    public void Confirm()
    {
        Drop();
        _confirmed = Next();
    }

    /// <summary>The server has refused or skipped the oldest unconfirmed message.</summary>
    public void Reject() => Release(Next());

    /// <summary>The server has dropped the statement.</summary>
    public void Drop()
    {
        Release(_confirmed.GetValueOrDefault());
        _confirmed = null;
    }

    public void TrimExcess() => _unconfirmed.TrimExcess();

    private static void Release(Body body)
    {
        if (body.Bytes is not null)
        {
            ArrayPool<byte>.Shared.Return(body.Bytes);
        }
    }

    private Body Next()
    {
        var body = _unconfirmed.Dequeue();
        _unconfirmedBytes -= body.Length;
        if (_unconfirmed.Count == 0)
        {
            // A message may be skipped while it still arrives.
            _arriving = default;
        }

        return body;
    }

    private readonly record struct Body(byte[]? Bytes, int Length);
}
