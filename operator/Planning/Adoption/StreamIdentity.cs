using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>The id of a change stream in its slot, publication and destination: the uid of its first object.</summary>
public static class StreamIdentity
{
    /// <summary>The stream's status, or the part of it that its record has saved.</summary>
    public static ChangeStreamStatus? Known(ChangeStream stream) =>
        stream.Status?.Slot is null ? ObjectRecord.On(stream).Stream ?? stream.Status : stream.Status;

    public static Guid Id(ChangeStream stream) =>
        Guid.TryParseExact(Known(stream)?.Slot?.Replace(StreamDefinition.SlotPrefix, "", StringComparison.Ordinal), "N", out var id)
            ? id
            : Guid.Parse(stream.Uid());

    public static string Slot(ChangeStream stream) => SlotOf(Id(stream));

    public static string SlotOf(Guid id) => $"{StreamDefinition.SlotPrefix}{id:N}";
}
