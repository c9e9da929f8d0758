using Redoubt.Control.Status;

namespace Redoubt.Control.Replicas;

/// <summary>What is known of a replica that could be promoted.</summary>
/// <param name="Report">Its newest status; null when it has not answered.</param>
/// <param name="IsRequested">The user has asked for it as the primary.</param>
/// <param name="IsOutdated">It must be restarted to match the spec.</param>
/// <param name="IsDraining">Its node is cordoned, or it is about to be removed.</param>
public readonly record struct ReplicaCandidate(
    ComputeReport? Report, bool IsRequested = false, bool IsOutdated = false, bool IsDraining = false);
