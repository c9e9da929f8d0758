using System.Runtime.CompilerServices;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>
/// Finds the blocks whose visible rows may differ between two LSNs. Those are the blocks that the WAL between them changes, and the blocks
/// that were changed earlier by transactions which commit between them. One instance answers one request.
/// </summary>
internal sealed class WalBlocks(DurableWal wal, ISummaries summaries, CancellationToken cancellation) : IWalReader
{
    private readonly BlockSet _blocks = new();

    /// <summary>Only the records of these transactions count; null: all records do.</summary>
    private HashSet<uint>? _xids;

    /// <exception cref="HorizonException">The WAL between is not kept, or an import lies there.</exception>
    public ChangedBlocksReply Find(List<Summary> chain, ulong after, ulong upTo, bool commitsOnly)
    {
        ulong start = wal.Start;
        if (after < start)
        {
            throw new HorizonException($"the WAL is kept from {new Lsn(start)} on, not from {new Lsn(after)}");
        }

        if (!commitsOnly)
        {
            wal.Read(after, upTo, this, cancellation);
        }

        var xids = new HashSet<ulong>();
        ulong first = ulong.MaxValue, last = commitsOnly ? upTo : after;
        var entries = new TransactionQueries(summaries, chain, cancellation).Entries(chain.Where(s => s.Overlaps(after, upTo)));
        foreach (var commit in entries.Where(entry => entry.IsCommit && entry.End > after && entry.End <= upTo))
        {
            if (commit.IsPartial || commit.First < start)
            {
                // Its early records are gone, so its whole database counts as changed. If even the database is unknown, there is no answer.
                _blocks.AddDatabase(commit.Database != 0 ? commit.Database
                    : throw new HorizonException($"transaction {commit.Xid} began before the WAL that is kept"));
            }
            else if (commit.First < last)
            {
                xids.Add(commit.Xid);
                xids.UnionWith(commit.Subxids);
                first = Math.Min(first, commit.First);
            }
        }

        _xids = [.. xids.Select(xid => (uint)xid)];
        foreach (var summary in chain.Where(s => first < last && s.Overlaps(first, last)))
        {
            // An earlier summary's WAL is read only if one of the transactions wrote in it, which its open work shows.
            if (summary.To > after
                || summaries.OpenAfter(summary).Work.Any(open => open.Value.Last > summary.From && xids.Contains(open.Key)))
            {
                wal.Read(Math.Max(summary.From, first), Math.Min(summary.To, last), this, cancellation);
            }
        }

        return _blocks.ToMessage();
    }

    public void TakeImport() => throw new HorizonException("an import has changed pages without WAL");

    [SkipLocalsInit]
    public void Take(in WalRecord record, bool isOfGroupZero)
    {
        if (_xids?.Contains(record.Xid) == false)
        {
            return;
        }

        if (record.Rmgr == RmgrId.Database)
        {
            _blocks.AddDatabase(RowRecords.DatabaseOf(record).Oid);
        }
        else if (RowRecords.ChangesRows(record))
        {
            RecordParts.Parse(record, out var parts);
            foreach (ref readonly var block in parts.Blocks)
            {
                if (block.Fork == Fork.Main)
                {
                    _blocks.Add(block.Rel, block.Block);
                }
            }
        }
    }
}
