using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage;

/// <summary>The settings of one volume on this node: a tenant's root, or one of its branches.</summary>
internal sealed record VolumeOptions
{
    private const long BranchLogRetentionBytes = 128 << 20;

    /// <summary>A log file takes at most the size limit divided by this.</summary>
    private const int LogFileParts = 64;

    public required NodeOptions Node { get; init; }

    public required TenantOptions Tenant { get; init; }

    public required string Volume { get; init; }

    public required string DataDir { get; init; }

    /// <summary>The volume's major version. An upgraded branch has a newer one than its root.</summary>
    public required PgVersion PgVersion { get; init; }

    public required int LogFileBytes { get; init; }

    /// <summary>Under load the log files grow up to so many bytes, and no spares are kept. 0: all have one size.</summary>
    public int LogFilesGrowTo { get; init; }

    public required long LogRetentionBytes { get; init; }

    public required int QuarantineAfter { get; init; }

    public string? RestoreFile { get; init; }

    public string Name => Node.Name;

    public TimeProvider Time => Node.Time;

    public int Index => Tenant.Index;

    public VolumeShape Shape => Tenant.Shape;

    public static VolumeOptions ForRoot(NodeOptions node, TenantOptions tenant) => new()
    {
        Node = node,
        Tenant = tenant,
        Volume = tenant.Volume,
        DataDir = tenant.DataDir,
        PgVersion = tenant.PgVersion,
        LogFileBytes = tenant.Share is null ? node.LogFileBytes : NodeOptions.MinLogFileBytes,
        LogFilesGrowTo = tenant.Share is null ? 0 : node.LogFileBytes,
        LogRetentionBytes = node.LogRetentionBytes,
        QuarantineAfter = node.QuarantineAfter,
        RestoreFile = tenant.RestoreFile,
    };

    /// <summary>Returns how large the log files of a volume with a size limit may grow, rounded down to whole MiB.</summary>
    public int LargestLogFile(long limit) => (int)Math.Clamp(limit / LogFileParts / Shape.Groups >> 20 << 20, LogFileBytes, LogFilesGrowTo);

    /// <summary>The settings of a branch of the same tenant. Without a version of its own it has the root's.</summary>
    public VolumeOptions ForBranch(string volume, string folder, PgVersion? version) => new()
    {
        Node = Node,
        Tenant = Tenant,
        Volume = volume,
        DataDir = folder,
        PgVersion = version ?? Tenant.PgVersion,
        LogFileBytes = NodeOptions.MinLogFileBytes,
        LogFilesGrowTo = Math.Max(Node.LogFileBytes, NodeOptions.MinLogFileBytes),
        LogRetentionBytes = Math.Min(Node.LogRetentionBytes, BranchLogRetentionBytes),

        // A branch is never quarantined. Its compute can store WAL that fails redo, which says nothing about the disk.
        QuarantineAfter = 0,
    };
}
