using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// What storage pods are told of object stores. Keys are files, never variables or arguments: the kubelet renews them, storage reads them for every request, and a Secret
/// that is missing keeps the archive waiting, not the pod.
/// </summary>
public static class ObjectStoreParts
{
    private const string ArchiveFolder = "/etc/redoubt/archive";

    /// <summary>Where the keys of what a volume is made from are, or the certificate for it.</summary>
    public const string SourceFolder = "/etc/redoubt/source";
    private const string RestoreFolder = "/etc/redoubt/restore";
    private const string RestoreFile = "restore.json";

    /// <summary>Where what is committed goes.</summary>
    public static IEnumerable<V1EnvVar> Archive(DatabaseClusterSpec spec)
    {
        if (spec.ObjectStore is { } store)
        {
            foreach (var variable in Place(store, ArchiveFolder))
            {
                yield return variable;
            }

            if (spec.Retention is { } retention)
            {
                yield return PodParts.Env("REDOUBT_ARCHIVE_RETENTION_HOURS", Hours(retention).ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    /// <summary>What the volume is made from.</summary>
    public static IEnumerable<V1EnvVar> Restored(DatabaseClusterSpec spec) =>
        spec.Bootstrap is { Restore: null, Snapshot: null } ? [] : [PodParts.Env("REDOUBT_RESTORE_FILE", $"{RestoreFolder}/{RestoreFile}")];

    public static IEnumerable<V1VolumeMount> Mounts(DatabaseClusterSpec spec)
    {
        if (spec.ObjectStore is { } archive && NeedsFiles(archive))
        {
            yield return PodParts.Mount("archive", ArchiveFolder, readOnly: true);
        }

        if (spec.Bootstrap is not { Restore: null, Snapshot: null })
        {
            yield return PodParts.Mount("restore", RestoreFolder, readOnly: true);
            if (spec.Bootstrap.Restore is null || NeedsFiles(spec.Bootstrap.Restore.ObjectStore))
            {
                yield return PodParts.Mount("source", SourceFolder, readOnly: true);
            }
        }
    }

    public static IEnumerable<V1Volume> Volumes(DatabaseCluster cluster)
    {
        if (cluster.Spec.ObjectStore is { } archive && NeedsFiles(archive))
        {
            yield return Files("archive", archive);
        }

        if (cluster.Spec.Bootstrap is { Restore: null, Snapshot: null })
        {
            yield break;
        }

        yield return new V1Volume { Name = "restore", ConfigMap = new V1ConfigMapVolumeSource { Name = Names.RestoreObject(cluster.Metadata.Name, Names.StorageGeneration(cluster)) } };
        if (cluster.Spec.Bootstrap.Restore is not { } restore)
        {
            yield return PodParts.SourceTlsFiles("source", cluster.Status?.Restore?.Cluster ?? "", cluster.Status?.Restore?.StorageGeneration ?? 1);
        }
        else if (NeedsFiles(restore.ObjectStore))
        {
            yield return Files("source", restore.ObjectStore);
        }
    }

    /// <summary>The pod that finds a moment in an archive. It ends with the answer, or with a sentence.</summary>
    public static V1Pod Finder(DatabaseCluster cluster, RestoreSpec restore, long? userId, string image)
    {
        return PodParts.Hashed(cluster, new V1Pod
        {
            Metadata = Owners.Owned(cluster, Names.RestoreObject(cluster.Metadata.Name), Names.Restore),
            Spec = new V1PodSpec
            {
                ServiceAccountName = Names.ServiceAccount(cluster.Metadata.Name),
                AutomountServiceAccountToken = false,
                EnableServiceLinks = false,
                RestartPolicy = "Never",
                TerminationGracePeriodSeconds = 1,
                SecurityContext = PodParts.PodSecurity(userId),
                ImagePullSecrets = PodParts.PullSecrets(cluster),
                PriorityClassName = cluster.Spec.Scheduling?.PriorityClassName,
                NodeSelector = cluster.Spec.Scheduling?.NodeSelector,
                Tolerations = cluster.Spec.Scheduling?.Tolerations,
                Affinity = PodParts.NodeAffinity(cluster) is { } affinity ? new V1Affinity { NodeAffinity = affinity } : null,
                Containers =
                [
                    new V1Container
                    {
                        Name = Names.Restore,
                        Image = image,
                        ImagePullPolicy = cluster.Spec.Images.PullPolicy,
                        Command = ["/redoubt/Redoubt.Storage", "locate"],
                        TerminationMessagePolicy = "FallbackToLogsOnError",
                        Env =
                        [
                            .. Place(restore.ObjectStore, SourceFolder),
                            .. Optional("REDOUBT_RESTORE_VOLUME", restore.VolumeId),
                            .. Optional("REDOUBT_RESTORE_LSN", restore.Lsn),
                            .. Optional("REDOUBT_RESTORE_TIME", restore.Time),
                            .. Optional("REDOUBT_RESTORE_FOLLOW", restore.Follow == true ? "on" : null),
                            PodParts.Env("REDOUBT_ANSWER_FILE", "/dev/termination-log"),
                            PodParts.Env("REDOUBT_LOG_FORMAT", "json"),
                            PodParts.Env("DOTNET_EnableDiagnostics", "0"),
                        ],
                        Resources = PodParts.Resources(cluster.Spec.Storage.Resources),
                        SecurityContext = PodParts.ContainerSecurity(),
                        VolumeMounts = NeedsFiles(restore.ObjectStore) ? [PodParts.Mount("source", SourceFolder, readOnly: true)] : null,
                    },
                ],
                Volumes = NeedsFiles(restore.ObjectStore) ? [Files("source", restore.ObjectStore)] : null,
            },
        }, cluster.Spec.Storage.PodTemplate?.WithoutContainers());
    }

    /// <summary>The file from which storage learns what the volume is made from; see docs/processes.md.</summary>
    public static V1ConfigMap RestoreMap(DatabaseCluster cluster, string contents) => new()
    {
        Metadata = Owners.Owned(cluster, Names.RestoreObject(cluster.Metadata.Name, Names.StorageGeneration(cluster))),
        Data = new Dictionary<string, string> { [RestoreFile] = contents },
    };

    /// <summary>The store of a restore, as the pods reach it.</summary>
    public static (string Url, string? KeyFile) Source(ObjectStoreSpec store) =>
        (Url(store, SourceFolder), store.EncryptionSecretName is null ? null : $"{SourceFolder}/key");

    /// <summary>Hours of a time such as <c>35d</c> or <c>12h</c>.</summary>
    private static int Hours(string text) => int.Parse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture) * (text[^1] == 'd' ? 24 : 1);

    /// <summary>What computes are told of the archive that the cluster follows, or followed: whether it does, a label says.</summary>
    public static IEnumerable<V1EnvVar> Followed(DatabaseCluster cluster)
    {
        if (cluster.Spec.Bootstrap.Restore is { Follow: true, ObjectStore: { } store })
        {
            yield return PodParts.Env("REDOUBT_FOLLOW", Url(store, SourceFolder));
            yield return PodParts.Env("REDOUBT_FOLLOW_VOLUME", cluster.Status?.Restore?.VolumeId ?? "");
            if (store.EncryptionSecretName is not null)
            {
                yield return PodParts.Env("REDOUBT_FOLLOW_KEY_FILE", SourceFolder + "/key");
            }
        }
    }

    /// <summary>The keys for it.</summary>
    public static IEnumerable<V1Volume> FollowedKeys(DatabaseCluster cluster) =>
        cluster.Spec.Bootstrap.Restore is { Follow: true, ObjectStore: { } store } && NeedsFiles(store) ? [Files("source", store)] : [];

    private static bool NeedsFiles(ObjectStoreSpec store) => store.SecretName is not null || store.EncryptionSecretName is not null;

    private static IEnumerable<V1EnvVar> Place(ObjectStoreSpec store, string folder) =>
        [PodParts.Env("REDOUBT_ARCHIVE", Url(store, folder)), .. Optional("REDOUBT_ARCHIVE_KEY_FILE", store.EncryptionSecretName is null ? null : $"{folder}/key")];

    private static IEnumerable<V1EnvVar> Optional(string name, string? value) => value is null ? [] : [PodParts.Env(name, value)];

    private static string Url(ObjectStoreSpec store, string folder)
    {
        string[] access =
        [
            .. store.Endpoint is { } endpoint ? ["endpoint=" + Uri.EscapeDataString(endpoint)] : (string[])[],
            .. store.Region is { } region ? ["region=" + region] : (string[])[],
            .. store.SecretName is null ? (string[])[] : ["credentials=" + folder],
        ];
        return store.Url + (access.Length == 0 ? "" : "?" + string.Join('&', access));
    }

    private static V1Volume Files(string name, ObjectStoreSpec store)
    {
        var sources = new List<V1VolumeProjection>();
        if (store.SecretName is { } credentials)
        {
            sources.Add(Secret(credentials, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"));
        }

        if (store.EncryptionSecretName is { } encryption)
        {
            sources.Add(Secret(encryption, "key"));
        }

        return new V1Volume { Name = name, Projected = new V1ProjectedVolumeSource { DefaultMode = 0x120, Sources = sources } };
    }

    private static V1VolumeProjection Secret(string name, params string[] keys) =>
        new() { Secret = new V1SecretProjection { Name = name, Optional = true, Items = [.. keys.Select(k => new V1KeyToPath { Key = k, Path = k })] } };
}
