using System.Text.RegularExpressions;

namespace Redoubt.History.Diff;

/// <summary>Tells whether a script needs its new enum labels as values, which PostgreSQL accepts only after their commit.</summary>
internal static class LabelUse
{
    /// <summary>Searches the later definitions and rows. A use that it misses makes the script fail as a whole.</summary>
    public static async Task<bool> IsPossibleAsync(DatabaseDiff diff, List<string> labels, CancellationToken cancellation)
    {
        if (labels.Count == 0)
        {
            return false;
        }

        var words = new Regex($@"(?<!\w)(?:{string.Join('|', labels.Select(Regex.Escape))})(?!\w)");
        bool HasLabel(string? text) => text is not null && words.IsMatch(text);
        bool isEscaped = labels.Exists(label => label.AsSpan().ContainsAny("'\"\\"));
        return isEscaped
            || diff.Schema.Exists(change => change.Kind != "type" && HasLabel(change.After))
            || diff.Pairs.Exists(pair => pair.Columns.Any(column => HasLabel(column.Missing)))
            || await diff.Tables.Where(pair => pair.Columns.Any(column => column.TypeFacts.Count > 0)).ToAsyncEnumerable()
                .SelectMany(pair => diff.RowsAsync(pair, cancellation))
                .AnyAsync(row => row.After is { } now && now.Values.Any(HasLabel), cancellation)
            || diff.Pairs.Exists(pair => pair.Columns.Zip(pair.EarlierColumns)
                .Any(column => column.First.TypeFacts.Count > 0 && column.Second?.HoldsAlike(column.First) == false));
    }
}
