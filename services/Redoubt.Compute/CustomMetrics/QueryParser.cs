using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>Reads one query of a file in CloudNativePG's format.</summary>
internal static partial class QueryParser
{
    /// <summary>CloudNativePG's, so that a team's dashboards and alerts keep working. No metric of Redoubt's has it.</summary>
    private const string Prefix = "cnpg_";

    private const int MaxCacheSeconds = 7 * 24 * 3600;

    private static readonly string[] QueryKeys =
        ["query", "metrics", "name", "primary", "master", "target_databases", "runonserver", "predicate_query", "cache_seconds"];

    private static readonly string[] ColumnKeys = ["usage", "description", "name", "metric_mapping", "pg_version"];

    private static readonly Dictionary<string, ColumnUsage> Usages =
        Enum.GetValues<ColumnUsage>().ToDictionary(usage => usage.ToString().ToUpperInvariant());

    /// <param name="key">The query's key in the file.</param>
    /// <param name="node">Its value, from <see cref="YamlTree"/>.</param>
    /// <exception cref="QueryException">It is refused.</exception>
    public static CustomQuery Parse(string key, object? node)
    {
        var fields = new YamlFields(node, QueryKeys);
        string sql = fields.Text("query") ?? throw new QueryException("query is missing; write for example query: SELECT 1 AS up");
        var targets = fields.List("target_databases")
            .Select(target => target as string ?? throw new QueryException("target_databases has an item that is no name; write [shop]"))
            .ToLookup(DatabasePattern.IsPattern);
        return new CustomQuery(key, sql, ParseColumns(fields.List("metrics"), fields.Text("name") ?? key), ParsePeriod(fields))
        {
            Predicate = fields.Text("predicate_query"),
            IsForPrimary = fields.Flag("primary") | fields.Flag("master"),
            Versions = fields.Text("runonserver") is { } range ? new VersionRange(range) : null,
            Databases = [.. targets[false]],
            Patterns = [.. targets[true].Select(DatabasePattern.Parse)],
        };
    }

    private static TimeSpan ParsePeriod(YamlFields fields)
    {
        if (!int.TryParse(fields.Text("cache_seconds") ?? "0", CultureInfo.InvariantCulture, out int seconds)
            || seconds is < 0 or > MaxCacheSeconds)
        {
            throw new QueryException($"cache_seconds is not a whole number up to {MaxCacheSeconds}; write for example 300");
        }

        return seconds == 0 ? CustomQuery.DefaultPeriod : TimeSpan.FromSeconds(seconds);
    }

    private static List<QueryColumn> ParseColumns(List<object?> items, string name)
    {
        List<QueryColumn> columns = [];
        HashSet<string> taken = [];
        HashSet<string> exported = [];
        foreach (var (column, node) in items.SelectMany(item => item as OrderedDictionary<string, object?> ?? throw NoColumns()))
        {
            try
            {
                var parsed = ParseColumn(column, new YamlFields(node, ColumnKeys), name);
                if (!parsed.Columns.All(taken.Add) || (parsed.Usage != ColumnUsage.Discard && !exported.Add(parsed.Name)))
                {
                    throw new QueryException("it or its name is in metrics twice; remove or rename one");
                }

                columns.Add(parsed);
            }
            catch (QueryException e)
            {
                throw new QueryException($"column {UserText.Quote(column)}: {e.Message}");
            }
        }

        if (columns.Exists(column => column.Usage == ColumnUsage.Histogram) && exported.Contains("le"))
        {
            throw new QueryException("a histogram has the label le already; give that column another name");
        }

        return columns is [] ? throw NoColumns() : columns;

        static QueryException NoColumns() => new("metrics is not a list of columns; write for example metrics: [{up: {usage: GAUGE}}]");
    }

    private static QueryColumn ParseColumn(string column, YamlFields fields, string queryName)
    {
        if (!Usages.TryGetValue(fields.Text("usage") ?? "", out var usage))
        {
            throw new QueryException($"usage is missing or unknown; write one of {string.Join(", ", Usages.Keys)}");
        }

        string own = fields.Text("name") ?? column;
        string name = usage switch
        {
            ColumnUsage.Label => own,
            ColumnUsage.Duration => $"{Prefix}{queryName}_{own}_milliseconds",
            _ => $"{Prefix}{queryName}_{own}",
        };
        if (usage != ColumnUsage.Discard && !ValidName().IsMatch(name))
        {
            throw new QueryException($"{UserText.Quote(name)} is not a name for Prometheus; use letters, digits and underscores");
        }

        var mapping = fields.Mapping("metric_mapping").ToDictionary(entry => entry.Key, entry => ParseNumber(entry.Value));
        if ((usage == ColumnUsage.MappedMetric) == (mapping.Count == 0))
        {
            throw new QueryException("MAPPEDMETRIC and metric_mapping need each other; write for example metric_mapping: {idle: 0}");
        }

        return new QueryColumn(column, usage, name)
        {
            Description = fields.Text("description") ?? "",
            Mapping = mapping,
            Versions = fields.Text("pg_version") is { } range ? new VersionRange(range) : null,
        };
    }

    private static double ParseNumber(object? node) => double.TryParse(node as string, CultureInfo.InvariantCulture, out double number)
        ? number
        : throw new QueryException("metric_mapping has a value that is no number; write for example {idle: 0, active: 1}");

    [GeneratedRegex(@"\A(?!__)[a-zA-Z_][a-zA-Z0-9_]{0,254}\z")]
    private static partial Regex ValidName();
}
