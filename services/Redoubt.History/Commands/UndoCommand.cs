using Redoubt.Control.History;
using Redoubt.History.Servers;
using Redoubt.History.Undo;

namespace Redoubt.History.Commands;

/// <summary><c>undo XID</c>. Without <c>--apply</c> it rehearses on a temporary branch, and leaves the primary alone.</summary>
internal static class UndoCommand
{
    /// <returns>The exit status.</returns>
    public static async Task<int> RunAsync(HistoryContext context, CancellationToken cancellation)
    {
        var request = context.Request;
        var commit = await context.Log.FindAsync(
            request.Xid ?? throw new HistoryException("Name the transaction to undo."), cancellation);
        await RefuseRepeatAsync(cancellation);
        var present = request.Apply ? null : context.Past.OpenAheadAsync(new HistoryPoint());
        var changed = await context.Log.ChangedByAsync(commit, cancellation);
        var (before, after) = await context.Past.OpenBothAsync(
            new HistoryPoint { Lsn = commit.End - 1 }, new HistoryPoint { Lsn = commit.End }, cancellation);
        var order = new UndoOrder(
            request, commit, await DatabaseAsync(before, cancellation), await DatabaseAsync(after, cancellation), changed, TargetAsync)
        {
            RefuseRepeat = RefuseRepeatAsync,
        };
        if (request.Database is { } named && named != order.After.Name)
        {
            throw new HistoryException(PlainText.Of($"Transaction {commit.Xid} ran in database {order.After.Name}; leave out --database."));
        }

        await using var reversal = await Reversal.RunAsync(order, cancellation);
        return await UndoReport.WriteAsync(reversal, context.Terminal, cancellation);

        async Task<Database> TargetAsync(CancellationToken token) => present is null
            ? await context.LiveAsync(commit.DatabaseOid, token)
            : await DatabaseAsync(await present.WaitAsync(token), token);

        async Task<Database> DatabaseAsync(Past.PastServer server, CancellationToken token) => server.Database(
            (await server.DatabasesAsync(token)).FirstOrDefault(database => database.Oid == commit.DatabaseOid).Name
            ?? throw new HistoryException(
                $"The database of transaction {commit.Xid} has been dropped; get its tables from a branch or a restore of that time."));

        async Task RefuseRepeatAsync(CancellationToken token)
        {
            if (await UndoLog.InForceAsync(commit, undone => context.Log.UndosOfAsync(undone, token)) is { } undo)
            {
                throw new HistoryException($"Transaction {commit.Xid} is already undone, by transaction {undo.Xid}; "
                    + $"\"{request.Advice($"undo {undo.Xid} --apply")}\" takes that back.");
            }
        }
    }
}
