namespace Redoubt.Compute.Volume;

/// <summary>A copy knows log to be durable that recovery would cut off. Going on with the other copies would lose that log.</summary>
public sealed class TruncationRefusedException(string segment, string detail) : Exception(
    $"The volume is not opened, because {segment} contradicts its recovery: {detail}. "
    + "Keep every disk as it is, and see docs/operating/troubleshooting.md#a-refused-truncation.");
