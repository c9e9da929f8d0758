using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Imports;

/// <summary>
/// Mounts the Secret and the order of an import or export in a primary or replica, after hashing. The pods of branches, streams and
/// point-in-time replicas never get them, and the operator never reads the Secret.
/// </summary>
internal static class ImportParts
{
    /// <summary>On a pod: the hash of its order.</summary>
    public const string OrderAnnotation = "redoubt.dev/import-hash";

    private const string Volume = "redoubt-import", Folder = ImportSpec.SecretFolder;

    /// <param name="secret">Null: any.</param>
    public static bool IsMounted(V1Pod pod, string? secret = null) =>
        pod.Spec.Volumes?.Any(v => v.Name == Volume && (secret is null || v.Secret?.SecretName == secret)) == true;

    /// <summary>Mounts all keys, so that the URI can name a CA. The Secret is optional: no failover may depend on it.</summary>
    public static void Mount(V1Pod pod, string secret, string orderKey, string orderHash)
    {
        var source = new V1SecretVolumeSource { SecretName = secret, DefaultMode = 0x120, Optional = true }; // 0440
        var container = pod.Spec.Containers[0];
        pod.Spec.Volumes.Add(new V1Volume { Name = Volume, Secret = source });
        container.VolumeMounts.Add(PodParts.Mount(Volume, Folder, readOnly: true));
        container.Env.Add(PodParts.Env(Variables.ImportFile, $"/etc/redoubt/postgres/{orderKey}"));
        container.Env.Add(PodParts.Env(Variables.ImportUriFile, $"{Folder}/{ImportSpec.UriKey}"));
        pod.Metadata.Annotations[OrderAnnotation] = orderHash;
    }
}
