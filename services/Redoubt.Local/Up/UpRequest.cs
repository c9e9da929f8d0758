using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>The options and the manifest of <c>up</c>. Null means not given; an option overrides the manifest.</summary>
/// <param name="Name">Used only for a new cluster.</param>
internal sealed record UpRequest(string Name)
{
    public int? Postgres { get; init; }

    public int? Copies { get; init; }

    public int? Groups { get; init; }

    public int? PageCopies { get; init; }

    public int? PageShards { get; init; }

    /// <summary>A pool's name or folder, or <c>none</c>.</summary>
    public string? StoragePool { get; init; }

    /// <summary>Each copy's quota in a storage pool; 0 means no quota.</summary>
    public long? StorageSizeBytes { get; init; }

    public int? Replicas { get; init; }

    public int? Port { get; init; }

    public bool? Tls { get; init; }

    /// <summary><c>password</c> or <c>trust</c>.</summary>
    public string? Auth { get; init; }

    public bool? Gateway { get; init; }

    public int? GatewayPort { get; init; }

    /// <summary>A duration, or <c>never</c>.</summary>
    public string? SleepAfter { get; init; }

    /// <summary>A number of backends, or <c>off</c>.</summary>
    public string? Pool { get; init; }

    /// <summary><c>primary</c>, <c>read-only</c> or <c>auto</c>.</summary>
    public string? Reads { get; init; }

    /// <summary>A duration, or <c>off</c>.</summary>
    public string? History { get; init; }

    public long? HistoryMaxBytes { get; init; }

    /// <summary>A duration, or <c>off</c>.</summary>
    public string? LoadHistory { get; init; }

    /// <summary>A URL, or <c>none</c>.</summary>
    public string? Archive { get; init; }

    /// <summary>File with the key of the cluster's own archive.</summary>
    public string? ArchiveKey { get; init; }

    public int? RetentionHours { get; init; }

    /// <summary>A URL, or <c>none</c>.</summary>
    public string? Peer { get; init; }

    /// <summary>A file, or <c>none</c>.</summary>
    public string? PeerKey { get; init; }

    /// <summary>File with the key of the archive in <c>spec.bootstrap.restore</c>.</summary>
    public string? RestoreKey { get; init; }

    /// <summary>A new cluster begins with an archive or a snapshot, whatever the manifest's <c>spec.bootstrap</c> says.</summary>
    public bool IsRestored { get; init; }

    /// <summary>A new cluster may be empty although its pool or its archive has data of its name.</summary>
    public bool StartsOver { get; init; }

    public Manifest? Manifest { get; init; }

    /// <summary>What the Secrets in the manifest's file give.</summary>
    public DesiredSecrets? Secrets { get; init; }
}
