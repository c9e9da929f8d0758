using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>The input of <see cref="VerifyPlan"/>.</summary>
/// <param name="Source">The cluster whose archive is verified; null: it is gone.</param>
/// <param name="Namesake">The cluster that has the scratch cluster's name, whoever made it; null: there is none.</param>
/// <param name="Now">UTC, in whole seconds.</param>
public sealed record VerifyView(DatabaseCluster? Source, DatabaseCluster? Namesake, DateTime Now)
{
    /// <summary>Pods, claims and Secrets of a cluster of that name, which may be gone.</summary>
    public IReadOnlyList<V1ObjectMeta> Parts { get; init; } = [];

    /// <summary>Why the API server has just refused the scratch cluster; null: it has not.</summary>
    public string? Refusal { get; init; }
}
