using System.Buffers.Binary;
using Redoubt.Archive;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Moves a store that nobody uses forward to the state of a base backup, without the WAL between. Reads up to its earlier applied LSN stay
/// as they are. Only pages that differ are stored, so a branch does not get a copy of its parent (docs/decisions/0226).
/// </summary>
/// <param name="store">The store, which is empty or at an earlier LSN.</param>
internal sealed class BaseOverlay(PageStore store, PgVersion version)
{
    private readonly PageReader _reader = new(version);
    private readonly byte[] _present = new byte[PageRedo.PageSize];
    private readonly byte[] _wanted = new byte[PageRedo.PageSize];

    /// <summary>
    /// Copies the cuts of the store whose rows will be added in the end. They must come before the pages. Otherwise a page that was dropped
    /// and created again with the same contents would not be stored, and the cut would then hide it.
    /// </summary>
    public void TakeCuts(PageStore other, ulong upTo)
    {
        using var rows = other.NewIterator(scan: true);
        for (rows.Seek([StoreKeys.Cut]); rows.Valid() && rows.GetKeySpan()[0] == StoreKeys.Cut; rows.Next())
        {
            var (rel, fork, lsn) = StoreKeys.ReadFork(rows.GetKeySpan());
            if (lsn <= upTo)
            {
                Cut(rel, PageCut.Read(fork, lsn, rows.GetValueSpan()));
            }
        }

        PageStore.Check(rows);
    }

    /// <summary>Blocks until the store reads as the base backup does.</summary>
    /// <exception cref="ArchiveException">An object is missing or damaged.</exception>
    public void Apply(ArchivedPages pages, SnapshotPin at, CancellationToken cancellation)
    {
        ApplyRows(pages, at, cancellation);
        PageKey? after = null;
        foreach (var chunk in pages.AllAsync(default, cancellation).ToBlockingEnumerable(cancellation))
        {
            after = ApplyPages(chunk.Only(store.Held.Now), after, at.At);
        }

        using (var view = new PageView(store, scan: true))
        {
            ZeroBetween(view, after, null, at.At);
        }

        Span<byte> applied = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(applied, at.GroupEnd);
        store.Put(StoreKeys.Applied, applied);
    }

    private void ApplyRows(ArchivedPages pages, SnapshotPin at, CancellationToken cancellation)
    {
        // Everything is deleted at the base backup's LSN. Its rows have the same keys, and replace that where a thing still exists.
        using var batch = new WriteBatch();
        var forks = new List<(RelFileLocator Rel, byte Fork, uint Blocks)>();
        PinnedRows.Read(store, at, (key, value) =>
        {
            byte[] deleted = key[0] == StoreKeys.ForkSize ? BitConverter.GetBytes(uint.MaxValue) : [0];
            batch.Put(key, deleted);
            if (key[0] == StoreKeys.ForkSize && StoreKeys.ReadFork(key) is var (rel, fork, _))
            {
                forks.Add((rel, fork, PageStore.DecodeSize(value) ?? 0));
            }
        });
        foreach (var chunk in pages.BaseAsync(cancellation).Concat(pages.FreeSpaceAsync(cancellation)).ToBlockingEnumerable(cancellation))
        {
            StoreRows.ForEach(chunk.Rows.Span, batch.Put);
            store.Write(batch);
            batch.Clear();
        }

        // A cut hides the rows of its own LSN too. The base backup's rows have all SLRU pages.
        foreach (var (rel, fork, before) in forks)
        {
            if (fork >= (byte)Fork.SlruXact)
            {
                Cut(rel, new PageCut(fork, PageCut.WholeSlru, at.At - 1, PageCut.WholeSlru));
            }
            else if ((store.ForkSize(rel, fork, at.At) ?? 0) is var blocks && blocks < before)
            {
                Cut(rel, new PageCut(fork, blocks, at.At - 1));
            }
        }
    }

    /// <returns>The last key so far.</returns>
    private PageKey? ApplyPages(PageImages chunk, PageKey? after, ulong at)
    {
        using var batch = new WriteBatch();
        using var view = new PageView(store, scan: true);
        for (int i = 0; i < chunk.Pages.Length; i++)
        {
            var encoded = chunk.Keys.Span.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);
            var key = PageKey.Read(encoded);
            ZeroBetween(view, after, key, at);
            after = key;
            if (!_reader.Read(view, key, at, _present) || !PackedPage.TryUnpack(chunk.Pages.Span[i].Span, _wanted)
                || !_present.AsSpan().SequenceEqual(_wanted))
            {
                StoreRows.PutImages(batch, at, encoded, chunk.Pages.Span.Slice(i, 1));
            }
        }

        store.Write(batch);
        return after;
    }

    /// <summary>A page that the base backup lacks inside a fork was truncated, and not written when the fork grew again.</summary>
    private void ZeroBetween(in PageView view, PageKey? after, PageKey? before, ulong at)
    {
        while ((after = view.NextPage(after, at, out _)) is { } key && !(before?.CompareTo(key) <= 0))
        {
            if (!key.IsSlru && store.Held.Now.Holds(key) && view.HasVersion(key, at))
            {
                store.PutImage(key, at, new byte[PageRedo.PageSize]);
            }
        }
    }

    private void Cut(RelFileLocator rel, PageCut cut)
    {
        Span<byte> key = stackalloc byte[StoreKeys.ForkLength], value = stackalloc byte[2 * sizeof(uint)];
        StoreKeys.WriteFork(key, StoreKeys.Cut, rel, cut.Fork, cut.Lsn);
        BinaryPrimitives.WriteUInt32LittleEndian(value, cut.Blocks);
        BinaryPrimitives.WriteUInt32LittleEndian(value[sizeof(uint)..], cut.From);
        store.Put(key, value);
        store.Change(cuts => cuts.With(rel, cut));
    }
}
