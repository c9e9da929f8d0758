namespace Redoubt.Control.Load;

/// <summary>A time without samples.</summary>
/// <param name="Reason">Why there are none.</param>
public sealed record LoadGap(DateTimeOffset From, DateTimeOffset To, LoadGapReason Reason);
