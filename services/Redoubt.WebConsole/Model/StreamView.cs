using Redoubt.Control.Streams;

namespace Redoubt.WebConsole.Model;

/// <summary>A change stream, as the console shows it.</summary>
public sealed record StreamView
{
    public required string Name { get; init; }

    /// <summary>One of <see cref="StreamStates"/>, <c>Down</c> or <c>Deleting</c>.</summary>
    public required string State { get; init; }

    /// <summary>What it does, or what is wrong and what to do.</summary>
    public string? Message { get; init; }

    public string? Database { get; init; }

    /// <summary>Where it publishes them, without credentials.</summary>
    public string? Destination { get; init; }

    /// <summary>WAL that it has yet to publish.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Age of the oldest commit that it has yet to publish.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>One sentence while its slot is at risk.</summary>
    public string? SlotWarning { get; init; }

    /// <summary>Its tables, or the first of them.</summary>
    public IReadOnlyList<StreamTableView> Tables { get; init; } = [];
}
