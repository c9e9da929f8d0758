using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>The point up to which an archive is restored. The nested records are the only cases.</summary>
public abstract record RecoveryTarget
{
    private RecoveryTarget()
    {
    }

    /// <summary>All that is archived.</summary>
    public sealed record Latest : RecoveryTarget;

    /// <summary>Where a standby cluster begins to follow the archive.</summary>
    public sealed record Standby : RecoveryTarget;

    /// <summary>All records that end at or below an LSN.</summary>
    public sealed record AtLsn(Lsn Lsn) : RecoveryTarget;

    /// <summary>All transactions that ended at or before a time.</summary>
    public sealed record AtTime(DateTimeOffset Time) : RecoveryTarget;
}
