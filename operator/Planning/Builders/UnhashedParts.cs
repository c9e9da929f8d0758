using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// Adds settings to a new pod after its hash is taken, so that no running pod is replaced for lacking them. Values from the spec
/// (<c>resources</c>, <c>podTemplate.env</c>) take precedence.
/// </summary>
internal static class UnhashedParts
{
    private const string EphemeralStorage = "ephemeral-storage";
    private const string OtlpEndpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>The share of the disk that the agent keeps free. By default the kubelet evicts pods below 15% on the image disk.</summary>
    private const string KeepFreePercent = "20";

    /// <summary>The share of traces that is sampled. It is low because a commit has two spans on every storage copy.</summary>
    private const string SampledShare = "0.01";

    public static void AddTo(V1Pod pod, DatabaseCluster cluster, OperatorOptions options, IReadOnlyList<Refusal> refusals)
    {
        var container = pod.Spec.Containers[0];
        if (pod.IsCompute() || pod.Role() == Names.Stream)
        {
            Default(container, Variables.DiskKeepFreePercent, KeepFreePercent);
            RequestDisk(container, cluster, refusals);
            BindToNamespace(container, pod.Namespace());
            ZoneFile.AddTo(pod, container);
        }

        if (pod.Role() is not (Names.Restore or Names.Reserve))
        {
            Trace(container, pod.Metadata, $"redoubt.cluster={cluster.Metadata.Name}", options);
        }
    }

    /// <summary>For a node or a gateway of a storage pool.</summary>
    /// <returns>The same pod.</returns>
    public static V1Pod OfPool(V1Pod pod, string pool, OperatorOptions options)
    {
        Trace(pod.Spec.Containers[0], pod.Metadata, $"redoubt.pool={pool}", options);
        return pod;
    }

    /// <summary>
    /// Requests ephemeral storage for the part of the cache that the agent keeps even on a full node. Reserving the whole cache could leave
    /// computes without a node. The request is left out if a LimitRange or a quota has refused it.
    /// </summary>
    private static void RequestDisk(V1Container container, DatabaseCluster cluster, IReadOnlyList<Refusal> refusals)
    {
        if (container.Resources?.Limits?.ContainsKey(EphemeralStorage) == true
            || refusals.Any(r => r.IsAboutPods && r.Error.Message.Contains(EphemeralStorage, StringComparison.Ordinal)))
        {
            return;
        }

        long mb = Math.Clamp(PostgresConfigBuilder.CacheMb(cluster.Spec), 1, ComputeEnvironment.AssuredDiskMb);
        var requests = container.Resources?.Requests?.ToDictionary() ?? [];
        requests.TryAdd(EphemeralStorage, new ResourceQuantity($"{mb}Mi"));
        container.Resources = new V1ResourceRequirements { Requests = requests, Limits = container.Resources?.Limits };
    }

    /// <summary>A pod restored into another namespace still has the addresses and certificates of the original's storage.</summary>
    private static void BindToNamespace(V1Container container, string ns)
    {
        if (Default(container, Variables.Namespace, ns))
        {
            var own = new V1EnvVarSource { FieldRef = new() { ApiVersion = "v1", FieldPath = "metadata.namespace" } };
            container.Env.Add(new V1EnvVar { Name = Variables.PodNamespace, ValueFrom = own });
        }
    }

    private static void Trace(V1Container container, V1ObjectMeta pod, string owner, OperatorOptions options)
    {
        if (options.OtlpEndpoint is { } endpoint && Default(container, OtlpEndpoint, endpoint))
        {
            Default(container, "OTEL_EXPORTER_OTLP_PROTOCOL", options.OtlpProtocol ?? "grpc");
            if (Default(container, "OTEL_TRACES_SAMPLER", "parentbased_traceidratio"))
            {
                Default(container, "OTEL_TRACES_SAMPLER_ARG", SampledShare);
            }
        }

        if (container.Env.Any(e => e.Name == OtlpEndpoint))
        {
            string attributes = $"k8s.namespace.name={pod.NamespaceProperty},k8s.pod.name={pod.Name},{owner}";
            Default(container, "OTEL_RESOURCE_ATTRIBUTES", attributes);
        }
    }

    /// <returns>Whether the variable was not set before.</returns>
    public static bool Default(V1Container container, string name, string value)
    {
        if (container.Env.Any(e => e.Name == name))
        {
            return false;
        }

        container.Env = [.. container.Env, PodParts.Env(name, value)];
        return true;
    }
}
