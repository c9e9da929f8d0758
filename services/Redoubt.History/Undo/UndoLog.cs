using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>
/// Reads from the log whether a transaction is undone now. A transaction, its undos, theirs and so on each take back the one before,
/// whichever of them they name. So the latest of them all decides.
/// </summary>
/// <param name="find">As <see cref="ChangeLog.FindAsync"/>.</param>
/// <param name="undosOf">As <see cref="ChangeLog.UndosOfAsync"/>.</param>
internal sealed class UndoLog(
    Func<ulong, CancellationToken, Task<Commit>> find, Func<Commit, CancellationToken, Task<IReadOnlyList<Commit>>> undosOf)
{
    /// <summary>The latest, which may be the transaction itself, and whether it has the opposite effect.</summary>
    public async Task<(Commit Latest, bool IsOpposite)> LatestAsync(Commit commit, CancellationToken cancellation)
    {
        var first = (Commit: commit, IsOpposite: false);
        while (first.Commit.Undoes is { } undone)
        {
            first = (await EarlierAsync(undone, first.Commit, cancellation), !first.IsOpposite);
        }

        var latest = (Commit: commit, IsOpposite: false);
        for (Stack<(Commit Commit, bool IsOpposite)> open = new([first]); open.TryPop(out var next);)
        {
            latest = next.Commit.End > latest.Commit.End ? next : latest;
            foreach (var undo in await undosOf(next.Commit, cancellation))
            {
                open.Push((undo, !next.IsOpposite));
            }
        }

        return latest;
    }

    /// <summary>One that has left the history gets a stand-in, which finds its later undos. A failure of storage recurs then.</summary>
    private async Task<Commit> EarlierAsync(ulong xid, Commit undo, CancellationToken cancellation)
    {
        try
        {
            if (await find(xid, cancellation) is var found && found.End < undo.End)
            {
                return found;
            }
        }
        catch (HistoryException)
        {
        }

        return undo with { Xid = xid, End = undo.End - 1, Undoes = null };
    }
}
