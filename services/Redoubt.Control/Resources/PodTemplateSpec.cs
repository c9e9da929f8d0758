using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>What pods of a kind have beside what Redoubt puts there.</summary>
public sealed record PodTemplateSpec
{
    /// <summary>Containers beside Redoubt's own, which is the first.</summary>
    [JsonPropertyName("containers")] public IList<V1Container>? Containers { get; init; }
    [JsonPropertyName("initContainers")] public IList<V1Container>? InitContainers { get; init; }
    [JsonPropertyName("volumes")] public IList<V1Volume>? Volumes { get; init; }

    /// <summary>Of Redoubt's own container.</summary>
    [JsonPropertyName("env")] public IList<V1EnvVar>? Env { get; init; }

    /// <inheritdoc cref="Env"/>
    [JsonPropertyName("envFrom")] public IList<V1EnvFromSource>? EnvFrom { get; init; }

    /// <inheritdoc cref="Env"/>
    [JsonPropertyName("volumeMounts")] public IList<V1VolumeMount>? VolumeMounts { get; init; }

    /// <summary>The same for a pod that does one thing and ends.</summary>
    public PodTemplateSpec WithoutContainers() => this with { Containers = null, InitContainers = null };
}
