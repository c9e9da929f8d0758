namespace Redoubt.Control.Streams;

/// <summary>The <c>/status</c> document of a change stream.</summary>
public sealed record ChangeStreamReport
{
    public string? Name { get; init; }

    /// <summary>One of <see cref="StreamStates"/>.</summary>
    public string? State { get; init; }

    /// <summary>One of <see cref="StreamReasons"/> while it waits or is stopped.</summary>
    public string? Reason { get; init; }

    /// <summary>One sentence: what it does, or what is wrong and what to do.</summary>
    public string? Message { get; init; }

    /// <summary>With <see cref="StreamReasons.Superseded"/>, the generation of the pod that has opened the destination.</summary>
    public long? SupersededBy { get; init; }

    /// <summary>The id of the other stream whose position the destination holds; null: it holds no other's.</summary>
    public Guid? DestinationOwner { get; init; }

    /// <summary>The LSN before which every commit is in the destination.</summary>
    public string? Position { get; init; }

    /// <summary>WAL between <see cref="Position"/> and the end of the log.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Age of the oldest commit that is not in the destination; 0 when there is none.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>Events that this process has committed.</summary>
    public long Events { get; init; }

    /// <summary>The WAL that the slot holds, as a share of what it may hold before it is lost.</summary>
    public double? SlotUsed { get; init; }

    /// <summary>One sentence while the slot is at risk, from half of what it may hold.</summary>
    public string? SlotWarning { get; init; }

    public IReadOnlyList<StreamTableReport>? Tables { get; init; }
}
