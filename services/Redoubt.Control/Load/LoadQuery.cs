namespace Redoubt.Control.Load;

/// <summary>A query for the load history of one volume.</summary>
public sealed record LoadQuery
{
    /// <summary>The id of the cluster's or a branch's volume.</summary>
    public required string Volume { get; init; }

    public required DateTimeOffset From { get; init; }

    /// <summary>The end of the range; null for now, by storage's clock.</summary>
    public DateTimeOffset? To { get; init; }

    public LoadDimension By { get; init; }

    /// <summary>The most points that a series may have; null for 120.</summary>
    public int? Points { get; init; }

    /// <summary>The name of one compute; null for the sum of the primary and its replicas.</summary>
    public string? Instance { get; init; }
}
