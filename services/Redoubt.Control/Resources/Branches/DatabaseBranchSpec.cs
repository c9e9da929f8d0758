using System.Text.Json.Serialization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>The desired state of a branch.</summary>
public sealed record DatabaseBranchSpec
{
    /// <summary>Name of the DatabaseCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")] public string Cluster { get; init; } = "";

    /// <summary>Name of the DatabaseBranch that it starts from; null: the cluster.</summary>
    [JsonPropertyName("parent")] public string? Parent { get; init; }

    /// <summary>Name of a DatabaseSnapshot of the cluster.</summary>
    [JsonPropertyName("snapshot")] public string? Snapshot { get; init; }

    /// <summary>In PostgreSQL's notation.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>RFC 3339.</summary>
    [JsonPropertyName("time")] public string? Time { get; init; }

    /// <summary>A newer major version, to which the branch is upgraded; null: its parent's.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; init; }

    /// <summary>What <see cref="PostgresSpec.Image"/> is for a cluster, for <see cref="PostgresVersion"/>.</summary>
    [JsonPropertyName("postgresImage")] public string? PostgresImage { get; init; }

    /// <summary>Each new value resets the branch once.</summary>
    [JsonPropertyName("reset")] public string? Reset { get; init; }

    /// <summary>Its lifetime from the creation or the last reset, such as <c>7d</c>; null: unlimited.</summary>
    [JsonPropertyName("expiresAfter")] public string? ExpiresAfter { get; init; }

    /// <summary>Whether expiry deletes the object too.</summary>
    [JsonPropertyName("deleteOnExpiry")] public bool DeleteOnExpiry { get; init; }

    /// <summary>Limit of what it adds to one copy, a Kubernetes quantity of bytes.</summary>
    [JsonPropertyName("maxSize")] public string MaxSize { get; init; } = "10Gi";

    /// <summary>Whether it is archived in the cluster's object store; null: it is not.</summary>
    [JsonPropertyName("backup")] public bool? Backup { get; init; }

    [JsonPropertyName("script")] public BranchScriptSpec? Script { get; init; }

    [JsonPropertyName("compute")] public BranchComputeSpec Compute { get; init; } = new();

    /// <summary><see cref="ExpiresAfter"/> as a time; null without one.</summary>
    public TimeSpan? Lifetime() => ExpiresAfter is null ? null : Duration.Parse(ExpiresAfter).Length;
}
