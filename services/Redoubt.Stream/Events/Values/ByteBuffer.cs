using System.Globalization;
using System.Runtime.CompilerServices;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Events.Values;

/// <summary>A growing, reusable buffer. Unlike an <c>ArrayBufferWriter</c>, it can take back what was written.</summary>
internal sealed class ByteBuffer
{
    private const int FirstBytes = 256;
    private const int KeptBytes = 4 << 20;
    private const int MostBytes = 1 << 30;

    private byte[] _bytes = new byte[FirstBytes];

    /// <summary>Lower it to take bytes back, and raise it by what was written into <see cref="Reserve"/>'s span.</summary>
    public int Length { get; set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > KeptBytes)
        {
            _bytes = new byte[FirstBytes];
        }
    }

    /// <summary>Room for at least <paramref name="count"/> bytes after <see cref="Length"/>.</summary>
    /// <exception cref="StreamException">The buffer would exceed 1 GiB.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Reserve(int count)
    {
        if (count > _bytes.Length - Length)
        {
            Grow(count);
        }

        return _bytes.AsSpan(Length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(byte value)
    {
        Reserve(1)[0] = value;
        Length++;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        Length += bytes.Length;
    }

    /// <summary>Writes an integer of at most 64 bits in decimal.</summary>
    public void WriteNumber<T>(T value, ReadOnlySpan<char> format = default)
        where T : IUtf8SpanFormattable
    {
        _ = value.TryFormat(Reserve(20), out int written, format, CultureInfo.InvariantCulture);
        Length += written;
    }

    private void Grow(int count)
    {
        long needed = (long)Length + count;
        if (needed > MostBytes)
        {
            throw new StreamException(
                StreamReasons.EventTooLarge,
                "An event is larger than 1 GiB, which no destination takes; correct the row.");
        }

        Array.Resize(ref _bytes, (int)Math.Min(MostBytes, Math.Max(needed + FirstBytes, 2L * _bytes.Length)));
    }
}
