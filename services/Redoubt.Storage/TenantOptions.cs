using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Storage;

/// <summary>The settings of one copy of a root volume, which its branches share.</summary>
internal sealed record TenantOptions
{
    /// <summary>The id of the root volume, which is also the tenant's.</summary>
    public required string Volume { get; init; }

    /// <summary>The tenant's folder, which is on the same file system as the node's.</summary>
    public required string DataDir { get; init; }

    /// <summary>Which copy of the volume this is, from 0.</summary>
    public required int Index { get; init; }

    public required VolumeShape Shape { get; init; }

    public required PgVersion PgVersion { get; init; }

    /// <summary>The endpoints of all copies by index, this one included.</summary>
    public required IReadOnlyList<Uri> Segments { get; init; }

    /// <summary>The cluster's certificate and CA. Null turns TLS off, and every caller is trusted.</summary>
    public TlsIdentity? Tls { get; init; }

    /// <summary>The tenant's settings and quota in a pool; null if it is in no pool.</summary>
    public Pools.PoolShare? Share { get; init; }

    /// <summary>The file with the membership record, if this copy is the issuer. It is null if the operator or the supervisor is.</summary>
    public string? IssuerFile { get; init; }

    /// <summary>Names the snapshot or archive from which the root is restored; null: there is none.</summary>
    public string? RestoreFile { get; init; }

    /// <summary>The continuous archive; null: there is none.</summary>
    public ArchiveOptions? Archive { get; init; }

    /// <summary>The archive of a kept volume that has no <see cref="Archive"/>. It is only read, to restore a lost shard.</summary>
    public ArchiveOptions? RepairArchive { get; init; }

    /// <summary>How far back volumes keep page versions and WAL. With zero, only their writers' horizons decide.</summary>
    public TimeSpan HistoryWindow { get; init; }

    /// <summary>Size limit of that window, all groups and branches together; 0: a quarter of the volume.</summary>
    public long HistoryMaxBytes { get; init; }

    /// <summary>Bounds that quarter; 0: nothing does. Unlike <see cref="HistoryMaxBytes"/>, it does not count dropped tables.</summary>
    public long HistoryCeilingBytes { get; init; }
}
