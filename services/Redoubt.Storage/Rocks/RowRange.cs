namespace Redoubt.Storage.Rocks;

/// <summary>The row keys from <paramref name="From"/> up to, and not including, <paramref name="End"/>.</summary>
internal readonly record struct RowRange(byte[] From, byte[] End)
{
    /// <summary>Every key begins with a letter.</summary>
    public static readonly RowRange All = new([0], [byte.MaxValue]);

    public static readonly Comparer<RowRange> ByStart = Comparer<RowRange>.Create(static (a, b) => a.From.SequenceCompareTo(b.From));

    public static RowRange Under(ReadOnlySpan<byte> prefix)
    {
        byte[] end = prefix.TrimEnd(byte.MaxValue).ToArray();
        end[^1]++;
        return new RowRange(prefix.ToArray(), end);
    }

    /// <summary>Sorts ranges, and joins those that overlap or touch.</summary>
    public static List<RowRange> Union(IEnumerable<RowRange> ranges)
    {
        var union = new List<RowRange>();
        foreach (var range in ranges.Order(ByStart))
        {
            if (union is not [.., var last] || last.End.SequenceCompareTo(range.From) < 0)
            {
                union.Add(range);
            }
            else if (last.End.SequenceCompareTo(range.End) < 0)
            {
                union[^1] = last with { End = range.End };
            }
        }

        return union;
    }
}
