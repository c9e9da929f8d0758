using Redoubt.Storage.Segments;

namespace Redoubt.Storage.History;

/// <summary>What the history reads of one segment.</summary>
internal sealed record GroupParts(SegmentContext Context, SegmentLedger Ledger, PageReads Reads);
