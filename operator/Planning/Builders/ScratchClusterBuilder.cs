using k8s;
using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>Builds the short-lived cluster of a restore test.</summary>
public static class ScratchClusterBuilder
{
    /// <summary>On a scratch cluster: the name of the cluster whose archive it restores.</summary>
    public const string SourceLabel = "redoubt.dev/verifies";

    private const string Suffix = "-verify";
    private const int LongestName = 40;
    private const int HashLength = 6;

    /// <summary>The same for every run, because a cloud's trust policy names the ServiceAccount, which has this name too.</summary>
    public static string NameFor(string source) => source.Length + Suffix.Length <= LongestName
        ? source + Suffix
        : $"{source[..(LongestName - Suffix.Length - HashLength - 1)]}-{PodParts.Hash(source)[..HashLength]}{Suffix}";

    /// <summary>The cluster whose archive this one restores; null: it is no scratch cluster, even if it was copied from one.</summary>
    public static string? SourceOf(DatabaseCluster cluster) =>
        cluster.Metadata.Label(SourceLabel) is { } source && NameFor(source) == cluster.Metadata.Name ? source : null;

    /// <summary>A one-copy cluster at the end of the source's archive. It writes no archive, and its volume is not retained.</summary>
    public static DatabaseCluster Build(DatabaseCluster source, OperatorOptions options, DateTime now)
    {
        // Images, parameters, resources, pod templates and scheduling stay: a real restore would have them too.
        var spec = KubernetesJson.Deserialize<DatabaseClusterSpec>(KubernetesJson.Serialize(VersionView.Of(source, [], options).Spec));
        (spec.Upgrade, spec.History) = (null, null);
        spec.RemovePeer();
        spec.RemoveAccess();
        spec.InheritedMetadata?.Annotations = null;
        spec.Bootstrap = new BootstrapSpec
        {
            Restore = new RestoreSpec { ObjectStore = spec.ObjectStore!, VolumeId = source.Status!.VolumeId },
        };
        spec.Postgres.Parameters = spec.Postgres.Parameters is { } parameters ? SynchronousStandbys.Without(parameters) : null;
        (spec.ObjectStore, spec.Retention, spec.RestoreTo, spec.Promote, spec.Export) = (null, null, null, null, null);
        spec.Storage.Copies = 1;
        spec.Replicas = 0;
        spec.Paused = false;
        spec.Maintenance = null;
        spec.DeletionPolicy = "Delete";
        spec.Storage.StartAt(source.Status.StorageSize);

        // The only copy holds every shard, so its disk must be that many times larger.
        int shards = Math.Max(spec.Storage.PageShards ?? 1, source.Status.PageLayout?.PageShards ?? 1);
        (spec.Storage.PageCopies, spec.Storage.PageShards) = (null, null);
        decimal bytes = new ResourceQuantity(spec.Storage.Size).ToDecimal() * shards;
        spec.Storage.StartAt(new ResourceQuantity(bytes, 0, ResourceQuantity.SuffixFormat.BinarySI).ToString());

        // The scratch cluster has the source's data and passwords, so it admits no client. It needs no alerts either.
        spec.Postgres.PgHba = ["host all all all reject"];
        (spec.Roles, spec.Databases) = (null, null);
        (spec.Tls, spec.Monitoring) = (new TlsSpec(), new MonitoringSpec());
        (spec.Gateway, spec.SleepAfter, spec.PointInTimeReplicas) = (null, null, null);

        var metadata = Owners.Owned(source, NameFor(source.Metadata.Name));
        metadata.Labels = SelectedLabels(source.Metadata, options.ClusterSelector);
        metadata.Labels[SourceLabel] = source.Metadata.Name;
        metadata.Annotations = new Dictionary<string, string>
        {
            [Names.OperatorAnnotation] = new OperatorClaim(options.Name, now).ToString(),
        };
        return new DatabaseCluster { Metadata = metadata, Spec = spec };
    }

    /// <summary>The labels by which this operator selects the source, so that it selects the scratch cluster too.</summary>
    private static Dictionary<string, string> SelectedLabels(V1ObjectMeta source, string? selector)
    {
        string[] words = selector?.Split([',', '=', '!', '(', ')', '<', '>', ' ']) ?? [];
        return source.Labels?.Where(label => words.Contains(label.Key)).ToDictionary() ?? [];
    }
}
