using Redoubt.History.Servers;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Changes;

/// <summary>Looks up transactions and changed blocks in storage's WAL. It needs no compute, and throws HistoryException.</summary>
/// <param name="storage">Has the root volume's certificate. The caller disposes it.</param>
/// <param name="root">The volume of the cluster, or of a branch.</param>
internal sealed class ChangeLog(StorageClient storage, string root)
{
    private ulong? _nextXid;

    /// <summary>The LSN just before the command's oldest commit. The archive is not searched for earlier writers.</summary>
    public ulong Floor { get; set; } = ulong.MaxValue;

    public HistoryCopies Copies { get; } = new(storage, root);

    /// <summary>Finds a committed transaction. Its database is 0 if it has written nothing but its commit.</summary>
    public async Task<Commit> FindAsync(ulong xid, CancellationToken cancellation) => Commit.Of(await ReadAsync(xid, cancellation));

    public async Task<CommittedTransaction> ReadAsync(ulong xid, CancellationToken cancellation)
    {
        FindTransactionReply found;
        try
        {
            found = await FateAsync(xid, after: 0, cancellation);
        }
        catch (PastGoneException)
        {
            throw TooOld(xid);
        }

        // The user may have given a 32-bit xmin. This is the newest 64-bit XID with the same lower 32 bits, for the advice below.
        ulong fullXid = found.NextXid - 1 - (uint)(found.NextXid - 1 - xid);
        return found.Fate switch
        {
            TransactionFate.Committed when found.Transaction is { Partial: true, Database: 0 } => throw new HistoryException(
                $"Transaction {xid} made its changes before the history begins, so its database is not known",
                $"to see them, run `diff` between the LSNs {new Lsn(found.Transaction.End - 1)} and {new Lsn(found.Transaction.End)}."),
            TransactionFate.Committed => found.Transaction,
            TransactionFate.Subtransaction => throw new HistoryException(
                $"{xid} is a subtransaction of transaction {found.Transaction.Xid}", "name that one."),
            TransactionFate.Aborted => throw new HistoryException(
                $"Transaction {xid} was rolled back, so it changed nothing", "`history` lists those that committed."),
            TransactionFate.Open => throw new HistoryException(
                $"Transaction {xid} has not committed", "if it is still open, roll it back or wait for its end."),
            TransactionFate.Prepared => throw new HistoryException(
                $"Transaction {xid} is prepared and has not committed", "use ROLLBACK PREPARED with its name in pg_prepared_xacts."),
            TransactionFate.Future => throw new HistoryException(
                $"This cluster has not committed a transaction {xid}: the newest in its WAL is {found.NextXid - 1}",
                "a branch has IDs of its own, and --branch names it."),
            _ when xid <= uint.MaxValue && found.NextXid > uint.MaxValue && fullXid != xid => throw new HistoryException(
                $"Transaction {xid} is older than the history", $"if that is a row's xmin or xmax, which lack the epoch, name {fullXid}."),
            _ => throw TooOld(xid),
        };
    }

    /// <summary>Finds a transaction by a row's <c>xmin</c> or the lower 32 bits of an XID; null if the history lacks it.</summary>
    public async Task<Commit?> WriterAsync(uint xmin, CancellationToken cancellation)
    {
        try
        {
            ulong next = _nextXid ??= (await FateAsync(ulong.MaxValue, Floor, cancellation)).NextXid;
            var found = await FateAsync(next + (ulong)(int)(xmin - (uint)next), Floor, cancellation);
            return found.Fate is TransactionFate.Committed or TransactionFate.Subtransaction ? Commit.Of(found.Transaction) : null;
        }
        catch (PastGoneException)
        {
            return null;
        }
    }

    /// <summary>How far the history reaches without the archive.</summary>
    public Task<HistoryReach> ReachAsync(CancellationToken cancellation) =>
        Copies.AskAsync((to, with) => to.GetReachAsync(new() { Root = root }, with), cancellation);

