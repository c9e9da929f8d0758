using Redoubt.History.Changes;

namespace Redoubt.History.Undo;

/// <summary>Reads from the undos in the log whether a transaction is undone now.</summary>
internal static class UndoLog
{
    /// <summary>An undo of the transaction that has not been taken back, or whose taking back was undone in turn; null if none.</summary>
    public static async Task<Commit?> InForceAsync(Commit commit, Func<Commit, Task<IReadOnlyList<Commit>>> undosOf)
    {
        foreach (var undo in await undosOf(commit))
        {
            if (await InForceAsync(undo, undosOf) is null)
            {
                return undo;
            }
        }

        return null;
    }
}
