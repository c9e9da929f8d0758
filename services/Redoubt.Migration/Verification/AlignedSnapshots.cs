namespace Redoubt.Migration.Verification;

/// <summary>
/// Gives both sides a snapshot in which a table has had the same commits. It locks the table's writers out on the source, lets the target
/// catch up, takes both snapshots, and releases the lock. So the writers' wait does not depend on the table's size.
/// </summary>
internal sealed class AlignedSnapshots(Side source, Side target, Func<CancellationToken, Task> catchUp, CancellationToken cancellation)
{
    private const string Begin = "BEGIN ISOLATION LEVEL REPEATABLE READ";

    /// <summary>For the lock, and again for the target. The server ends the session if this process stops meanwhile.</summary>
    private const string Limits = "SET LOCAL lock_timeout = '2s'; SET LOCAL idle_in_transaction_session_timeout = '20s'";

    private static readonly TimeSpan LongestCatchUp = TimeSpan.FromSeconds(2);

    /// <returns>Null if the table cannot be locked in time or at all, if the target is too slow, or after a truncation.</returns>
    public async Task<T?> TryRunAsync<T>(ComparedTable table, Func<Task<T>> work)
        where T : class
    {
        await catchUp(cancellation);
        await source.RunAsync($"{Begin}; SAVEPOINT unlocked; {Limits}", cancellation);
        await target.RunAsync(Begin, cancellation);

        // A transaction's first query takes its snapshot. Rolling back to the savepoint then releases the lock, and keeps the snapshot.
        bool isAligned = await source.TryLockAsync(table, cancellation) && await TryCatchUpAsync();
        foreach (var side in isAligned ? [source, target] : Array.Empty<Side>())
        {
            await side.RunAsync("SELECT", cancellation);
        }

        await source.RunAsync("ROLLBACK TO unlocked", cancellation);
        var result = isAligned ? await work() : null;
        if (isAligned && (await source.WasTruncatedAsync(table, cancellation) || await target.WasTruncatedAsync(table, cancellation)))
        {
            result = null;
        }

        await source.RunAsync("ROLLBACK", cancellation);
        await target.RunAsync("ROLLBACK", cancellation);
        return result;
    }

    private async Task<bool> TryCatchUpAsync()
    {
        using var timeout = cancellation.WithTimeout(LongestCatchUp);
        try
        {
            await catchUp(timeout.Token);
            return true;
        }
        catch (Exception e) when (e is OperationCanceledException or CliException && timeout.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }
}