    /// <summary>How far the history reaches with the archive, which is skipped if storage's disks have all commits since a time.</summary>
    public async Task<HistoryReach> ReachAsync(DateTimeOffset? since, CancellationToken cancellation)
    {
        var local = await ReachAsync(cancellation);
        return !local.HasArchive || (local.HasLostUntil && since > TransactionTime.ToMoment(local.LostUntil))
            ? local
            : await Copies.AskAsync((to, with) => to.GetReachAsync(new() { Root = root, WithArchive = true }, with), cancellation);
    }

    /// <summary>The blocks of its database in which the states before and after a commit may differ.</summary>
    public Task<ChangedBlocks> ChangedByAsync(Commit commit, CancellationToken cancellation) =>
        ChangedByAsync(commit.DatabaseOid, commit.End - 1, commit.End, cancellation);

    /// <summary>The blocks changed by all commits that end above one LSN and at or below another.</summary>
    public async Task<ChangedBlocks> ChangedByAsync(uint database, ulong after, ulong upTo, CancellationToken cancellation) =>
        await BlocksAsync(new() { Root = root, After = after, UpTo = upTo, CommitsOnly = true }, cancellation) is { } all
            ? all.GetValueOrDefault(database) ?? new ChangedBlocks(new Dictionary<FileId, IReadOnlyList<BlockRange>>())
            : ChangedBlocks.Any;

    /// <summary>The blocks that may differ between two LSNs, by database. An absent one is unchanged. Null: the WAL is gone.</summary>
    public async Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedAsync(ulong fromLsn, ulong toLsn, CancellationToken cancellation) =>
        fromLsn == toLsn
            ? new Dictionary<uint, ChangedBlocks>()
            : await BlocksAsync(new() { Root = root, After = Math.Min(fromLsn, toLsn), UpTo = Math.Max(fromLsn, toLsn) }, cancellation);

    /// <summary>The blocks that a branch has changed, by database, without earlier writes of inherited prepared transactions.</summary>
    public Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ChangedInBranchAsync(string branchVolume, CancellationToken cancellation) =>
        ByDatabaseAsync(Partitions.Shards.Select(shard => Copies.AskAsync(
            (to, with) => to.GetBranchBlocksAsync(new() { Volume = branchVolume, Partitions = shard.Bits }, with), cancellation)));

    /// <summary>The acknowledged transactions after a commit that carry a <see cref="Mark"/>, oldest first.</summary>
    public async Task<IReadOnlyList<Commit>> MarkedAsync(ulong mark, Commit commit, CancellationToken cancellation)
    {
        var request = new ListTransactionsRequest { Root = root, After = commit.End, Undoes = mark };
        try
        {
            var found = await Copies.AskAsync((to, with) => to.ListTransactionsAsync(request, with), cancellation);
            return [.. found.Transactions.Where(undo => undo.Database == commit.DatabaseOid).Reverse().Select(Commit.Of)];
        }
        catch (PastGoneException)
        {
            throw TooOld(commit.Xid);
        }
    }

    private static HistoryException TooOld(ulong xid) => new($"Transaction {xid} is older than the history.") { IsTooOld = true };

    private static async Task<IReadOnlyDictionary<uint, ChangedBlocks>?> ByDatabaseAsync(IEnumerable<Task<ChangedBlocksReply>> calls)
    {
        ChangedBlocksReply[] replies;
        try
        {
            replies = await Task.WhenAll(calls);
        }
        catch (PastGoneException)
        {
            return null;
        }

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

    private static IReadOnlyList<BlockRange> Merged(IEnumerable<FileBlocks> parts) =>
        BlockRange.Merge(parts.SelectMany(part => part.Firsts.Zip(part.Counts, (first, count) => new BlockRange(first, count))));

    private Task<FindTransactionReply> FateAsync(ulong xid, ulong after, CancellationToken cancellation) =>
        Copies.AskAsync((to, with) => to.FindTransactionAsync(new() { Root = root, Xid = xid, After = after }, with), cancellation);

    private Task<IReadOnlyDictionary<uint, ChangedBlocks>?> BlocksAsync(ChangedBlocksRequest request, CancellationToken cancellation) =>
        ByDatabaseAsync([Copies.AskAsync((to, with) => to.GetChangedBlocksAsync(request, with), cancellation)]);
}
