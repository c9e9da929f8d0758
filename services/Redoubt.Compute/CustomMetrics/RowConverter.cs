using System.Globalization;
using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>Turns the rows of one result into series.</summary>
internal sealed class RowConverter
{
    private readonly Dictionary<string, int> _positions = [];
    private readonly List<QueryColumn> _labels;
    private readonly List<QueryColumn> _values;
    private readonly string[] _labelNames;
    private readonly string[] _bucketLabelNames;

    /// <param name="query">Declares the columns.</param>
    /// <param name="result">The names of the result's columns.</param>
    /// <param name="version">The server's <c>server_version_num</c>.</param>
    /// <exception cref="QueryException">The columns are not the declared ones.</exception>
    public RowConverter(CustomQuery query, IEnumerable<string> result, int version)
    {
        var declared = query.Columns.SelectMany(column => column.Columns).ToHashSet();
        foreach (string name in result)
        {
            if (!declared.Contains(name) || !_positions.TryAdd(name, _positions.Count))
            {
                throw new QueryException($"the column {UserText.Quote(name)} has no item of its own in metrics; add one, such as DISCARD");
            }
        }

        var used = query.Columns.Where(column => column.Usage != ColumnUsage.Discard && column.Versions?.Contains(version) != false)
            .ToList();
        if (used.SelectMany(column => column.Columns).FirstOrDefault(name => !_positions.ContainsKey(name)) is { } missing)
        {
            throw new QueryException($"the result has no column {UserText.Quote(missing)}; name one so with AS, or remove it from metrics");
        }

        _labels = used.FindAll(column => column.Usage == ColumnUsage.Label);
        _values = used.FindAll(column => column.Usage != ColumnUsage.Label);
        _labelNames = [.. _labels.Select(label => label.Name)];
        _bucketLabelNames = [.. _labelNames, "le"];
    }

    /// <exception cref="QueryException">A value does not fit its usage, or a series does not fit the set.</exception>
    public void Convert(Cell[] row, SeriesSet into)
    {
        QueryColumn? current = null;
        try
        {
            var labels = new string[_labels.Count];
            for (int i = 0; i < labels.Length; i++)
            {
                current = _labels[i];
                labels[i] = row[_positions[current.Column]].ToLabel();
            }

            foreach (var column in _values)
            {
                current = column;
                into.AddRange(column.Usage == ColumnUsage.Histogram ? Histogram(column, row, labels) : Single(column, row, labels));
            }
        }
        catch (FormatException)
        {
            // The value is not shown: more people can read the status than the table.
            throw new QueryException($"the column {UserText.Quote(current!.Column)} has a value that is not {Expected(current.Usage)}");
        }
    }

    private static string Expected(ColumnUsage usage) => usage switch
    {
        ColumnUsage.Label => "a time of the years 1 to 9999; cast it to text",
        ColumnUsage.Counter => "a number from 0 up; cast it, or use GAUGE",
        ColumnUsage.Duration => "a duration such as 200ms; for an interval, use GAUGE with extract(epoch FROM …)",
        ColumnUsage.Histogram => "an array of bounds with as many counts from 0 up in its column _bucket; return two such arrays",
        _ => "a number, a Boolean or a time; cast it, or use LABEL",
    };

    private static double Counted(double value) => value < 0 ? throw new FormatException() : value;

    private static string BoundOf(double bound) =>
        double.IsPositiveInfinity(bound) ? "+Inf" : bound.ToString(CultureInfo.InvariantCulture).ToLowerInvariant();

    private List<Series> Single(QueryColumn column, Cell[] row, string[] labels)
    {
        var cell = row[_positions[column.Column]];
        double? value = column.Usage switch
        {
            ColumnUsage.MappedMetric => cell.Text is { } text && column.Mapping.TryGetValue(text, out double mapped) ? mapped : null,
            ColumnUsage.Duration => cell.ToMilliseconds(),
            ColumnUsage.Counter => Counted(cell.ToNumber()),
            _ => cell.ToNumber(),
        };
        bool isCounter = column.Usage == ColumnUsage.Counter;
        return value is { } number ? [new Series(column.Name, column.Description, isCounter, _labelNames, labels, number)] : [];
    }

    /// <summary>prometheus-net builds a histogram only from single observations, so its three parts are exported as they are.</summary>
    private List<Series> Histogram(QueryColumn column, Cell[] row, string[] labels)
    {
        Cell Part(string suffix) => row[_positions[column.Column + suffix]];

        double[] bounds = Part("").ToNumbers();
        double[] counts = Part("_bucket").ToNumbers();
        double count = Part("_count").Text is null ? 0 : Counted(Part("_count").ToNumber());
        if (counts.Length != bounds.Length)
        {
            throw new FormatException();
        }

        var buckets = bounds.Zip(counts).Where(bucket => !double.IsPositiveInfinity(bucket.First)).Append((double.PositiveInfinity, count));
        var total = new Series($"{column.Name}_count", column.Description, IsCounter: true, _labelNames, labels, count);
        return
        [
            .. buckets.Select(bucket => total with
            {
                Name = $"{column.Name}_bucket",
                LabelNames = _bucketLabelNames,
                Labels = [.. labels, BoundOf(bucket.Item1)],
                Value = Counted(bucket.Item2),
            }),
            total with { Name = $"{column.Name}_sum", IsCounter = false, Value = Part("_sum").ToNumber() },
            total,
        ];
    }
}
