using Redoubt.Control.Values;

namespace Redoubt.Control.Status;

/// <summary>A database in which a collation's version has changed, so that indexes may no longer be in the collation's order.</summary>
/// <param name="Collations">The collations that have changed.</param>
/// <param name="IndexCount">How many indexes depend on them.</param>
/// <param name="Indexes">The first <see cref="MostIndexes"/> of those indexes, as SQL names with their schema.</param>
/// <param name="Commands">The statements to run in the database, in this order: REINDEX, then ALTER … REFRESH … VERSION.</param>
public sealed record CollationMismatch(
    string Database,
    IReadOnlyList<CollationVersion> Collations,
    int IndexCount,
    IReadOnlyList<string> Indexes,
    IReadOnlyList<string> Commands)
{
    public const int MostIndexes = 200;

    public const string Warning = "Collation versions have changed, so indexes may return wrong results until they are rebuilt";

    /// <summary>Replaces the REINDEX statements of single indexes when there are too many to list.</summary>
    public const string ReindexAll = "REINDEX DATABASE;";

    private const int IndexesInSummary = 10;
    private const int CollationsInSummary = 5;
    private const int SummaryLength = 2000;

    /// <summary>The databases, indexes and statements on one line of bounded length, for a condition or a log.</summary>
    public static string Summarize(IReadOnlyList<CollationMismatch> all)
    {
        string text = Warning + ".";
        int shown = 0;
        while (shown < all.Count && text.Length < SummaryLength)
        {
            text += " " + all[shown].Summary();
            shown++;
        }

        return shown == all.Count ? text : $"{text} Further databases, which are named when these are done: {all.Count - shown}.";
    }

    /// <summary>The heading of <see cref="Commands"/>.</summary>
    public string Heading()
    {
        var changes = Collations.Take(CollationsInSummary)
            .Select(c => $"collation {c.Name} from {UserText.Quote(c.Recorded)} to {UserText.Quote(c.Actual)}");
        string more = Collations.Count > CollationsInSummary ? $", and {Collations.Count - CollationsInSummary} more" : "";
        return $"In database {UserText.Quote(Database)} ({string.Join(", ", changes)}{more}; indexes to rebuild: {IndexCount}), run:";
    }

    /// <summary>A version is never refreshed by these statements unless all indexes are rebuilt by them.</summary>
    private string Summary()
    {
        string first = string.Join(", ", Indexes.Take(IndexesInSummary));
        var refresh = Commands.TakeLast(Collations.Count).Take(CollationsInSummary);
        return IndexCount <= IndexesInSummary ? string.Join(' ', [Heading(), .. Commands.SkipLast(Collations.Count), .. refresh])
            : string.Join(' ', [Heading(), ReindexAll, .. refresh, $"Its indexes include {first}."]);
    }
}
