namespace Redoubt.Compute.CustomMetrics;

/// <summary>Series that can be exported together: within the limits, none twice, and of one type and one set of labels a name.</summary>
internal sealed class SeriesSet
{
    public const int MaxSeries = 20_000;
    private const int MaxLabelCharacters = 4 << 20;

    private readonly Dictionary<string, Series> _firstOfName = [];
    private readonly HashSet<string> _identities = [];
    private readonly List<Series> _all = [];
    private int _size;

    public IReadOnlyList<Series> All => _all;

    /// <exception cref="QueryException">It does not fit. The set is as it was.</exception>
    public void Add(Series series)
    {
        if (_all.Count == MaxSeries || _size + series.Size > MaxLabelCharacters)
        {
            throw new QueryException($"the custom queries have more than {MaxSeries} series or 4 MiB of labels; add a LIMIT, or aggregate");
        }

        var first = _firstOfName.GetValueOrDefault(series.Name, series);
        if (first.IsCounter != series.IsCounter || !first.LabelNames.SequenceEqual(series.LabelNames))
        {
            throw new QueryException($"{series.Name} exists already with another usage or other labels; rename one of the two");
        }

        if (!_identities.Add(series.Identity))
        {
            throw new QueryException(
                $"{series.Name} has two rows with the same labels; add a LABEL that tells them apart, such as current_database()");
        }

        _firstOfName[series.Name] = first;
        _size += series.Size;
        _all.Add(series);
    }

    /// <summary>Adds all of them, or none.</summary>
    /// <exception cref="QueryException">One does not fit.</exception>
    public void AddRange(IReadOnlyList<Series> more)
    {
        int added = 0;
        try
        {
            foreach (var series in more)
            {
                Add(series);
                added++;
            }
        }
        catch (QueryException)
        {
            for (; added > 0; added--)
            {
                RemoveLast();
            }

            throw;
        }
    }

    private void RemoveLast()
    {
        var last = _all[^1];
        _all.RemoveAt(_all.Count - 1);
        _size -= last.Size;
        _ = _identities.Remove(last.Identity);
        if (ReferenceEquals(_firstOfName[last.Name], last))
        {
            _ = _firstOfName.Remove(last.Name);
        }
    }
}
