using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>Extra containers, volumes and variables for the pods of one kind.</summary>
public sealed record PodTemplateSpec
{
    /// <summary>Containers beside Redoubt's own, which is the first.</summary>
    [JsonPropertyName("containers")] public IList<V1Container>? Containers { get; init; }
    [JsonPropertyName("initContainers")] public IList<V1Container>? InitContainers { get; init; }
    [JsonPropertyName("volumes")] public IList<V1Volume>? Volumes { get; init; }

    /// <summary>Added to Redoubt's own container.</summary>
    [JsonPropertyName("env")] public IList<V1EnvVar>? Env { get; init; }

    /// <inheritdoc cref="Env"/>
    [JsonPropertyName("envFrom")] public IList<V1EnvFromSource>? EnvFrom { get; init; }

    /// <inheritdoc cref="Env"/>
    [JsonPropertyName("volumeMounts")] public IList<V1VolumeMount>? VolumeMounts { get; init; }

    /// <summary>The template without extra containers, for a pod that runs one job and ends.</summary>
    public PodTemplateSpec WithoutContainers() => this with { Containers = null, InitContainers = null };
}
