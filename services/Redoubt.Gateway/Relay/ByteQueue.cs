using System.Buffers;

namespace Redoubt.Gateway.Relay;

/// <summary>A first-in, first-out queue of bytes. It holds a pooled buffer only while it is not empty.</summary>
internal sealed class ByteQueue
{
    private byte[] _buffer = [];
    private int _start;

    public int Length { get; private set; }

    public bool IsEmpty => Length == 0;

    /// <summary>The queued bytes. The span is valid until the queue changes.</summary>
    public ReadOnlySpan<byte> Span => _buffer.AsSpan(_start, Length);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_start + Length + bytes.Length > _buffer.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Length + bytes.Length);
            Span.CopyTo(larger);
            Release();
            _buffer = larger;
        }

        bytes.CopyTo(_buffer.AsSpan(_start + Length));
        Length += bytes.Length;
    }

    /// <summary>Removes bytes from the front, or all if there are fewer.</summary>
    public void Consume(int count)
    {
        _start += count;
        Length = Math.Max(0, Length - count);
        if (Length == 0)
        {
            Release();
        }
    }

    public void Clear() => Consume(Length);

    private void Release()
    {
        if (_buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = [];
        _start = 0;
    }
}
