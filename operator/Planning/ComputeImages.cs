using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>What a compute pod is made from.</summary>
/// <param name="Postgres">Image that PostgreSQL runs in.</param>
/// <param name="Agent">Image that the agent is copied from into the other one, which somebody else has built; null: that one has it.</param>
public sealed record ComputeImages(string Postgres, string? Agent = null)
{
    /// <summary>What a cluster shall have in the end.</summary>
    public static ComputeImages Wanted(DatabaseClusterSpec spec, OperatorOptions options)
    {
        var own = spec.Images.Compute ?? options.ComputeImages[spec.Postgres.Version];
        return spec.Postgres.Image is { } given ? new ComputeImages(given, own) : new ComputeImages(own);
    }

    /// <summary>What a pod has, whatever somebody else has put beside it.</summary>
    public static ComputeImages Of(V1Pod pod) =>
        new(pod.Spec.Containers.First(c => c.Name == Names.Compute).Image, pod.Spec.InitContainers?.FirstOrDefault(c => c.Name == Names.Agent)?.Image);

    /// <summary>What a status tells; null when it tells of none.</summary>
    public static ComputeImages? From(string? postgres, string? agent) => postgres is null ? null : new ComputeImages(postgres, agent);

    /// <inheritdoc />
    public override string ToString() => Postgres;
}
