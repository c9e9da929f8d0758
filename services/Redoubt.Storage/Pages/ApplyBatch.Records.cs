using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Redoubt.Protocol;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <content>What each kind of thing that a record or an import item says becomes in the store.</content>
internal sealed partial class ApplyBatch
{
    private static readonly byte[] Forks = [(byte)Fork.Main, (byte)Fork.FreeSpaceMap, (byte)Fork.VisibilityMap, (byte)Fork.Init];

    private void Import(ImportItem item)
    {
        // An image must not stand inside a run.
        EndRuns();
        switch (item.Kind)
        {
            case ImportItemKind.Pages:
                for (int i = 0; i < item.PageCount; i++)
                {
                    var key = item.PageKeyAt(i);
                    if (_router.GroupOf(key) == _group)
                    {
                        Changed.MarkPage(key, _lsn);
                        Grow(key);
                        PutImage(key, item.PageAt(i));
                    }
                }

                break;
            case ImportItemKind.ForkSize:
                var fork = item.Fork;
                SetSize(fork.Rel, (byte)fork.Fork, Math.Max(fork.Block, SizeOf(fork.Rel, (byte)fork.Fork) ?? 0));
                break;
            case ImportItemKind.File:
                Small(StoreKeys.SmallFile, StoreKeys.PathName(item.Path), item.Contents);
                break;
            case ImportItemKind.Database:
                Small(StoreKeys.Database, StoreKeys.Numbers(item.Oid, item.DatabaseSpace), []);
                break;
            case ImportItemKind.Tablespace:
                Small(StoreKeys.Tablespace, StoreKeys.Numbers(0, item.Oid), Encoding.UTF8.GetBytes(item.Path));
                break;
            case ImportItemKind.DropFork:
                ForkDropped(item.Fork);
                break;
            case ImportItemKind.DropFile:
                Small(StoreKeys.SmallFile, StoreKeys.PathName(item.Path), [], exists: false);
                break;
            case ImportItemKind.DropDatabase:
                Small(StoreKeys.Database, StoreKeys.Numbers(item.Oid, item.DatabaseSpace), [], exists: false);
                break;
            case ImportItemKind.Origin:
                new Sink(this).OriginProgress(item.OriginId, item.RemoteLsn, new Lsn(_lsn));
                break;
            case ImportItemKind.Control:
                var control = ControlState.Decode(item.Contents);
                if (control.Version > _control?.Version)
                {
                    ForgetOpenTransactions();
                }

                (_control, _hasControl) = (control, true);

                // Not only at the end of this batch: a snapshot in the middle of it finds nothing to begin with.
                Put(StoreKeys.Versioned(StoreKeys.Control, [], _lsn), item.Contents);
                break;
            default:
                throw new LogFrameException($"import item of unknown kind {item.Kind}");
        }
    }

    private void ForkDropped(in PageKey key)
    {
        if (SizeOf(key.Rel, (byte)key.Fork) is not null)
        {
            uint all = key.IsSlru ? PageCut.WholeSlru : 0;
            SetSize(key.Rel, (byte)key.Fork, null);
            Cut(key.Rel, (byte)key.Fork, all, all);
        }
    }

    /// <summary>pg_upgrade carries none over, and the new version may give their relations' numbers to others.</summary>
    private void ForgetOpenTransactions()
    {
        Commit();
        Unmade(static _ => true);
        _store.ForEachNewest(StoreKeys.Prepared, [], _lsn - 1, (name, value) =>
        {
            if (value[0] == 1)
            {
                Small(StoreKeys.Prepared, name, [], exists: false);
            }
        });
    }

    private void RelationCreated(in RelFileLocator rel, Fork fork)
    {
        if (SizeOf(rel, (byte)fork) is null)
        {
            if (SizeOf(rel, (byte)Fork.Main) is null)
            {
                Made(rel, _xid);
            }

            SetSize(rel, (byte)fork, 0);
        }
    }

    private void RelationTruncated(in RelFileLocator rel, Fork fork, uint blocks)
    {
        if (SizeOf(rel, (byte)fork) is { } size && size > blocks)
        {
            SetSize(rel, (byte)fork, blocks);
            Cut(rel, (byte)fork, blocks);
        }
    }

    private void RelationDropped(in RelFileLocator rel)
    {
        bool any = false;
        foreach (byte fork in Forks)
        {
            if (SizeOf(rel, fork) is not null)
            {
                SetSize(rel, fork, null);
                any = true;
            }
        }

        if (any)
        {
            Cut(rel, PageCut.AllForks, 0);
        }

        if (_undecided.Count > 0)
        {
            var gone = rel;
            Unmade(r => r == gone);
        }
    }

    private void SlruTruncated(Fork slru, uint firstPage)
    {
        if (_group == 0 && !SlruOrder.IsApparentWraparound(slru, firstPage, _control!))
        {
            Cut(default, (byte)slru, firstPage, slru == Fork.SlruMultiXactOffsets && _version >= PgVersion.Pg19 ? PageCut.WideOffsets : 0);
        }
    }

