using Redoubt.Control.Streams;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>A change stream, as <c>stream status -o json</c> prints it.</summary>
public sealed record StreamListing
{
    /// <summary>The <see cref="State"/> while its process does not run.</summary>
    public const string Down = "Down";

    /// <summary>The <see cref="State"/> until its slot, publication and pin are dropped.</summary>
    public const string Deleting = "Deleting";

    public required string Name { get; init; }

    /// <summary>The source database. It is null, like the destination and the slot, if the stream's file cannot be read.</summary>
    public string? Database { get; init; }

    /// <summary>The URL of its destination, as <c>--to</c> takes it.</summary>
    public string? Destination { get; init; }

    /// <summary>One of <see cref="StreamStates"/>, <see cref="Down"/> or <see cref="Deleting"/>.</summary>
    public required string State { get; init; }

    /// <summary>One of <see cref="StreamReasons"/> while it waits or is stopped.</summary>
    public string? Reason { get; init; }

    /// <summary>What it does, or what is wrong and what to do.</summary>
    public string? Message { get; init => field = value is null ? null : CommandName.AsTyped(value); }

    /// <summary>The LSN before which every commit is in the destination.</summary>
    public string? Position { get; init; }

    /// <summary>WAL between <see cref="Position"/> and the end of the log.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Age of the oldest commit that is not in the destination.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>Events committed since its process started.</summary>
    public long Events { get; init; }

    /// <summary>The WAL that its slot holds, as a share of what it may hold.</summary>
    public double? SlotUsed { get; init; }

    /// <summary>One sentence while the slot is at risk.</summary>
    public string? SlotWarning { get; init; }

    /// <summary>The name of its replication slot and its publication.</summary>
    public string? Slot { get; init; }

    /// <summary>It publishes all tables, also those created later.</summary>
    public bool AllTables { get; init; }

    /// <summary>Whether keys and values carry their Kafka Connect schema.</summary>
    public bool IncludeSchema { get; init; }

    /// <summary>One of <see cref="DecimalHandlings"/>.</summary>
    public string? DecimalHandling { get; init; }

    public bool SkipTruncates { get; init; }

    /// <summary>The stream's tables. Until its process reports, these are the definition's tables, in the state <c>Unknown</c>.</summary>
    public IReadOnlyList<StreamTableReport> Tables { get; init; } = [];

    public int? Pid { get; init; }

    /// <summary>Process id of its reader's agent.</summary>
    public int? ReaderPid { get; init; }

    /// <summary>URL of its metrics.</summary>
    public string? Metrics { get; init; }

    /// <summary>Whether every later commit to its tables becomes a change event.</summary>
    internal bool HasStartingPoint =>
        Position is not null && Tables.All(table => table.State is not (StreamTableStates.Pending or "Unknown"));

    internal string Summary => $"{State}{(Reason is null ? "" : $" ({Reason})")}{(Message is null ? "" : $": {Message}")}";

    /// <summary>What is known of a stream without its process.</summary>
    internal static StreamListing Of(StreamRecord record, string state, string? message) => new()
    {
        Name = record.Definition.Name,
        Database = record.Definition.Database,
        Destination = StreamDestination.Show(record.Definition),
        State = record.IsDeleting ? Deleting : state,
        Message = message,
        Slot = record.Definition.Slot,
        IncludeSchema = record.Definition.IncludeSchema,
        DecimalHandling = record.Definition.DecimalHandling ?? DecimalHandlings.Precise,
        SkipTruncates = record.Definition.SkipTruncates,
        AllTables = record.Definition.Tables.Count == 0,
        Tables = [.. record.Definition.Tables.Select(table => new StreamTableReport { Name = table, State = "Unknown" })],
    };
}
