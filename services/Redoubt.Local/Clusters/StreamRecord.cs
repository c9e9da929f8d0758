using Redoubt.Control.Streams;

namespace Redoubt.Local.Clusters;

/// <summary>A stream as <c>streams/NAME/stream.json</c> keeps it.</summary>
/// <param name="Format">The file's format: one of <see cref="StreamFormats"/>.</param>
/// <param name="IsDeleting">It publishes no more, and goes once its slot, publication and pin are dropped.</param>
internal sealed record StreamRecord(int Format, StreamDefinition Definition, bool IsDeleting = false)
{
    public const int CurrentFormat = StreamFormats.Current;
}