    private void MembersTruncated(uint from, uint to)
    {
        if (_group == 0)
        {
            Cut(default, (byte)Fork.SlruMultiXactMembers, to, from);
        }
    }

    /// <summary>PostgreSQL removes the files of a failed creation or move without WAL, so a retry may find them here.</summary>
    private void DropLeftover(DatabaseId database)
    {
        ulong before = _lsn - 1;
        bool hasFiles = false;
        _store.ForEachNewest(StoreKeys.ForkSize, StoreKeys.Numbers(database.SpcOid, database.DbOid), before,
            (_, value) => hasFiles |= PageStore.DecodeSize(value) is not null);
        if (hasFiles)
        {
            // A cut hides the rows of its own LSN too.
            _lsn = before;
            DatabaseDropped(database);
            _lsn = before + 1;
        }
    }

    private void DropLeftover(in RelFileLocator rel)
    {
        if ((SizeOf(rel, (byte)Fork.Main) ?? SizeOf(rel, (byte)Fork.Init)) is not null)
        {
            _lsn--;
            RelationDropped(rel);
            _lsn++;
        }
    }

    /// <summary>The primary's folder was empty.</summary>
    private void TablespaceDropped(uint space)
    {
        Commit();
        List<DatabaseId> left = [];
        _store.ForEachNewest(StoreKeys.Database, [], _lsn, (name, value) =>
        {
            if (value[0] == 1 && BinaryPrimitives.ReadUInt32BigEndian(name.AsSpan(4)) == space)
            {
                left.Add(new DatabaseId(space, BinaryPrimitives.ReadUInt32BigEndian(name)));
            }
        });
        left.ForEach(DatabaseDropped);
        Small(StoreKeys.Tablespace, StoreKeys.Numbers(0, space), [], exists: false);
    }

    private void DatabaseCreated(DatabaseId database)
    {
        // This one record stands for the database's folders in all tablespaces.
        Commit();
        HashSet<uint> spaces = [RelPath.DefaultSpace, database.SpcOid];
        _store.ForEachNewest(StoreKeys.Tablespace, [], _lsn, (name, _) => spaces.Add(BinaryPrimitives.ReadUInt32BigEndian(name.AsSpan(4))));
        foreach (uint space in spaces)
        {
            DropLeftover(database with { SpcOid = space });
        }

        Made(new RelFileLocator(database, 0), _xid);
        Small(StoreKeys.Database, StoreKeys.Numbers(database.DbOid, database.SpcOid), []);
        if (_group == 0)
        {
            Small(StoreKeys.SmallFile, StoreKeys.PathName(RelPath.DatabaseFolder(_version, database) + "/PG_VERSION"),
                Encoding.ASCII.GetBytes(((int)_version).ToString(CultureInfo.InvariantCulture) + "\n"));
        }
    }

    /// <remarks>The copy is made of images at this LSN, whatever chains the source has: chains of other LSNs could hide behind an older drop
    /// of a database with the same oid.</remarks>
    private void DatabaseCopied(DatabaseId database, DatabaseId template)
    {
        Commit();
        Changed.Mark(KeyRange.Of(database), _lsn);
        if (!_store.Base.IsLocal(KeyRange.Of(template)))
        {
            AwaitPages?.Invoke(template);
        }

        if (!_store.Base.IsLocal(KeyRange.Of(template)))
        {
            // The view would refuse too, but only after a part of the copy.
            throw new NeedsBaseException(KeyRange.Of(template));
        }

        DropLeftover(database);
        Made(new RelFileLocator(database, 0), _xid);
        Small(StoreKeys.Database, StoreKeys.Numbers(database.DbOid, database.SpcOid), []);
        ulong at = _lsn;
        var prefix = StoreKeys.Numbers(template.SpcOid, template.DbOid);
        var sizes = new List<(RelFileLocator Rel, byte Fork, uint Blocks)>();
        _store.ForEachNewest(StoreKeys.ForkSize, prefix, at, (name, value) =>
        {
            if (PageStore.DecodeSize(value) is { } blocks)
            {
                var (rel, fork, _) = StoreKeys.ReadFork([StoreKeys.ForkSize, .. name, .. new byte[8]]);
                sizes.Add((rel, fork, blocks));
            }
        });
        var reader = new PageReader(_version);
        var page = new byte[PageRedo.PageSize];
        _store.Parent?.Limit(_store);
        using var view = new PageView(_store, scan: true);
        view.Require(view.Held);
        foreach (var (rel, fork, blocks) in sizes)
        {
            var target = new RelFileLocator(database, rel.RelNumber);
            SetSize(target, fork, blocks);
            foreach (var key in KeysOf(view, rel, fork, blocks, at))
            {
                if (view.Held.Holds(key) && reader.Read(view, key, at, page))
                {
                    _ordinal = 0;
                    PutImage(key with { Rel = target }, page);
                    if (_batchBytes > MaxBatchBytes)
                    {
                        Write();
                    }
                }
            }
        }

        CopyFreeSpace(database, template);
        string from = RelPath.DatabaseFolder(_version, template) + "/";
        string to = RelPath.DatabaseFolder(_version, database) + "/";
        ForEachFile(from, at, (path, contents) => Small(StoreKeys.SmallFile, StoreKeys.PathName(to + path[from.Length..]), contents.AsSpan(1)));
    }

