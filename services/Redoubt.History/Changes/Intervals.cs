namespace Redoubt.History.Changes;

/// <summary>
/// Groups the transactions of an undo into as few <see cref="Interval"/>s as possible, because each interval starts two PostgreSQL servers.
/// An interval grows as long as no other transaction within it has written one of its blocks or changed a catalog.
/// </summary>
internal static class Intervals
{
    /// <param name="commits">Of one database, oldest first.</param>
    /// <param name="blocks">Returns the blocks changed by the commits that end above one LSN and at or below another.</param>
    /// <param name="oneEach">Gives each transaction an interval of its own; see <see cref="Interval.HasChains"/>.</param>
    /// <returns>Oldest first.</returns>
    public static async Task<List<Interval>> CoverAsync(
        IReadOnlyList<Commit> commits, Func<ulong, ulong, Task<ChangedBlocks>> blocks, bool oneEach = false)
    {
        List<Interval> intervals = [];
        List<Commit> open = [];
        HashSet<(FileId File, uint Block)> own = [], foreign = [];
        void Close()
        {
            if (open.Count > 0)
            {
                var files = own.GroupBy(block => block.File, block => new BlockRange(block.Block, 1));
                intervals.Add(new Interval(open[0].End - 1, open, new(files.ToDictionary(file => file.Key, BlockRange.Merge))));
            }

            open = [];
            own = [];
            foreign = [];
        }

        foreach (var commit in commits)
        {
            var changed = await blocks(commit.End - 1, commit.End);

            // A table with a new file is compared whole, which would show the others' rows too.
            if (oneEach || commits.Count == 1 || changed.Files is null || commit.Locked.Count > 0)
            {
                Close();
                intervals.Add(new Interval(commit.End - 1, [commit], changed));
                continue;
            }

            var gap = open.Count > 0 && commit.CatalogEnd < open[0].End ? await blocks(open[^1].End, commit.End - 1) : ChangedBlocks.Any;
            foreign.UnionWith(Each(gap));
            if (gap.Files is null || own.Overlaps(Each(gap)) || foreign.Overlaps(Each(changed)))
            {
                Close();
            }

            open.Add(commit);
            own.UnionWith(Each(changed));
        }

        Close();
        return intervals;
    }

    private static IEnumerable<(FileId File, uint Block)> Each(ChangedBlocks changed) =>
        from file in changed.Files ?? []
        from range in changed.Of(file)!
        from offset in Enumerable.Range(0, (int)range.Count)
        select (file, range.First + (uint)offset);
}
