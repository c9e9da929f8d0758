namespace Redoubt.Control.Streams;

/// <summary>The <c>/status</c> document of a change stream.</summary>
public sealed record ChangeStreamReport
{
    public string? Name { get; init; }

    /// <summary>One of <see cref="StreamStates"/>.</summary>
    public string? State { get; init; }

    /// <summary>One of <see cref="StreamReasons"/> while the stream waits or is stopped.</summary>
    public string? Reason { get; init; }

    /// <summary>One sentence: what the stream is doing, or what is wrong and what to do.</summary>
    public string? Message { get; init; }

    /// <summary>With <see cref="StreamReasons.Superseded"/>: the generation of the later pod that has opened the destination.</summary>
    public long? SupersededBy { get; init; }

    /// <summary>If the destination holds the position of another stream, that stream's id; otherwise null.</summary>
    public Guid? DestinationOwner { get; init; }

    /// <summary>The LSN before which every commit is in the destination.</summary>
    public string? Position { get; init; }

    /// <summary>WAL between <see cref="Position"/> and the end of the log.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Age of the oldest commit that is not in the destination; 0 when there is none.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>Events that this process has committed.</summary>
    public long Events { get; init; }

    /// <summary>The WAL that the slot retains, as a fraction of the most that it may retain. Beyond that limit the slot is lost.</summary>
    public double? SlotUsed { get; init; }

    /// <summary>A warning of one sentence once <see cref="SlotUsed"/> has reached one half.</summary>
    public string? SlotWarning { get; init; }

    public IReadOnlyList<StreamTableReport>? Tables { get; init; }
}
