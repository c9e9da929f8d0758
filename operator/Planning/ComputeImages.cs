using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>What a compute pod is made from.</summary>
/// <param name="Postgres">Image that PostgreSQL runs in.</param>
/// <param name="Agent">Image that the agent is copied from into the other one, which somebody else has built; null: that one has it.</param>
/// <param name="Extensions">The extension images, as <see cref="ExtensionImages"/> writes them.</param>
public sealed record ComputeImages(string Postgres, string? Agent = null, string? Extensions = null)
{
    /// <summary>What a cluster shall have in the end.</summary>
    public static ComputeImages Wanted(DatabaseClusterSpec spec, OperatorOptions options)
    {
        var own = spec.Images.Compute ?? options.ComputeImages[spec.Postgres.Version];
        var images = spec.Postgres.Image is { } given ? new ComputeImages(given, own) : new ComputeImages(own);
        return images with { Extensions = ExtensionImages.ToJson(spec.Postgres.Extensions) };
    }

    /// <summary>What a pod has, whatever somebody else has put beside it.</summary>
    public static ComputeImages Of(V1Pod pod) =>
        new(pod.Spec.Containers.First(c => c.Name == Names.Compute).Image, pod.Spec.InitContainers?.FirstOrDefault(c => c.Name == Names.Agent)?.Image,
            pod.Container(Names.Compute).Env?.FirstOrDefault(e => e.Name == Variables.Extensions)?.Value);

    /// <summary>What the newest compute pod has by a status; null when that tells of none.</summary>
    public static ComputeImages? Newest(DatabaseClusterStatus? status) =>
        status?.ComputeImage is { } postgres ? new ComputeImages(postgres, status.AgentImage, status.Extensions) : null;

    /// <summary>What last served by a status; null when that tells of none.</summary>
    public static ComputeImages? LastGood(DatabaseClusterStatus? status) =>
        status?.LastGoodComputeImage is { } image ? new ComputeImages(image, status.LastGoodAgentImage, status.LastGoodExtensions) : null;

    /// <inheritdoc />
    public override string ToString() => Postgres;
}
