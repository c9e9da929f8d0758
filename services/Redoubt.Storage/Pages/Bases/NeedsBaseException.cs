using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>The answer depends on pages of a remote base that are neither copied nor fetched.</summary>
internal sealed class NeedsBaseException(KeyRange range)
    : SegmentNotReadyException(NotReadyReason.NotApplied, "this needs pages that the restore has not copied yet")
{
    public KeyRange Range => range;
}
