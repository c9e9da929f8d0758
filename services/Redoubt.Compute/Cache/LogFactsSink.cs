using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Keeps lists of the relations that a log holds, and of the prepared transactions. Relations that a transaction drops stay until somebody sees that their files are gone.</summary>
/// <param name="relations">The list.</param>
/// <param name="now">For those that come.</param>
/// <param name="prepared">By their ids, where the log has them.</param>
/// <param name="record">Where the record is.</param>
internal readonly struct LogFactsSink(
    KnownRelations relations, LoggedSince now, Dictionary<ulong, (Lsn From, Lsn To)> prepared, (Lsn From, Lsn To) record) : IRecordSink
{
    public void Block(in BlockChange change)
    {
    }

    public void RelationCreated(in RelFileLocator rel, Fork fork)
    {
        if (fork == Fork.Main && !relations.IsLogged(rel, out _))
        {
            relations.SetLogged(rel, now);
        }
        else if (fork == Fork.Init)
        {
            relations.SetUnlogged(rel, now);
        }
    }

    public void RelationTruncated(in RelFileLocator rel, Fork fork, uint blocks)
    {
    }

    public void RelationDropped(in RelFileLocator rel) => relations.RemoveLogged(rel);

    public void DatabaseCreated(DatabaseId database)
    {
    }

    public void DatabaseCopied(DatabaseId database, DatabaseId template) => relations.CopyDatabase(database, template, now);

    public void DatabaseDropped(DatabaseId database) => relations.DropDatabase(database);

    public void TablespaceCreated(uint spcOid, ReadOnlySpan<byte> path)
    {
    }

    public void TablespaceDropped(uint spcOid)
    {
    }

    public void RelationMap(DatabaseId database, ReadOnlySpan<byte> contents)
    {
    }

    public void FileKept(ReadOnlySpan<byte> path, ReadOnlySpan<byte> contents, bool exists)
    {
    }

    public void Prepared(ulong fullXid, ReadOnlySpan<byte> state) => prepared[fullXid] = record;

    public void PreparedFinished(ulong fullXid) => prepared.Remove(fullXid);

    public void SlruTruncated(Fork slru, uint firstPage)
    {
    }

    public void MembersTruncated(uint from, uint to)
    {
    }

    public void OriginProgress(ushort originId, Lsn remoteLsn, Lsn localLsn)
    {
    }
}
