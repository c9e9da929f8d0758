using Redoubt.History.Changes;

namespace Redoubt.History.Undo;

/// <summary>
/// Reads from the log whether a transaction is undone now. A transaction, its undos, their undos and so on each take back the one before,
/// whichever of them they name, so the latest decides. An instance looks up each transaction's undos once.
/// </summary>
internal sealed class UndoLog(
    Func<uint, CancellationToken, Task<Commit?>> find, Func<ulong, Commit, CancellationToken, Task<IReadOnlyList<Commit>>> marked)
{
    private readonly Dictionary<(ulong Xid, ulong End), Commit[]> _undos = [];
    private readonly Dictionary<ulong, Commit> _known = [];

    public UndoLog(ITimeline timeline)
        : this(timeline.WriterAsync, timeline.MarkedAsync)
    {
    }

    /// <summary>An undo of several transactions counts as undone as soon as one of them is in force again.</summary>
    public async Task<Standing> StandingAsync(Commit commit, CancellationToken cancellation)
    {
        var roots = await RootsAsync(commit, cancellation);
        var standing = new Standing(commit, false, roots.Select(root => root.Commit.Xid).ToHashSet());
        foreach (var root in roots)
        {
            var latest = (Commit: commit, IsOpposite: false);
            for (Stack<(Commit Commit, bool IsOpposite)> open = new([root]); open.TryPop(out var next);)
            {
                bool isRepetition = !next.IsOpposite && next.Commit.End > commit.End;
                standing = standing with
                {
                    IsPartlyRedone = standing.IsPartlyRedone || (isRepetition && !next.Commit.Marks.Contains(Mark.Whole)),
                    IsShared = standing.IsShared || next.Commit.Undoes.Skip(1).Any(),
                };
                latest = next.Commit.End > latest.Commit.End ? next : latest;
                foreach (var undo in await UndosOfAsync(next.Commit, cancellation))
                {
                    open.Push((undo, !next.IsOpposite));
                }
            }

            if (latest.IsOpposite)
            {
                return standing with { Latest = latest.Commit, IsUndone = true };
            }

            standing = latest.Commit.End > standing.Latest.End ? standing with { Latest = latest.Commit } : standing;
        }

        return standing;
    }

    private async Task<List<(Commit Commit, bool IsOpposite)>> RootsAsync(Commit commit, CancellationToken cancellation)
    {
        List<(Commit, bool)> roots = [];
        for (Stack<(Commit Commit, bool IsOpposite)> open = new([(commit, false)]); open.TryPop(out var next);)
        {
            if (!next.Commit.Undoes.Any())
            {
                roots.Add(next);
            }

            foreach (ulong xid in next.Commit.Undoes)
            {
                // A transaction that is no longer in the history gets a placeholder, through which its later undos are still found.
                var earlier = await find((uint)xid, cancellation) is { } found && found.End < next.Commit.End
                    ? found
                    : next.Commit with { Xid = xid, End = next.Commit.End - 1, Marks = [] };
                open.Push((earlier, !next.IsOpposite));
            }
        }

        return roots;
    }

    /// <summary>One undo of many transactions is the answer for each of them, so only one instance of it is kept.</summary>
    private async Task<Commit[]> UndosOfAsync(Commit commit, CancellationToken cancellation)
    {
        if (!_undos.TryGetValue((commit.Xid, commit.End), out var undos))
        {
            var found = await marked(commit.Xid, commit, cancellation);
            undos = _undos[(commit.Xid, commit.End)] = [.. found.Select(undo => _known.TryAdd(undo.Xid, undo) ? undo : _known[undo.Xid])];
        }

        return undos;
    }
}
