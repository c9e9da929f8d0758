using Redoubt.Control.Resources.Monitoring;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>The queries of a compute's folder of <see cref="QuerySource"/>s, and what is wrong with its files.</summary>
internal sealed class QueryFolder(string folder)
{
    private const int MaxQueries = 200;

    private List<(string Source, string? Text)> _files = [];

    public OrderedDictionary<string, CustomQuery> Queries { get; } = [];

    /// <summary>Why a query or a whole file is refused, by the query's key or the file's path.</summary>
    public Dictionary<string, string> Problems { get; } = [];

    /// <returns>Whether a file has changed.</returns>
    public bool Reread()
    {
        string list = TextFile.TryRead(Path.Combine(folder, QuerySource.ListFile)) ?? "";
        var files = list.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(source => (source, TextFile.TryRead(Path.Combine(folder, source)))).ToList();
        if (files.SequenceEqual(_files))
        {
            return false;
        }

        _files = files;
        Queries.Clear();
        Problems.Clear();
        foreach (var (source, text) in files)
        {
            try
            {
                Add(source, text ?? throw new QueryException("it does not exist; create it, or remove it from spec.monitoring"));
            }
            catch (QueryException e)
            {
                Problems[source] = $"{source}: {e.Message}";
            }
        }

        return true;
    }

    private void Add(string source, string text)
    {
        var entries = YamlTree.Parse(text) switch
        {
            null => [],
            OrderedDictionary<string, object?> mapping => mapping,
            _ => throw new QueryException("it is not a mapping of queries; begin each with its name, such as \"orders:\""),
        };
        if (Queries.Count + entries.Count > MaxQueries)
        {
            throw new QueryException($"with it there are more than {MaxQueries} queries; remove some");
        }

        foreach (var (key, node) in entries)
        {
            // As in CloudNativePG, a later file replaces the query of the same key.
            _ = Queries.Remove(key);
            _ = Problems.Remove(key);
            try
            {
                Queries[key] = QueryParser.Parse(key, node);
            }
            catch (QueryException e)
            {
                Problems[key] = $"{source}, query {UserText.Quote(key)}: {e.Message}";
            }
        }
    }
}