    private void DatabaseDropped(DatabaseId database)
    {
        Commit();
        ulong at = _lsn;
        Small(StoreKeys.Database, StoreKeys.Numbers(database.DbOid, database.SpcOid), [], exists: false);
        _store.ForEachNewest(StoreKeys.ForkSize, StoreKeys.Numbers(database.SpcOid, database.DbOid), at, (name, value) =>
        {
            if (PageStore.DecodeSize(value) is not null)
            {
                var (rel, fork, _) = StoreKeys.ReadFork([StoreKeys.ForkSize, .. name, .. new byte[8]]);
                SetSize(rel, fork, null);
            }
        });
        Cut(new RelFileLocator(database, 0), PageCut.AllForks, 0);
        Unmade(r => r.Database == database);
        ForEachFile(RelPath.DatabaseFolder(_version, database) + "/", at,
            (path, _) => Small(StoreKeys.SmallFile, StoreKeys.PathName(path), [], exists: false));
    }

    private void ForEachFile(string folder, ulong at, Action<string, byte[]> visit) =>
        _store.ForEachNewest(StoreKeys.SmallFile, Encoding.UTF8.GetBytes(folder), at, (name, value) =>
        {
            if (value[0] == 1)
            {
                visit(Encoding.UTF8.GetString(name.AsSpan(..^1)), value);
            }
        });

    private static List<PageKey> KeysOf(in PageView view, RelFileLocator rel, byte fork, uint blocks, ulong at)
    {
        var keys = new List<PageKey>();
        var range = KeyRange.From(new PageKey(rel, (Fork)fork, 0), blocks);
        for (; view.FirstPage(range, at, out _) is { } found; range = range.Past(found))
        {
            keys.Add(found);
        }

        return keys;
    }

    private readonly struct Sink(ApplyBatch batch) : IRecordSink
    {
        public void Block(in BlockChange change) => batch.Block(change);

        public void RelationCreated(in RelFileLocator rel, Fork fork) => batch.RelationCreated(rel, fork);

        public void RelationTruncated(in RelFileLocator rel, Fork fork, uint blocks) => batch.RelationTruncated(rel, fork, blocks);

        public void RelationDropped(in RelFileLocator rel) => batch.RelationDropped(rel);

        public void DatabaseCreated(DatabaseId database) => batch.DatabaseCreated(database);

        public void DatabaseCopied(DatabaseId database, DatabaseId template) =>
            batch.DatabaseCopied(database, template);

        public void DatabaseDropped(DatabaseId database) => batch.DatabaseDropped(database);

        public void TablespaceCreated(uint spcOid, ReadOnlySpan<byte> path) =>
            batch.Small(StoreKeys.Tablespace, StoreKeys.Numbers(0, spcOid), path);

        public void TablespaceDropped(uint spcOid) => batch.TablespaceDropped(spcOid);

        public void RelationMap(DatabaseId database, ReadOnlySpan<byte> contents) => batch.Small(
            StoreKeys.SmallFile, StoreKeys.PathName(RelPath.RelationMap(batch._version, database)), contents);

        public void FileKept(ReadOnlySpan<byte> path, ReadOnlySpan<byte> contents, bool exists) =>
            batch.Small(StoreKeys.SmallFile, [.. path, 0], contents, exists);

        public void Prepared(ulong fullXid, ReadOnlySpan<byte> state) =>
            batch.Small(StoreKeys.Prepared, StoreKeys.Number(fullXid), state);

        public void PreparedFinished(ulong fullXid) =>
            batch.Small(StoreKeys.Prepared, StoreKeys.Number(fullXid), [], exists: false);

        public void SlruTruncated(Fork slru, uint firstPage) => batch.SlruTruncated(slru, firstPage);

        public void MembersTruncated(uint from, uint to) => batch.MembersTruncated(from, to);

        public void OriginProgress(ushort originId, Lsn remoteLsn, Lsn localLsn)
        {
            Span<byte> name = stackalloc byte[2];
            BinaryPrimitives.WriteUInt16BigEndian(name, originId);
            Span<byte> value = stackalloc byte[16];
            BinaryPrimitives.WriteUInt64LittleEndian(value, remoteLsn.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(value[8..], localLsn.Value);
            batch.Small(StoreKeys.Origin, name, value, exists: remoteLsn.IsValid);
        }
    }
}
