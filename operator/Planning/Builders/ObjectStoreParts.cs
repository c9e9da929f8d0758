using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Wal;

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
    internal const string RestoreFile = "restore.json";

    /// <summary>A storage process's settings, with the archive that it writes and the source of its volume.</summary>
    public static StorageEnvironment WithStores(this StorageEnvironment settings, DatabaseCluster cluster)
    {
        settings = settings with { RestoreFile = VolumeOrigin.Of(cluster) is VolumeOrigin.New ? null : $"{RestoreFolder}/{RestoreFile}" };
        return cluster.Spec.ObjectStore is not { } store ? settings : settings with
        {
            Archive = store.UploadLocator(ArchiveFolder),
            ArchiveKeyFile = KeyFile(store, ArchiveFolder),
            ArchiveRetentionHours = cluster.Spec.RetentionHours(),
        };
    }

    public static IEnumerable<V1VolumeMount> Mounts(DatabaseCluster cluster) =>
        Volumes(cluster).Select(v => PodParts.Mount(v.Name, v.Name switch { "archive" => ArchiveFolder, "restore" => RestoreFolder, _ => SourceFolder }, readOnly: true));

    public static IEnumerable<V1Volume> Volumes(DatabaseCluster cluster)
    {
        if (cluster.Spec.ObjectStore is { } archive && NeedsFiles(archive))
        {
            yield return Files("archive", archive);
        }

        var origin = VolumeOrigin.Of(cluster);
        if (origin is VolumeOrigin.New)
        {
            yield break;
        }

        yield return new V1Volume { Name = "restore", ConfigMap = new V1ConfigMapVolumeSource { Name = Names.RestoreObject(cluster.Metadata.Name, Names.StorageGeneration(cluster)) } };
        if (origin is VolumeOrigin.Snapshot snapshot)
        {
            yield return PodParts.SourceTlsFiles("source", snapshot.Holder ?? "", cluster.Status?.Restore?.StorageGeneration ?? 1);
        }
        else if (origin.Store is { } store && NeedsFiles(store))
        {
            yield return Files("source", store);
        }
    }

    /// <summary>The pod that finds a moment in an archive. It ends with the answer, or with a sentence.</summary>
    /// <remarks>With <paramref name="earlierOf"/> it looks for an <see cref="EarlierArchive"/> of that name instead.</remarks>
    public static V1Pod Finder(
        DatabaseCluster cluster, RestoreSpec restore, long? userId, string image, string? prove = null, string? earlierOf = null)
    {
        string name = earlierOf is null ? Names.RestoreObject(cluster.Metadata.Name) : Names.ArchiveCheck(cluster.Metadata.Name);
        return PodParts.Hashed(cluster, new V1Pod
        {
            Metadata = Owners.Owned(cluster, name, Names.Restore).WithIdentityFor(restore.ObjectStore),
            Spec = PodParts.Spec(cluster, Names.Restore, userId) with
            {
                RestartPolicy = "Never",
                TerminationGracePeriodSeconds = 1,
                Affinity = PodParts.NodeAffinity(cluster, Names.Restore) is { } affinity ? new V1Affinity { NodeAffinity = affinity } : null,
                Containers =
                [
                    PodParts.Container(cluster) with
                    {
                        Name = Names.Restore,
                        Image = image,
                        Command = ["/redoubt/Redoubt.Storage", "locate"],
                        Env =
                        [
                            PodParts.Env(Variables.Archive, restore.ObjectStore.Locator(SourceFolder)),
                            .. Optional(Variables.ArchiveKeyFile, KeyFile(restore.ObjectStore, SourceFolder)),
                            .. Optional(Variables.RestoreVolume, restore.VolumeId),
                            .. Optional(Variables.RestoreLsn, restore.Lsn),
                            .. Optional(Variables.RestoreTime, restore.Time),
                            .. Optional(Variables.RestoreFollow, restore.Follow == true ? "on" : null),
                            .. Optional(Variables.RestoreProve, prove),
                            .. Optional(Variables.Cluster, earlierOf),
                            .. Optional(Variables.RestoreUnverified, cluster.Metadata.Annotation(LocatedTarget.AllowUnverified) == "yes" ? "on" : null),
                            PodParts.Env(Variables.AnswerFile, "/dev/termination-log"),
                            PodParts.Env(Variables.LogFormat, "json"),
                            PodParts.Env("DOTNET_EnableDiagnostics", "0"),
                        ],
                        Resources = PodParts.Resources(cluster.Spec.Storage.Resources),
                        VolumeMounts = NeedsFiles(restore.ObjectStore) ? [PodParts.Mount("source", SourceFolder, readOnly: true)] : null,
                    },
                ],
                Volumes = NeedsFiles(restore.ObjectStore) ? [Files("source", restore.ObjectStore)] : null,
            },
        }, cluster.Spec.Storage.PodTemplate?.WithoutContainers());
    }

    /// <summary>The file from which storage learns what the volume is made from; see docs/reference/configuration.md.</summary>
    public static V1ConfigMap RestoreMap(DatabaseCluster cluster, RestoreDocument document) => new()
    {
        Metadata = Owners.Owned(cluster, Names.RestoreObject(cluster.Metadata.Name, Names.StorageGeneration(cluster))),
        Data = new Dictionary<string, string> { [RestoreFile] = document.ToJson() },
    };

    /// <summary>A recovery target in the store of a restore, as the pods reach it.</summary>
    public static ArchivePoint Point(ObjectStoreSpec store, Lsn @base, Lsn at) =>
        new(store.Locator(SourceFolder), KeyFile(store, SourceFolder), @base.Value, at.Value);

    /// <summary>What computes are told of the archive that the cluster follows, or followed: whether it does, a label says.</summary>
    public static ComputeEnvironment WithFollowed(this ComputeEnvironment settings, DatabaseCluster cluster) =>
        VolumeOrigin.Of(cluster) is not VolumeOrigin.Following { Store: { } store } ? settings : settings with
        {
            Follow = store.Locator(SourceFolder),
            FollowVolume = cluster.Status?.Restore?.VolumeId ?? "",
            FollowKeyFile = KeyFile(store, SourceFolder),
        };

    /// <summary>The keys for it.</summary>
    public static IEnumerable<V1Volume> FollowedKeys(DatabaseCluster cluster) =>
        VolumeOrigin.Of(cluster) is VolumeOrigin.Following { Store: { } store } && NeedsFiles(store) ? [Files("source", store)] : [];

    /// <summary>
    /// Labels a pod that reaches Azure without a key: AKS's webhook gives a token to no other. The label is not in the pod's hash, but the
    /// stores' settings are, so a pod that comes to need it is replaced.
    /// </summary>
    public static V1ObjectMeta WithIdentityFor(this V1ObjectMeta pod, params ObjectStoreSpec?[] stores)
    {
        if (stores.Any(store => store?.Credentials() is [] && store.IsAzure()))
        {
            pod.Labels["azure.workload.identity/use"] = "true";
        }

        return pod;
    }

    internal static bool NeedsFiles(ObjectStoreSpec store) => store.Credentials() is not [] || store.Encryption() is not null || store.Authority() is not null;

    internal static string? KeyFile(ObjectStoreSpec store, string folder) => store.Encryption() is null ? null : $"{folder}/key";

    private static IEnumerable<V1EnvVar> Optional(string name, string? value) => value is null ? [] : [PodParts.Env(name, value)];

    internal static V1Volume Files(string name, ObjectStoreSpec store)
    {
        var sources = store.Credentials().GroupBy(file => file.Source.Name).Select(files => Secret([.. files])).ToList();
        if (store.Encryption() is { } encryption)
        {
            sources.Add(Secret(("key", encryption)));
        }

        if (store.Authority() is { } authority)
        {
            sources.Add(Secret(("ca.crt", authority)));
        }

        return new V1Volume { Name = name, Projected = new V1ProjectedVolumeSource { DefaultMode = 0x120, Sources = sources } };
    }

    /// <summary>Files that all come from one Secret.</summary>
    private static V1VolumeProjection Secret(params (string File, KeyReference Source)[] files) => new()
    {
        Secret = new V1SecretProjection
        {
            Name = files[0].Source.Name,
            Optional = true,
            Items = [.. files.Select(file => new V1KeyToPath { Key = file.Source.Key, Path = file.File })],
        },
    };
}
