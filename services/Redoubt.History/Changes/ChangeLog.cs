using System.Globalization;
using Redoubt.History.Servers;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Changes;

/// <summary>What the WAL in storage tells of transactions and blocks. It needs no compute, and fails with a HistoryException.</summary>
/// <param name="storage">With the root's certificate. The caller disposes it.</param>
/// <param name="root">The cluster's volume.</param>
internal sealed class ChangeLog(StorageClient storage, string root)
{
    private const string LongerWindow = "a longer history window (--history, or spec.history.window) keeps more from then on";

    /// <summary>For other questions.</summary>
    public HistoryCopies Copies { get; } = new(storage, root);

    /// <summary>A committed transaction. Its database is 0 if it has written nothing but its commit.</summary>
    public async Task<Commit> FindAsync(ulong xid, CancellationToken cancellation)
    {
        FindTransactionReply found;
        try
        {
            found = await Copies.AskAsync((to, with) => to.FindTransactionAsync(new() { Root = root, Xid = xid }, with), cancellation);
        }
        catch (PastGoneException e)
        {
            throw TooOld(xid, e.Message);
        }

        return found.Fate switch
        {
            TransactionFate.Committed when found.Transaction is { Partial: true, Database: 0 } => throw new HistoryException(
                $"Transaction {xid} made its changes before the history begins, so its database is not known; to see them, run `diff` "
                + $"between the LSNs {new Lsn(found.Transaction.End - 1)} and {new Lsn(found.Transaction.End)}."),
            TransactionFate.Committed => CommitOf(found.Transaction),
            TransactionFate.Subtransaction => throw new HistoryException(
                $"{xid} is a subtransaction of transaction {found.Transaction.Xid}; name that one."),
            TransactionFate.Aborted => throw new HistoryException(
                $"Transaction {xid} was rolled back, so it changed nothing; `history` lists those that committed."),
            TransactionFate.Open => throw new HistoryException(
                $"Transaction {xid} has not committed; if it is still open, roll it back or wait for its end."),
            TransactionFate.Prepared => throw new HistoryException(
                $"Transaction {xid} is prepared and has not committed; use ROLLBACK PREPARED with its name in pg_prepared_xacts."),
            TransactionFate.Future => throw new HistoryException(
                $"This cluster has not committed a transaction {xid}: the newest in its WAL is {found.NextXid - 1}; "
                + "check that the ID is this cluster's, and not a branch's."),
            _ when xid <= uint.MaxValue && found.NextXid > uint.MaxValue && WithEpoch(xid, found.NextXid) is var full && full != xid =>
                throw new HistoryException(
                    $"Transaction {xid} is older than the history; if that is a row's xmin or xmax, which lack the epoch, name {full}."),
            _ => throw TooOld(xid, found.HasOldestTime
                ? string.Create(CultureInfo.InvariantCulture, $"it reaches back to {TransactionTime.ToMoment(found.OldestTime):u}")
                : "it has no commit now"),
        };
    }

    /// <summary>The blocks of its database in which the states before and after a commit may differ.</summary>
    public async Task<ChangedBlocks> ChangedByAsync(Commit commit, CancellationToken cancellation) =>
        await BlocksAsync(new() { Root = root, After = commit.End - 1, UpTo = commit.End, CommitsOnly = true }, cancellation) is { } all
            ? all.GetValueOrDefault(commit.DatabaseOid) ?? new ChangedBlocks(new Dictionary<FileId, IReadOnlyList<BlockRange>>())
            : ChangedBlocks.Any;

    /// <summary>The same for two states, by database. One that is absent has no change; null: the WAL is not kept.</summary>
    public async Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedAsync(ulong fromLsn, ulong toLsn, CancellationToken cancellation) =>
        fromLsn == toLsn
            ? new Dictionary<uint, ChangedBlocks>()
            : await BlocksAsync(new() { Root = root, After = Math.Min(fromLsn, toLsn), UpTo = Math.Max(fromLsn, toLsn) }, cancellation);

    /// <summary>The same for a branch now and where it began. It leaves out what inherited prepared transactions wrote before.</summary>
    public async Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedInBranchAsync(string branchVolume, CancellationToken cancellation)
    {
        try
        {
            return ByDatabase(await Task.WhenAll(Partitions.Shards.Select(shard => Copies.AskAsync(
                (to, with) => to.GetBranchBlocksAsync(new() { Volume = branchVolume, Partitions = shard.Bits }, with), cancellation))));
        }
        catch (PastGoneException)
        {
            return null;
        }
    }

    /// <summary>The transactions that have undone one, oldest first, among all that were acknowledged before the call.</summary>
    public async Task<IReadOnlyList<Commit>> UndosOfAsync(Commit commit, CancellationToken cancellation)
    {
        var request = new ListTransactionsRequest { Root = root, After = commit.End, Undoes = commit.Xid };
        try
        {
            var found = await Copies.AskAsync((to, with) => to.ListTransactionsAsync(request, with), cancellation);
            return [.. found.Transactions.Where(undo => undo.Database == commit.DatabaseOid).Reverse().Select(CommitOf)];
        }
        catch (PastGoneException e)
        {
            throw TooOld(commit.Xid, e.Message);
        }
    }

    /// <summary>The newest XID with the same lower 32 bits.</summary>
    private static ulong WithEpoch(ulong xid, ulong nextXid) => nextXid - 1 - (uint)(nextXid - 1 - xid);

    private static HistoryException TooOld(ulong xid, string why) =>
        new($"Transaction {xid} is older than the history ({why}); restore a backup instead, and note that {LongerWindow}.");

    private static Commit CommitOf(CommittedTransaction found) =>
        new(found.Xid, TransactionTime.ToMoment(found.Time), found.Database, found.End)
        {
            Undoes = found.Undoes.Count > 0 ? found.Undoes[0] : null,
        };

    private static Dictionary<uint, ChangedBlocks> ByDatabase(ChangedBlocksReply[] replies)
    {
        var databases = replies.SelectMany(reply => reply.Files).GroupBy(file => file.File.Db).ToDictionary(
            files => files.Key,
            files => new ChangedBlocks(
                files.GroupBy(file => new FileId(file.File.Spc, file.File.Rel)).ToDictionary(parts => parts.Key, Merged)));
        foreach (uint oid in replies.SelectMany(reply => reply.WholeDatabases))
        {
            databases[oid] = ChangedBlocks.Any;
        }

        return databases;
    }

    private static IReadOnlyList<BlockRange> Merged(IEnumerable<FileBlocks> parts)
    {
        var ranges = new List<BlockRange>();
        foreach (var (first, count) in parts.SelectMany(part => part.Firsts.Zip(part.Counts)).OrderBy(range => range.First))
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

    private async Task<Dictionary<uint, ChangedBlocks>?> BlocksAsync(ChangedBlocksRequest request, CancellationToken cancellation)
    {
        try
        {
            return ByDatabase([await Copies.AskAsync((to, with) => to.GetChangedBlocksAsync(request, with), cancellation)]);
        }
        catch (PastGoneException)
        {
            return null;
        }
    }
}
