using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>The id by which a stream's slot, publication and destination know it: the uid of its first object.</summary>
public static class StreamIdentity
{
    /// <summary>The stream's status, or what its record has kept of that.</summary>
    public static ChangeStreamStatus? Known(ChangeStream stream) =>
        stream.Status?.Slot is null ? ObjectRecord.On(stream).Stream ?? stream.Status : stream.Status;

    public static Guid Id(ChangeStream stream) =>
        Guid.TryParseExact(Known(stream)?.Slot?.Replace(StreamDefinition.SlotPrefix, "", StringComparison.Ordinal), "N", out var id)
            ? id
            : Guid.Parse(stream.Uid());

    public static string Slot(ChangeStream stream) => SlotOf(Id(stream));

    public static string SlotOf(Guid id) => $"{StreamDefinition.SlotPrefix}{id:N}";
}
