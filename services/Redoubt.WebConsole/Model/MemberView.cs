using Redoubt.Control.Status;

namespace Redoubt.WebConsole.Model;

/// <summary>A process or a pod of a cluster, as the console shows it.</summary>
public sealed record MemberView
{
    /// <summary>Its name, as the command <c>logs</c> takes it.</summary>
    public required string Name { get; init; }

    public required string Role { get; init; }

    /// <summary>One of <see cref="ProcessStates"/>. Storage has that of its worst segment, one of <see cref="SegmentStates"/>.</summary>
    public required string State { get; init; }

    public string? Message { get; init; }

    /// <summary>Its availability zone; null if it has none, as a local compute.</summary>
    public string? Zone { get; init; }

    public string? Node { get; init; }

    /// <summary>How often it has been started again.</summary>
    public int Restarts { get; init; }

    /// <summary>The LSN up to which a storage process has the WAL, or up to which a replica has replayed it.</summary>
    public string? Lsn { get; init => field = Reported.Lsn(value); }

    /// <summary>Durable WAL that a replica has not replayed.</summary>
    public long? LagBytes { get; init; }

    /// <summary>How far a replica, or a standby cluster's follower, is behind.</summary>
    public double? LagMs { get; init; }

    /// <summary>The time or LSN that a point-in-time replica shows.</summary>
    public string? AsOf { get; init; }

    /// <summary>The number of a gateway's client sessions.</summary>
    public int? Sessions { get; init; }

    /// <summary>The free space of a storage process.</summary>
    public DiskReport? Disk { get; init; }
}
