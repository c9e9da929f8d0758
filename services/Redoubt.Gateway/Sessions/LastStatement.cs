using System.Text;
using Redoubt.Control.Values;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;

namespace Redoubt.Gateway.Sessions;

/// <summary>The beginning of a pooled session's last request. It is read only when <c>pg_stat_activity</c> asks.</summary>
internal struct LastStatement
{
    // The default of track_activity_query_size.
    private const int MaxBytes = 1024;

    private byte[]? _bytes;
    private int _length;

    /// <summary>When the request began, as a <see cref="PostgresClock"/> time; 0 before the first.</summary>
    public long Began { get; private set; }

    /// <param name="messages">They begin with a whole header or none.</param>
    public void Note(ReadOnlySpan<byte> messages)
    {
        if (messages is [(byte)'Q' or (byte)'P' or (byte)'B' or (byte)'C', ..])
        {
            _length = Math.Min(messages.Length, MaxBytes);
            Began = PostgresClock.Now;
            _bytes = _bytes?.Length >= _length ? _bytes : new byte[Math.Min(_length + (_length / 2), MaxBytes)];
            messages[.._length].CopyTo(_bytes);
        }
    }

    /// <param name="image">Has the texts of prepared statements.</param>
    /// <param name="running">The request that a replica has, which may be one of several that came together; null without one.</param>
    public readonly byte[] Text(SessionImage image, byte[]? running)
    {
        ReadOnlySpan<byte> rest = running ?? _bytes.AsSpan(0, _length), text = default;
        bool isParsed = false;
        while (rest.Length > MessageTracker.HeaderBytes)
        {
            int size = Frames.SizeOfFirst(rest) is > 0 and var whole ? whole : rest.Length;
            var body = rest[MessageTracker.HeaderBytes..size];
            var first = Frames.TakeString(ref body);
            text = (char)rest[0] switch
            {
                'Q' => first,
                'P' => body,
                'B' when !isParsed => image.DefinitionOf(Encoding.Latin1.GetString(Frames.TakeString(ref body))),
                _ => text,
            };
            isParsed = rest[0] == 'P' || (isParsed && rest[0] != 'B');
            rest = rest[size..];
        }

        text = text[..Math.Min(text.Length, MaxBytes - 1)];
        return Frames.TakeString(ref text).ToArray();
    }
}
