namespace Redoubt.Control.Load;

/// <summary>A time without samples.</summary>
/// <param name="From">Its start.</param>
/// <param name="To">Its end.</param>
/// <param name="Reason">Why there are none.</param>
public sealed record LoadGap(DateTimeOffset From, DateTimeOffset To, LoadGapReason Reason);
