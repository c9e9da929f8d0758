using Redoubt.Storage.Chain;

namespace Redoubt.Storage.History;

/// <summary>A history query needs the archive, which is unreachable, damaged or not this volume's.</summary>
internal sealed class ArchiveUnreadableException(string why)
    : SegmentNotReadyException(NotReadyReason.Incomplete, $"the archive cannot be read: {why}");
