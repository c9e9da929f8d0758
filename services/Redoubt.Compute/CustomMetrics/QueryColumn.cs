namespace Redoubt.Compute.CustomMetrics;

/// <summary>An item of a query's <c>metrics</c>.</summary>
/// <param name="Column">Its name in the result.</param>
/// <param name="Usage">What becomes of it.</param>
/// <param name="Name">The name of its label, or the whole name of its metric.</param>
internal sealed record QueryColumn(string Column, ColumnUsage Usage, string Name)
{
    public string Description { get; init; } = "";

    /// <summary>The values of a <see cref="ColumnUsage.MappedMetric"/>.</summary>
    public Dictionary<string, double> Mapping { get; init; } = [];

    /// <summary>On other versions it is discarded, and may be missing; null: it is used on all.</summary>
    public VersionRange? Versions { get; init; }

    /// <summary>All columns of the result that it takes.</summary>
    public string[] Columns => Usage == ColumnUsage.Histogram ? [Column, $"{Column}_bucket", $"{Column}_sum", $"{Column}_count"] : [Column];
}
