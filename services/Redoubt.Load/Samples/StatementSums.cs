using System.Runtime.InteropServices;

namespace Redoubt.Load.Samples;

/// <summary>Adds up the statements of readings. A sum is partial when a reading that lists only some statements lacks it.</summary>
internal sealed class StatementSums
{
    private readonly Dictionary<(string Database, long QueryId), (StatementCounts Counts, int InIncomplete)> _sums = [];
    private int _incomplete;

    public void Add(Reading reading)
    {
        int incomplete = reading.Coverage == StatementCoverage.All ? 0 : 1;
        _incomplete += incomplete;
        foreach (var counts in reading.Statements)
        {
            ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(_sums, (counts.Database, counts.QueryId), out _);
            sum = (counts.Plus(sum.Counts), sum.InIncomplete + incomplete);
        }
    }

    public StatementCounts? Find(string database, long queryId) => _sums.TryGetValue((database, queryId), out var sum) ? Marked(sum) : null;

    public List<StatementCounts> All() => [.. _sums.Values.Select(Marked)];

    private StatementCounts Marked((StatementCounts Counts, int InIncomplete) sum) =>
        sum.InIncomplete < _incomplete ? sum.Counts with { IsPartial = true } : sum.Counts;
}
