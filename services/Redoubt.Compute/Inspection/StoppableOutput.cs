using Redoubt.Processes;

namespace Redoubt.Compute.Inspection;

/// <summary>Writes to a pipe whose reader may never read. A blocked write cannot be cancelled, so a stop abandons it.</summary>
/// <param name="pipe">Unbuffered.</param>
/// <param name="stop">Ends this write and all later ones.</param>
internal sealed class StoppableOutput(Stream pipe, CancellationToken stop) : SequentialStream
{
    public override bool CanRead => false;

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // The caller may use its buffer again while an abandoned write still blocks.
        byte[] copy = buffer.ToArray();
        return new ValueTask(Task.Run(() => pipe.Write(copy), stop).WaitAsync(stop));
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
