namespace Redoubt.Control.Status;

/// <summary>The things in storage that hold data (docs/decisions/0227).</summary>
internal static class HoldingKinds
{
    /// <summary>The present state of a volume.</summary>
    public const string Volume = "volume";

    /// <summary>A branch's own pages and WAL, and what it reads of its ancestors.</summary>
    public const string Branch = "branch";

    /// <summary>The page versions at a snapshot's LSN.</summary>
    public const string Snapshot = "snapshot";

    /// <summary>WAL that the archive does not have yet.</summary>
    public const string Wal = "wal";
}
