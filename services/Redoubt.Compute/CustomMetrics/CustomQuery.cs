using System.Text.RegularExpressions;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>A query of a file in CloudNativePG's format, checked.</summary>
/// <param name="Key">Its key in the file.</param>
/// <param name="Sql">One statement.</param>
/// <param name="Columns">Its <c>metrics</c>.</param>
/// <param name="Period">The time between two runs.</param>
internal sealed record CustomQuery(string Key, string Sql, IReadOnlyList<QueryColumn> Columns, TimeSpan Period)
{
    public static readonly TimeSpan DefaultPeriod = TimeSpan.FromSeconds(30);

    /// <summary>The query runs only where this statement returns true; null: everywhere.</summary>
    public string? Predicate { get; init; }

    public bool IsForPrimary { get; init; }

    /// <summary>Null: it runs on all.</summary>
    public VersionRange? Versions { get; init; }

    /// <summary>Without these and <see cref="Patterns"/>, it runs in the application's database.</summary>
    public IReadOnlyList<string> Databases { get; init; } = [];

    public IReadOnlyList<Regex> Patterns { get; init; } = [];
}
