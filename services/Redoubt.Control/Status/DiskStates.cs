namespace Redoubt.Control.Status;

/// <summary>Free space on the disk of a storage process.</summary>
public static class DiskStates
{
    public const string Ample = "ample";

    /// <summary>Space is low: page versions are kept for a shorter time.</summary>
    public const string Low = "low";

    /// <summary>Space is critically low: tables do not grow.</summary>
    public const string Tight = "tight";

    /// <summary>The disk is full: commits wait.</summary>
    public const string Full = "full";
}
