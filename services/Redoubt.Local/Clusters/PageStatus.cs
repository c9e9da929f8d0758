using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Clusters;

/// <summary>What the holders of the pages mean for a local cluster's status.</summary>
internal static class PageStatus
{
    /// <summary>A process that only lacks pages is not down. It is complete too if a change of the layout is the cause.</summary>
    public static StorageReport? Shown(StorageReport? report, PagePlacement? pages) =>
        report is { Segments: [{ Shards.IsCopying: true } segment] }
            ? report with
            {
                State = ProcessStates.Ready,
                Segments = [pages!.IsChanging(segment) ? segment with { State = SegmentStates.Complete } : segment],
            }
            : report;

    /// <summary>Adds a shortage of holders to the phase and the message.</summary>
    public static (string Phase, string? Message) Judge((string Phase, string? Message) rest, Inventory inventory)
    {
        var (phase, message) = Judge(rest, inventory.Pages);
        return inventory.Shortage is { } shortage && phase is ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Degraded
            ? (ClusterPhases.Degraded, message is null ? shortage : $"{message}; {shortage}")
            : (phase, message);
    }

    private static (string Phase, string? Message) Judge((string Phase, string? Message) rest, PagePlacement? pages) =>
        pages?.Shortage is not { } shortage ? rest : rest.Phase switch
        {
            ClusterPhases.Starting when pages.FewestServing > 0 || !pages.AllAnswer => rest,
            ClusterPhases.Starting or ClusterPhases.Failed or ClusterPhases.Unavailable => (rest.Phase, $"{rest.Message}; {shortage}"),
            _ when pages.FewestServing == 0 => (ClusterPhases.Unavailable, shortage),
            _ => (ClusterPhases.Degraded, rest.Message is null ? shortage : $"{rest.Message}; {shortage}"),
        };
}
