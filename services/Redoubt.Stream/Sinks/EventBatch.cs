using System.Buffers;
using System.Runtime.InteropServices;

namespace Redoubt.Streaming.Sinks;

/// <summary>The events of one commit, in order, as UTF-8 JSON without line breaks in one reused buffer.</summary>
internal sealed class EventBatch
{
    private readonly List<BatchedEvent> _events = [];
    private int _end;

    /// <summary>Takes an event's key and then its value, which <see cref="Add"/> makes an event.</summary>
    public ArrayBufferWriter<byte> Bytes { get; } = new(64 << 10);

    public int Count => _events.Count;

    /// <summary>Valid until the batch changes.</summary>
    public ReadOnlySpan<BatchedEvent> Events => CollectionsMarshal.AsSpan(_events);

    /// <summary>Makes an event of all that was written since the last one: a key of the given length, and then the value.</summary>
    public void Add(string topic, EventPosition position, int keyLength)
    {
        _events.Add(new BatchedEvent(topic, position, _end, keyLength, Bytes.WrittenCount - _end - keyLength));
        _end = Bytes.WrittenCount;
    }

    public ReadOnlyMemory<byte> KeyOf(in BatchedEvent item) => Bytes.WrittenMemory.Slice(item.Offset, item.KeyLength);

    public ReadOnlyMemory<byte> ValueOf(in BatchedEvent item) => Bytes.WrittenMemory.Slice(item.Offset + item.KeyLength, item.ValueLength);

    /// <summary>Keeps only the first <paramref name="count"/> events. The batch must have more events than that.</summary>
    public void Rewind(int count)
    {
        _end = _events[count].Offset;
        _events.RemoveRange(count, _events.Count - count);
        Bytes.ResetWrittenCount();
        Bytes.Advance(_end);
    }

    public void Clear()
    {
        _events.Clear();
        Bytes.ResetWrittenCount();
        _end = 0;
    }
}
