namespace Redoubt.Compute.Volume;

/// <summary>A segment obeys a newer writer than the caller.</summary>
public sealed class StaleEpochException(string segment, ulong epoch, string detail)
    : Exception($"{segment} no longer accepts epoch {epoch}: {detail}");
