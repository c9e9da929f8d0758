using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>One copy as observed.</summary>
/// <param name="Index">From 0.</param>
/// <param name="Name">Name of its pod and its volume.</param>
/// <param name="Zone">Its zone, null when zones are unknown.</param>
/// <param name="Claim">Its volume, null when there is none.</param>
/// <param name="Pod">Its pod, null when there is none.</param>
/// <param name="Report">What its process says; null when it was never asked.</param>
/// <param name="Lagging">Groups whose segment here is behind as the writer sees it.</param>
public sealed record CopyState(
    int Index, string Name, string? Zone, V1PersistentVolumeClaim? Claim, V1Pod? Pod, PodReport? Report, IReadOnlySet<int> Lagging)
{
    /// <summary>Whether its pod is ready, by the kubelet's word or its own.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the process answers now with its segments.</summary>
    public bool Answers => Pod is not null && !Pod.IsTerminating() && Report is { IsReachable: true, Storage: { Seeding: null } };

    /// <summary>Progress of a process that is still restoring its segments; otherwise null.</summary>
    public SeedingReport? Seeding => Pod is not null && Report is { IsReachable: true } ? Report.Storage?.Seeding : null;

    /// <summary>What the segment of a group says, if the process answers.</summary>
    public SegmentReport? Segment(int group) => Answers ? Report!.Storage!.Segments.FirstOrDefault(s => s.Group == group) : null;

    /// <summary>Whether every segment that it holds has everything up to the volume durable LSN.</summary>
    public bool IsComplete(int groups) => IsReady && Enumerable.Range(0, groups).All(SegmentIsComplete);

    /// <summary>As workflows see it.</summary>
    internal CopyView View(int groups) => new(
        Name, IsReady, IsComplete(groups), Enumerable.Range(0, groups).Any(g => Segment(g)?.Hydrating is not null));

    /// <summary>Whether the segment of one group is complete, by its own word and the writer's. It may still copy a shard.</summary>
    private bool SegmentIsComplete(int group) =>
        Segment(group) is { State: SegmentStates.Complete } or { Shards.IsCopying: true } && !Lagging.Contains(group);


    /// <summary>Whether the segment of a group takes log.</summary>
    /// <param name="group">The group.</param>
    /// <param name="isNew">Whether no writer has opened the volume yet: then the segments still wait to join it.</param>
    public bool TakesLog(int group, bool isNew) => IsReady && (Segment(group)?.Shards?.IsIntact == true || Segment(group)?.State is SegmentStates.Complete or SegmentStates.Behind || (isNew && Segment(group)?.State == SegmentStates.Repairing));
}
