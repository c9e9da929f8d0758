using k8s;
using k8s.Models;
using Redoubt.Control.Pools;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning;

/// <summary>Presents a <see cref="TenantRun"/> to a cluster's plans as a storage pod (docs/decisions/0282).</summary>
internal sealed record TenantPod : V1Pod
{
    private TenantPod(V1Pod pod)
        : base(pod)
    {
    }

    /// <summary>The PoolClaim from which this pod was derived. Null for a pod that is yet to be started.</summary>
    public PoolClaim? Stored { get; private init; }

    /// <summary>Converts a storage pod. The hash covers only what a tenant has, so a new image restarts no tenant.</summary>
    public static TenantPod For(V1Pod pod, DateTime now)
    {
        var tenant = new TenantPod(pod);
        pod.Metadata.CreationTimestamp = now;
        var run = tenant.ToRun(0);
        pod.Metadata.Annotations[Names.SpecHashAnnotation] = PodParts.Hash(KubernetesJson.Serialize(new { run.Variables, run.Files }));
        return tenant;
    }

    /// <summary>Derives a pod from a claim's run and status. Returns null if the copy is stopped.</summary>
    public static TenantPod? Of(PoolClaim claim)
    {
        if (claim.Spec.Run is not { } run)
        {
            return null;
        }

        // The pod is pending until the node has accepted this run, because the node's answers are still about the previous run.
        var started = claim.Status is { PodAddress: not null } status && status.Run == run.Id ? status : null;
        var container = new V1Container { Name = Names.Storage, Env = [.. PodParts.Env(run.Variables?.AsEnumerable() ?? [])] };
        var pod = new V1Pod
        {
            Metadata = new()
            {
                Name = claim.Name(),
                NamespaceProperty = claim.Namespace(),
                Uid = $"{claim.Uid()}/{run.Id}",
                ResourceVersion = claim.ResourceVersion(),
                CreationTimestamp = run.StartedAt,
                Labels = run.Labels,
                Annotations = run.Annotations,
            },
            Spec = new() { NodeName = started?.Machine, Containers = [container], Volumes = [] },
            Status = started is null ? new() { Phase = "Pending" } : new()
            {
                Phase = "Running",
                PodIP = started.PodAddress,
                Conditions = [new() { Type = "Ready", Status = started.Phase == ClaimPhases.Open ? "True" : "False" }],
                ContainerStatuses = [new() { Name = Names.Storage, State = new() { Running = new() { StartedAt = run.StartedAt } } }],
            },
        };
        return new TenantPod(pod) { Stored = claim };
    }

    /// <summary>The path prefix of the routes on a pod's status port.</summary>
    public static string PathOf(V1Pod pod) =>
        pod is TenantPod { Stored: { } claim } ? $"/tenants/{claim.Volume()}" : (pod as SharedGatewayPod)?.Path ?? "";

    public TenantRun ToRun(long id)
    {
        var container = this.Container(Names.Storage);
        return new TenantRun
        {
            Id = id,
            StartedAt = Metadata.CreationTimestamp!.Value,
            Labels = Metadata.Labels,
            Annotations = Metadata.Annotations,
            Variables = container.Env.Where(each => each.Value is not null && TenantVariables.All.Contains(each.Name))
                .GroupBy(each => each.Name).ToDictionary(same => same.Key, same => same.Last().Value),
            Files =
            [
                .. container.VolumeMounts.Where(mount => mount.MountPath.StartsWith("/etc/redoubt/", StringComparison.Ordinal))
                    .SelectMany(mount => FilesOf(Spec.Volumes.FirstOrDefault(volume => volume.Name == mount.Name), mount.MountPath)),
            ],
        };
    }

    private static IEnumerable<TenantFile> FilesOf(V1Volume? volume, string folder)
    {
        const string Restore = ObjectStoreParts.RestoreFile;
        return volume switch
        {
            { Name: "restore", ConfigMap: { } map } => [new() { Path = $"{folder}/{Restore}", ConfigMap = map.Name, Key = Restore }],
            { Secret: { } secret } => Keys(secret.SecretName, secret.Items, secret.Optional),
            { Projected.Sources: { } all } => all.SelectMany(one => Keys(one.Secret?.Name, one.Secret?.Items, one.Secret?.Optional)),
            _ => [],
        };

        IEnumerable<TenantFile> Keys(string? secret, IList<V1KeyToPath>? items, bool? optional) => (items ?? []).Select(
            item => new TenantFile { Path = $"{folder}/{item.Path}", Secret = secret, Key = item.Key, Optional = optional == true });
    }
}
