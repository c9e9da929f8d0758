using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>The session-seconds of one term, split by a small number: a point of the chart, or a wait.</summary>
internal sealed class Tally(Term term)
{
    private const int Searched = 16;

    public Term Term => term;

    public long Total { get; private set; }

    /// <summary>The count for each number. A number may occur more than once, so a reader must add them up.</summary>
    public List<(int Number, long Count)> Parts { get; } = [];

    public static Tally Of(Dictionary<Term, Tally> tallies, Term term) =>
        tallies.TryGetValue(term, out var tally) ? tally : tallies[term] = new Tally(term);

    /// <summary>Combines the tallies whose terms have the same name into one.</summary>
    public static List<Tally> Merge(IEnumerable<Tally> tallies, Func<Term, Term> nameOf) =>
    [
        .. tallies.GroupBy(tally => nameOf(tally.Term), (name, same) =>
        {
            var sum = new Tally(name) { Total = same.Sum(tally => tally.Total) };
            sum.Parts.AddRange(same.SelectMany(tally => tally.Parts));
            return sum;
        }),
    ];

    public void Add(int number, int count)
    {
        Total += count;
        for (int i = Parts.Count - 1; i >= Math.Max(0, Parts.Count - Searched); i--)
        {
            if (Parts[i].Number == number)
            {
                Parts[i] = (number, Parts[i].Count + count);
                return;
            }
        }

        Parts.Add((number, count));
    }
}
