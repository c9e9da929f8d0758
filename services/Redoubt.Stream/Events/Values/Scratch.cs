namespace Redoubt.Streaming.Events.Values;

/// <summary>An empty buffer, borrowed from a per-thread pool until it is disposed of. Conversions nest, so there are several.</summary>
internal readonly ref struct Scratch
{
    [ThreadStatic]
    private static Stack<ByteBuffer>? _free;

    private Scratch(ByteBuffer buffer) => Buffer = buffer;

    public ByteBuffer Buffer { get; }

    public static Scratch Borrow() => new(_free is { Count: > 0 } free ? free.Pop() : new ByteBuffer());

    public void Dispose()
    {
        Buffer.Clear();
        (_free ??= []).Push(Buffer);
    }
}
