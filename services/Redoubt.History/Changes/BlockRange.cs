namespace Redoubt.History.Changes;

/// <summary>Consecutive blocks of a file.</summary>
/// <param name="Count">At least 1.</param>
internal readonly record struct BlockRange(uint First, uint Count)
{
    /// <summary>The same blocks in ascending ranges that do not touch.</summary>
    public static IReadOnlyList<BlockRange> Merge(IEnumerable<BlockRange> parts)
    {
        var ranges = new List<BlockRange>();
        foreach (var (first, count) in parts.OrderBy(range => range.First))
        {
            if (ranges is [.., var last] && first <= last.First + last.Count)
            {
                ranges[^1] = last with { Count = Math.Max(last.Count, first - last.First + count) };
            }
            else
            {
                ranges.Add(new BlockRange(first, count));
            }
        }

        return ranges.AsReadOnly();
    }
}
