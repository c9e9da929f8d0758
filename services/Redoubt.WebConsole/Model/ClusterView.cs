using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.WebConsole.Model;

/// <summary>A cluster's current state, as the console shows it. A null member is not known, or does not apply.</summary>
public sealed record ClusterView
{
    /// <summary>One of <see cref="ClusterPhases"/>, perhaps with a reason: <c>Degraded: segments</c>.</summary>
    public required string Phase { get; init; }

    public string? Message { get; init => field = Reported.WithoutObjectKeys(value); }

    public int? Postgres { get; init; }

    /// <summary>The epoch under which the primary has opened the volume.</summary>
    public long? Epoch { get; init; }

    /// <summary>The volume durable LSN (VDL), up to which a write quorum has the WAL.</summary>
    public string? DurableLsn { get; init => field = Reported.Lsn(value); }

    /// <summary>The number of storage copies that hold the WAL.</summary>
    public required int Copies { get; init; }

    /// <summary>The number of copies that must have a commit.</summary>
    public required int WriteQuorum { get; init; }

    /// <summary>The primary, the replicas, the gateways and every storage process, also those that do not run.</summary>
    public required IReadOnlyList<MemberView> Members { get; init; }

    /// <summary>How an application connects; null if the cluster has no address now.</summary>
    public ConnectionView? Connection { get; init; }

    public IReadOnlyList<PoolReport> Pools { get; init; } = [];

    public IReadOnlyList<StreamView> Streams { get; init; } = [];

    /// <summary>The error that prevented listing <see cref="Streams"/>; null if they were listed.</summary>
    public string? StreamsProblem { get; init; }

    /// <summary>When an operator last reconciled the cluster, if that is too long ago. The status may be that old.</summary>
    public DateTimeOffset? UnattendedSince { get; init; }

    /// <summary>The operator has not yet reported on the latest change of the spec, so the status describes an earlier one.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Null: the cluster has no archive.</summary>
    public ArchiveView? Archive { get; init; }

    /// <summary>Null: the cluster has no history window.</summary>
    public HistoryWindowView? History { get; init; }

    /// <summary>A sentence for each problem that the phase and the members above do not tell, such as a collation mismatch.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>A sentence for each piece of work under way, such as an import or a major upgrade.</summary>
    public IReadOnlyList<string> Activities { get; init; } = [];
}
