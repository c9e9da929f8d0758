using System.Collections.Frozen;
using Redoubt.Control.Environments;

namespace Redoubt.Control.Pools;

/// <summary>The variables of a storage process that a tenant of a pool has for itself. All others are its node's.</summary>
internal static class TenantVariables
{
    public static FrozenSet<string> All { get; } = FrozenSet.Create(
        StringComparer.Ordinal,
        Variables.Name, Variables.Index, Variables.Copies, Variables.WriteQuorum, Variables.ReadQuorum, Variables.Groups,
        Variables.PgVersion, Variables.Segments, Variables.TlsDir, Variables.Cluster, Variables.Fork, Variables.RestoreFile,
        Variables.Archive, Variables.RepairArchive, Variables.ArchiveKeyFile, Variables.ArchiveRetentionHours,
        Variables.HistoryWindowMs, Variables.HistoryMaxBytes, Variables.HistoryCeilingBytes, Variables.ScrubAtStart,
        "REDOUBT_ARCHIVE_BASE_MB", "REDOUBT_ARCHIVE_AUDIT_SECONDS", "REDOUBT_RESTORE_MB_PER_S", "REDOUBT_LOG_RETENTION_MB");
}
