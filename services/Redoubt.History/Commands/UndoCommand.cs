using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Past;
using Redoubt.History.Servers;
using Redoubt.History.Undo;

namespace Redoubt.History.Commands;

/// <summary><c>undo XID</c>. Without <c>--apply</c> it rehearses on a temporary branch, and leaves the primary alone.</summary>
internal sealed class UndoCommand(HistoryContext context)
{
    private readonly HistoryRequest _request = context.Request;
    private readonly UndoLog _log = new(context.Log.FindAsync, context.Log.UndosOfAsync);

    /// <returns>The exit status.</returns>
    public static Task<int> RunAsync(HistoryContext context, CancellationToken cancellation) =>
        new UndoCommand(context).RunAsync(cancellation);

    private async Task<int> RunAsync(CancellationToken cancellation)
    {
        var commit = await context.Log.FindAsync(
            _request.Xid ?? throw new HistoryException("Name the transaction to undo."), cancellation);
        var latest = await LatestAsync(commit, cancellation);
        return await UndoAsync(commit, latest, cancellation);
    }

    /// <summary>Reverses a transaction, or its repetition <paramref name="latest"/> if only that tells which rows are due.</summary>
    private async Task<int> UndoAsync(Commit commit, Commit latest, CancellationToken cancellation)
    {
        var present = _request.Apply ? null : context.Past.OpenAheadAsync(new HistoryPoint());
        var changed = await context.Log.ChangedByAsync(commit, cancellation);
        var (before, after) = await context.Past.OpenBothAsync(
            new HistoryPoint { Lsn = commit.End - 1 }, new HistoryPoint { Lsn = commit.End }, cancellation);
        if (commit.DatabaseOid == 0)
        {
            commit = commit with { DatabaseOid = await ChooseDatabaseAsync(commit, changed, after, cancellation) };
        }

        var order = new UndoOrder(
            _request, commit, await DatabaseAsync(before, cancellation), await DatabaseAsync(after, cancellation), changed, TargetAsync)
        {
            RefuseRepeat = RefuseRepeatAsync,
            WasRedone = latest.Xid != commit.Xid,
        };
        if (_request.Database is { } named && named != order.After.Name)
        {
            throw new HistoryException(PlainText.Of($"Transaction {commit.Xid} ran in database {order.After.Name}; leave out --database."));
        }

        await using (var reversal = await Reversal.RunAsync(order, cancellation))
        {
            if (!reversal.CouldDuplicate)
            {
                return await UndoReport.WriteAsync(reversal, context.Terminal, cancellation);
            }
        }

        await Task.WhenAll(before.DisposeAsync().AsTask(), after.DisposeAsync().AsTask());
        await context.Terminal.Notes.WriteLineAsync(
            $"Transaction {commit.Xid} was undone before, and transaction {latest.Xid} took that back. This undoes {latest.Xid}, so that "
            + "no row without a key comes back twice; rows that an earlier undo skipped stay as they are.");
        return await UndoAsync(latest, latest, cancellation);

        async Task<Database> TargetAsync(CancellationToken token) => present is null
            ? await context.LiveAsync(commit.DatabaseOid, token)
            : await DatabaseAsync(await present.WaitAsync(token), token);

        async Task<Database> DatabaseAsync(PastServer server, CancellationToken token) => server.Database(
            (await server.DatabasesAsync(token)).FirstOrDefault(database => database.Oid == commit.DatabaseOid).Name
            ?? throw new HistoryException(
                $"The database of transaction {commit.Xid} has been dropped; get its tables from a branch or a restore of that time."));

        async Task RefuseRepeatAsync(CancellationToken token)
        {
            if ((await LatestAsync(commit, token)).Xid != latest.Xid)
            {
                throw new HistoryException($"Transaction {commit.Xid} was undone and redone meanwhile; run the command again.");
            }
        }
    }

    /// <summary>The transaction itself, or the undo that has last repeated it.</summary>
    /// <exception cref="HistoryException">It is undone now.</exception>
    private async Task<Commit> LatestAsync(Commit commit, CancellationToken cancellation)
    {
        var (latest, isOpposite) = await _log.LatestAsync(commit, cancellation);
        return isOpposite
            ? throw new HistoryException($"Transaction {commit.Xid} is already undone, by transaction {latest.Xid}; "
                + $"\"{_request.Advice($"undo {latest.Xid} --apply")}\" takes that back.")
            : latest;
    }

    /// <summary>The WAL names none if the transaction wrote in none, so that any serves, or if its writes have left the history.</summary>
    private async Task<uint> ChooseDatabaseAsync(Commit commit, ChangedBlocks changed, PastServer after, CancellationToken cancellation)
    {
        var databases = await after.DatabasesAsync(cancellation);
        if (_request.Database is { } named)
        {
            return databases.FirstOrDefault(database => database.Name == named) is { Name: not null } found
                ? found.Oid
                : throw new HistoryException(PlainText.Of($"There was no database {named} at transaction {commit.Xid}; check --database."));
        }

        return changed.Files is null
            ? throw new HistoryException($"Transaction {commit.Xid} began before the history does; name its database with --database.")
            : databases.MaxBy(database => database.Name == context.DefaultDatabase).Oid;
    }
}
