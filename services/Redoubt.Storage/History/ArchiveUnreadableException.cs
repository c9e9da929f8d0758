using Redoubt.Storage.Chain;

namespace Redoubt.Storage.History;

/// <summary>A question about the past needs the archive, which is away, damaged or not this volume's.</summary>
internal sealed class ArchiveUnreadableException(string why)
    : SegmentNotReadyException(NotReadyReason.Incomplete, $"the archive cannot be read: {why}");
