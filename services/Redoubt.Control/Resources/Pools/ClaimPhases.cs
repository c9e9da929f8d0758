namespace Redoubt.Control.Resources;

/// <summary>The values of <see cref="PoolClaimStatus.Phase"/>.</summary>
internal static class ClaimPhases
{
    public const string Pending = "Pending", Starting = "Starting", Open = "Open", Stopped = "Stopped", Broken = "Broken";
    public const string Unreachable = "Unreachable";

    /// <summary>Its node has a tombstone for it.</summary>
    public const string Lost = "Lost";
}
