namespace Redoubt.Storage.Disks;

/// <summary>One limit that a root shares with its branches: a file system or a quota. All values are bytes.</summary>
/// <param name="Free">Negative beyond a quota.</param>
/// <param name="Low">With less free space the root is <see cref="DiskState.Low"/>.</param>
/// <param name="Tight">With less it is <see cref="DiskState.Tight"/>.</param>
internal readonly record struct SpaceLevel(long Free, long Low, long Tight)
{
    /// <summary>What branches may still take: down to halfway between the two thresholds.</summary>
    public long Spare => Free - ((Low + Tight) / 2);
}
