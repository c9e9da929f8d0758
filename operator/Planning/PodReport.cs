using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>The newest answer of a pod's process, and since when it does not answer. A gateway, and one that never has answered, has neither report.</summary>
/// <param name="Storage">Of a storage pod: its last answer.</param>
/// <param name="Compute">Of a compute pod: its last answer.</param>
/// <param name="UnreachableSince">UTC; null while it answers.</param>
/// <param name="EarlierVdl">Of a compute pod: the VDL in the answer before this one.</param>
/// <param name="AckMs">Of a storage pod: how long it takes to make log durable, in the mean of some minutes; null while little is known.</param>
public sealed record PodReport(StorageReport? Storage, ComputeReport? Compute, DateTime? UnreachableSince, string? EarlierVdl = null, double? AckMs = null)
{
    public bool IsReachable => UnreachableSince is null;

    /// <summary>UTC: since when it answers again after a silence; null when it never was silent.</summary>
    public DateTime? BackSince { get; init; }

    /// <summary>Of a storage pod: bytes a second by which its volume fills; null while little is known.</summary>
    public double? FillRate { get; init; }

    /// <summary>UTC: when a primary last answered that it sleeps; null when it never has.</summary>
    public DateTime? AsleepAt { get; init; }

    /// <summary>Of a gateway that pools or sends reads to replicas: its last status, which is read less often than it is probed.</summary>
    public GatewayReport? Gateway { get; init; }

    /// <summary>
    /// Segments that a running writer has not on its stream, or whose log ends before the VDL of a second ago. A segment that
    /// has just started believes itself complete until somebody tells it of newer log; the writer knows better.
    /// </summary>
    public IEnumerable<(string Name, int Group)> Lagging()
    {
        if (!IsReachable || Compute is not { State: ProcessStates.Ready, Segments: { } segments })
        {
            yield break;
        }

        foreach (var segment in segments)
        {
            // A group's log ends with its own last record, which in an idle volume is before the VDL.
            if (!segment.Connected || (Lsn.TryParse(EarlierVdl, out var vdl) && Lsn.TryParse(segment.Scl, out var scl) && scl < vdl
                && segments.Any(peer => peer.Group == segment.Group && Lsn.TryParse(peer.Scl, out var end) && scl < end)))
            {
                yield return (segment.Name, segment.Group);
            }
        }
    }
}
