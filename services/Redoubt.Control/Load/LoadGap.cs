namespace Redoubt.Control.Load;

/// <summary>A time without samples.</summary>
public sealed record LoadGap(DateTimeOffset From, DateTimeOffset To, LoadGapReason Reason);
