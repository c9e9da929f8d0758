using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Control.Replicas;

/// <summary>Which replica is promoted at a failover or switchover, and which ones get reads.</summary>
public static class ReplicaChoice
{
    /// <summary>A replica that lags more than this many milliseconds gets no reads through the read endpoint.</summary>
    public const double MaxReadLagMs = 10_000;

    /// <summary>
    /// The replica to promote: the requested one, else one that need not restart or move soon, and of those the one that has replayed
    /// the most WAL. The first wins a tie. Storage holds every commit, so the choice affects only how long the failover takes.
    /// </summary>
    /// <returns>Null when there is no replica.</returns>
    public static T? ForPromotion<T>(IEnumerable<T> replicas, Func<T, ReplicaCandidate> describe)
        where T : class =>
        replicas.Select(replica => (Replica: replica, Candidate: describe(replica)))
            .OrderByDescending(r => r.Candidate.IsRequested)
            .ThenBy(r => r.Candidate.IsOutdated)
            .ThenBy(r => r.Candidate.IsDraining)
            .ThenByDescending(r => Replayed(r.Candidate.Report))
            .Select(r => r.Replica)
            .FirstOrDefault();

    private static ulong Replayed(ComputeReport? report) =>
        report is { State: ProcessStates.Ready } && Lsn.TryParse(report.ReplayLsn, out var lsn) ? lsn.Value : 0;
}
