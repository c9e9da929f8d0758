using System.Globalization;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Changes;
using Redoubt.History.Listing;
using Redoubt.History.Servers;
using Redoubt.History.Undo;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Commands;

/// <summary>Selects the transactions for <c>undo</c>, by their IDs or by a period and a table.</summary>
internal sealed class UndoChoice(ChangeLog log, HistoryRequest request, TextWriter notes)
{
    private const int MostTransactions = 100_000, MostListed = 10;

    /// <summary>Selects the transactions, and lists them in the notes.</summary>
    /// <returns>At least one, oldest first.</returns>
    /// <exception cref="HistoryException">There are none, or they are not all of one database.</exception>
    public async Task<List<HistoryEntry>> ReadAsync(CancellationToken cancellation)
    {
        var reach = await (request.Xid is null ? log.ReachAsync(request.Since, cancellation) : log.ReachAsync(cancellation));
        var entries = await (request.Xid is { } xid
            ? NamedAsync([xid, .. request.MoreXids ?? []], reach, cancellation)
            : InPeriodAsync(reach, cancellation));
        var databases = entries.Where(entry => entry.Commit.Database != 0).DistinctBy(entry => entry.Commit.Database).ToList();
        if (databases is [var one, var other, ..])
        {
            throw new HistoryException(
                $"Transaction {one.Commit.Xid} ran in database {one.Database} and {other.Commit.Xid} in "
                + $"{other.Database}",
                $"undo those of one database at a time{(request.Xid is null ? ", with --database" : "")}.");
        }

        if (request is { Xid: not null, Database: { } named } && named != entries[0].Database)
        {
            throw new HistoryException(
                $"Transaction {entries[0].Commit.Xid} ran in database {entries[0].Database}", "leave out --database.");
        }

        foreach (string line in entries.Count <= MostListed ? entries.Select(entry => Describe([entry])) : [Describe(entries)])
        {
            notes.WriteLine(SqlNames.Printable(line));
        }

        entries.Reverse();
        log.Floor = entries[0].Commit.End - 1;
        return entries;
    }

    /// <summary>The entries are newest first.</summary>
    private string Describe(List<HistoryEntry> entries)
    {
        static string Time(HistoryEntry entry) =>
            TransactionTime.ToMoment(entry.Commit.Time).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture);

        var sum = new HistoryEntry(new CommittedTransaction(), entries[0].Database);
        sum.Tables.AddRange(entries.SelectMany(entry => entry.Tables).GroupBy(table => table.Name).Select(rows =>
            new TableRows(rows.Key, null, rows.Sum(t => t.Inserted), rows.Sum(t => t.Updated), rows.Sum(t => t.Deleted))));
        var (which, what) = entries is [var only]
            ? ($"Transaction {only.Commit.Xid} committed at {Time(only)}", only)
            : ($"{entries.Count} transactions, {entries[^1].Commit.Xid} to {entries[0].Commit.Xid}, committed from {Time(entries[^1])} "
                + $"to {Time(entries[0])}", sum);
        return $"{which} UTC in database {sum.Database} of {(request.Branch is null ? "the cluster" : $"branch {request.Branch}")}"
            + $"{string.Concat(ListWriter.Changes(what).Select(change => $"; {change}"))}.";
    }

    private async Task<List<HistoryEntry>> NamedAsync(ulong[] xids, HistoryReach reach, CancellationToken cancellation)
    {
        List<CommittedTransaction> commits = [];
        foreach (ulong xid in xids)
        {
            commits.Add(await log.ReadAsync(xid, cancellation));
        }

        var namer = new CommitNamer(log.Copies, (PgVersion)reach.PgVersion);
        List<HistoryEntry> entries = [];
        foreach (var commit in commits.OrderByDescending(commit => commit.End))
        {
            try
            {
                entries.Add(await namer.NameAsync(commit, cancellation));
            }
            catch (PastGoneException)
            {
                // The names are no longer known. The undo fails later, when it opens the transaction's states, and says why.
                entries.Add(new HistoryEntry(commit, $"with OID {commit.Database}"));
            }
        }

        return entries;
    }

    private async Task<List<HistoryEntry>> InPeriodAsync(HistoryReach reach, CancellationToken cancellation)
    {
        var list = new HistoryList(log.Copies, request with { MinRows = 1 }, reach);
        var entries = await list.EntriesAsync(cancellation).Take(MostTransactions + 1).ToListAsync(cancellation);
        if (list.IsCutShort || (reach.HasLostUntil && request.Since <= TransactionTime.ToMoment(reach.LostUntil)))
        {
            throw new HistoryException("--since is older than the history, so transactions may be missing.") { IsTooOld = true };
        }

        if (entries.Find(entry => entry.MayNotMatch)?.Commit is { } partial)
        {
            throw new HistoryException(
                $"Transaction {partial.Xid} began before the history, so it may have changed {request.Table} too",
                $"give the IDs to undo, or a --since after {TransactionTime.ToMoment(partial.Time).UtcDateTime:O}.");
        }

        if (entries.Count > MostTransactions)
        {
            throw new HistoryException($"More than {MostTransactions} transactions match", "undo shorter periods, the newest first.");
        }

        RefuseAmbiguousName(entries, list.Parents);
        log.Floor = entries is [.., var oldest] ? oldest.Commit.End - 1 : log.Floor;
        int count = entries.Count;
        entries = await InForceAsync(entries, cancellation);
        if (entries.Count < count)
        {
            notes.WriteLine($"Left out as undone already, or as those undos: {count - entries.Count} of {count}.");
        }

        return entries.Count > 0 ? entries : throw new HistoryException(
            $"That period has no change of {request.Table} to undo",
            $"\"{request.Advice($"history --table {UserText.ShellWord(request.Table!)}")}\" lists its transactions.");
    }

    /// <summary>Refuses a <c>--table</c> without a schema if tables of that name in several schemas have matched.</summary>
    private void RefuseAmbiguousName(List<HistoryEntry> entries, IEnumerable<string> parents)
    {
        var (schema, name) = SqlNames.Parse(request.Table!);
        var meant = entries.SelectMany(entry => entry.Tables).SelectMany(table => (string?[])[table.Name, table.PartitionOf])
            .OfType<string>().Union(parents)
            .Where(table => schema is null && table[0] != '(' && SqlNames.Parse(table).Name == name).ToList();
        if (meant.Count > 1)
        {
            throw new HistoryException(
                $"The name {request.Table} can mean {string.Join(" or ", meant.Take(5))}", "give it with its schema.");
        }
    }

    /// <summary>Leaves out what is undone. Among a transaction and its undos, the oldest in the period stands for all.</summary>
    private async Task<List<HistoryEntry>> InForceAsync(List<HistoryEntry> entries, CancellationToken cancellation)
    {
        var undos = new UndoLog(log.WriterAsync, log.MarkedAsync);
        HashSet<ulong> roots = [];
        List<HistoryEntry> kept = [];
        foreach (var entry in Enumerable.Reverse(entries))
        {
            var standing = await undos.StandingAsync(Commit.Of(entry.Commit), cancellation);
            if (!standing.IsUndone && !roots.Overlaps(standing.Roots))
            {
                kept.Add(entry);
            }

            roots.UnionWith(standing.Roots);
        }

        kept.Reverse();
        return kept;
    }
}
