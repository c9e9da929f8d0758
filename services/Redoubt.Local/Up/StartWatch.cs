using System.Diagnostics.CodeAnalysis;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Decides when to stop waiting for a start: when the cluster is ready, or has served degraded for long enough.</summary>
internal sealed class StartWatch
{
    /// <summary>How long a start may take until the cluster serves. Any progress of a restore restarts the count.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>How long to wait for the other processes once the primary serves. The longer limit applies while one is starting.</summary>
    private static readonly TimeSpan DegradedTimeout = TimeSpan.FromSeconds(20), StartingTimeout = TimeSpan.FromSeconds(60);

    private readonly SeedingWatch _restore = new();
    private TimeSpan _advanced;
    private TimeSpan? _servesSince;

    /// <summary>At the last look, the cluster did not serve and the <see cref="Deadline"/> had passed.</summary>
    public bool IsOverdue { get; private set; }

    /// <param name="status">Null: the supervisor does not answer.</param>
    /// <param name="now">The time since the wait began.</param>
    public bool IsComplete([NotNullWhen(true)] ClusterStatus? status, TimeSpan now)
    {
        if (status is not null && _restore.HasAdvanced(status))
        {
            _advanced = now;
            _servesSince = null;
        }

        if (status is not { Phase: ClusterPhases.Degraded })
        {
            _servesSince = null;
            IsOverdue = now - _advanced >= Deadline;
            return status is { Phase: ClusterPhases.Ready or ClusterPhases.Sleeping }
                or { Processes: [{ State: ProcessStates.AwaitingCutover }, ..] };
        }

        _servesSince ??= now;
        return IsSettled(status) || now - _servesSince > (status.Processes.Any(IsStarting) ? StartingTimeout : DegradedTimeout);
    }

    /// <summary>Whether a process is in its first attempt to start, with no known obstacle.</summary>
    public static bool IsStarting(ClusterStatus.Member process) =>
        process is { Restarts: 0 } and ({ State: ProcessStates.Recovering } or { State: ProcessStates.Starting, Message: null });

    /// <summary>Whether some processes have failed or lack a standby, and all others are ready: waiting longer changes nothing.</summary>
    private static bool IsSettled(ClusterStatus status) =>
        (status.Processes.Any(p => p.State == ProcessStates.Failed || p.StandbyProblem is not null)
            || status.Incomplete is [{ Lost: true }, ..])
        && status.Processes.All(p => p.State is ProcessStates.Ready or ProcessStates.Sleeping or ProcessStates.Failed);
}
