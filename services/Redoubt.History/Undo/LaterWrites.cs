using Redoubt.History.Changes;
using Redoubt.History.Rows;

namespace Redoubt.History.Undo;

/// <summary>Finds where the rows of transactions after the first undone one came from. It reads each transaction once.</summary>
/// <param name="tables">The OIDs of the tables to follow.</param>
internal sealed class LaterWrites(UndoOrder order, Workspace workspace, IReadOnlyCollection<uint> tables)
{
    private readonly Dictionary<uint, Commit?> _writers = [];
    private readonly Dictionary<(ulong Xid, bool IsOwn), List<Stage>> _staged = [];
    private readonly UndoLog _log = new(order.Timeline);

    /// <summary>The transaction of an <c>xmin</c>; null unless it committed after the first undone transaction.</summary>
    public async Task<Commit?> WriterAsync(long xmin, CancellationToken cancellation) =>
        await FindAsync((uint)xmin, cancellation) is { } writer && writer.End > order.Commits[0].End ? writer : null;

    /// <summary>The staged inverse of what a transaction did to a table; null if it did nothing there, or if that cannot be read.</summary>
    public Task<Stage?> ChangesAsync(Commit writer, uint table, CancellationToken cancellation) =>
        StageAsync((writer.Xid, true), table, () => CoverAsync([writer], cancellation), cancellation);

    /// <summary>The versions that an undo or a recovery was to restore, as the wanted ones; null for any other transaction.</summary>
    public async Task<Stage?> RestoredAsync(Commit writer, uint table, CancellationToken cancellation)
    {
        if (writer.Marks.Contains(Mark.Replaced(table)))
        {
            List<Interval> whole = [new(Mark.SourceOf(writer), [writer], ChangedBlocks.Any)];
            return whole[0].From < order.Commits[0].End
                ? null
                : await StageAsync((writer.Xid, false), table, () => Task.FromResult(whole), cancellation);
        }

        List<Commit> undone = [];
        foreach (ulong xid in writer.Undoes)
        {
            if (await FindAsync((uint)xid, cancellation) is not { } commit)
            {
                return null;
            }

            undone.Add(commit);
        }

        return undone.Exists(commit => commit.End > order.Commits[0].End)
            ? await StageAsync((writer.Xid, false), table, () => CoverAsync([.. undone.OrderBy(c => c.End)], cancellation), cancellation)
            : null;
    }

    /// <summary>
    /// Returns a query for the versions that a transaction has merely copied, by an undo, a recovery or a rewrite. Each row has the values
    /// (<c>wanted</c>) and the xmin of the original (<c>origin</c>). Returns null if the transaction's rows are its own work.
    /// </summary>
    public async Task<string?> CopiedAsync(Commit writer, long xmin, uint table, CancellationToken cancellation)
    {
        static string? Select(Stage? stage, string condition = "s.wanted IS NOT NULL") =>
            stage is null ? null : $"SELECT s.wanted, s.origin FROM {stage.Changes.Stage} s WHERE {condition}";

        if (writer.Marks.Count > 0 && Select(await RestoredAsync(writer, table, cancellation)) is { } restored)
        {
            return restored;
        }

        if (writer.Locked.Contains(table) && await ChangesAsync(writer, table, cancellation) is { } copy && IsRewrite(writer, copy))
        {
            return Select(copy);
        }

        // An undo does not write a row to which its transaction gave the values that it had.
        return (await _log.StandingAsync(writer, cancellation)).IsUndone && await ChangesAsync(writer, table, cancellation) is { } own
            ? Select(own, $"s.version = {xmin} AND {own.IsUnchanged()}")
            : null;
    }

    /// <summary>A rewrite locks a transient table whose OID is the new file's number, and TRUNCATE does not.</summary>
    public static bool IsRewrite(Commit writer, Stage stage) =>
        (stage.Pair.Before!.File, stage.Pair.Table.File) is ({ } old, { } now) && old != now && writer.Locked.Contains(now.Number)
        && !writer.Edited.Contains(old.Number) && !writer.Edited.Contains(now.Number) && stage.Changes.Inserts == stage.Changes.Deletes;

    private async Task<Commit?> FindAsync(uint xmin, CancellationToken cancellation) =>
        _writers.TryGetValue(xmin, out var writer) ? writer : _writers[xmin] = await order.Timeline.WriterAsync(xmin, cancellation);

    private Task<List<Interval>> CoverAsync(IReadOnlyList<Commit> commits, CancellationToken cancellation) =>
        Intervals.CoverAsync(commits, (after, upTo) => order.Timeline.ChangedAsync(after, upTo, cancellation));

    private async Task<Stage?> StageAsync(
        (ulong, bool) key, uint table, Func<Task<List<Interval>>> intervals, CancellationToken cancellation)
    {
        if (!_staged.TryGetValue(key, out var stages))
        {
            var staging = new Staging(workspace, linksRows: false, keepsEqual: true) { ProvesPairs = order.Request.ChangedColumns };
            foreach (var interval in Enumerable.Reverse(await intervals()))
            {
                var (before, after) = await order.Timeline.OpenAsync(interval, cancellation);
                await using var reader = await RowReader.OpenAsync(before, after, cancellation);
                var pairs = (await reader.PairAsync(tables, cancellation))
                    .Where(pair => pair is { Before.HasRows: true, After.HasRows: true } && pair.MayDiffer(interval.Changed));
                await staging.AddAsync(interval, reader, pairs, cancellation);
            }

            stages = _staged[key] = staging.Obstacle is null ? staging.Stages : [];
        }

        return stages.Find(stage => stage.Oid == table);
    }
}
