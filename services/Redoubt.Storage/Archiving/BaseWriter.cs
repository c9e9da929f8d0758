using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Confirmation;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Writes what a group is at one LSN. Pages go into packs of neighbours. Of a pack in which few have changed since it was written only these are stored, together with those of other packs;
/// the pack is written anew when half of it has changed, or pages have come or gone (docs/decisions/0093).
/// Only the key ranges that <see cref="BasePlan"/> names are read.
/// </summary>
/// <param name="source">What is there.</param>
/// <param name="parent">The base before, in format 4, whose objects are shared; null: none.</param>
/// <param name="objects">Stores them.</param>
internal sealed class BaseWriter(BaseSource source, BaseManifest? parent, BaseObjects objects)
{
    private readonly Pages _range = new();
    private readonly List<ulong> _changedAt = [];
    private readonly Pages _changed = new();
    private readonly PartListWriter _parts = objects.NewList();
    private readonly PartListWriter _changes = objects.NewList();

    /// <summary>Every page is read, and the parent's packs are shared only by their hashes.</summary>
    public bool ReadsAll { get; init; }

    /// <summary>The key ranges that were read.</summary>
    public List<KeyRange> Ranges { get; } = [];

    /// <summary>Sum of <see cref="Digests.OfRow"/>.</summary>
    public ulong RowsDigest { get; private set; }

    /// <summary>Relation pages that were read.</summary>
    public long PagesRead { get; private set; }

    /// <summary>Writes all but the manifest.</summary>
    /// <param name="pin">The snapshot that holds it.</param>
    /// <param name="manifest">What else is known.</param>
    /// <param name="cancellation">Ends it.</param>
    public BaseManifest Write(SnapshotPin pin, BaseManifest manifest, CancellationToken cancellation)
    {
        var before = !ReadsAll && parent?.At <= pin.At ? parent : null;
        objects.Begin(pin.At, cancellation);
        objects.Share(parent?.Listed() ?? []);

        // The rows wait for the applier, and so for its marks. A first base needs none, and its rows come last: a restored volume gets
        // its free space after it has opened.
        manifest = before is null ? manifest : WriteRows(pin, manifest, cancellation);
        var marks = source.Marks();
        var plan = new BasePlan(before, marks.Through >= pin.GroupEnd ? marks : null, objects, cancellation);
        objects.Share((before is null ? new BasePlan(parent, null, objects, cancellation) : plan).Ids);
        foreach (var (range, reused) in plan.Steps())
        {
            if (reused is null)
            {
                WritePages(pin, plan, range, cancellation);
            }
            else if (plan.SectionOf(reused) is { } section)
            {
                _parts.Add(section);
            }
            else
            {
                _parts.Add(reused);
            }
        }

        EndChanges(pin.At);
        var (parts, changes) = (_parts.Finish(objects.Archive, manifest.Group), _changes.Finish(objects.Archive, manifest.Group));
        var earlier = plan.Kept.Where(c => c.At > parts.Oldest);
        manifest = before is null ? WriteRows(pin, manifest, cancellation) : manifest;
        objects.Finish();
        return manifest with
        {
            IsSplit = true,
            ChainFrom = before?.ChainFrom ?? pin.At,
            Parts = parts,
            Changes = changes.Count == 0 ? [.. earlier] : [.. earlier, new PageChanges(pin.At, changes)],
            Pages = parts.Pages,
        };
    }

    private void WritePages(SnapshotPin pin, BasePlan plan, KeyRange range, CancellationToken cancellation)
    {
        PageKey? last = null;
        Ranges.Add(range);
        foreach (var chunk in source.Pages.ReadAsync(pin, range, cancellation).ToBlockingEnumerable(cancellation))
        {
            for (int i = 0; i < chunk.Keys.Length / PageKey.EncodedLength; i++, PagesRead++)
            {
                var key = chunk.Keys.Span.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);
                var page = PageKey.Read(key);
                last = range.Contains(page) && !(last?.CompareTo(page) >= 0)
                    ? page
                    : throw new ArchiveException($"{page} came out of order for the base backup at {new Lsn(pin.At)}");
                _range.Add(key, chunk.Pages.Span.Slice(i * PageRedo.PageSize, PageRedo.PageSize));
                _changedAt.Add(chunk.ChangedAt.Span[i]);
                if (PagePack.EndsAfter(_range.Count, key))
                {
                    EndRange(pin.At, plan);
                }
            }
        }

        EndRange(pin.At, plan);
    }

    private BaseManifest WriteRows(SnapshotPin pin, BaseManifest manifest, CancellationToken cancellation)
    {
        var (rows, freeSpace, version) = (new RowsWriter(objects, pin.At), new RowsWriter(objects, pin.At), manifest.PgVersion);
        foreach (var chunk in source.Rows.BaseAsync(new GetBaseRequest { Pin = pin.Id }, cancellation).ToBlockingEnumerable(cancellation))
        {
            if (chunk.PgVersion != 0 && chunk.PgVersion != version)
            {
                throw new ArchiveException($"the volume is not upgraded to PostgreSQL {version} at {new Lsn(pin.At)}");
            }

            StoreRows.ForEach(chunk.Rows.Span, (key, value) =>
            {
                (key[0] == StoreKeys.FreeSpace ? freeSpace : rows).Add(key, value);
                RowsDigest += Digests.OfRow(key, value);
            });
        }

        return manifest with { Rows = rows.Finish(atLeastOne: true), FreeSpace = freeSpace.Finish(atLeastOne: false) };
    }

    /// <summary>Pages that follow each other are there: the same ones as in the base before, or others.</summary>
    private void EndRange(ulong at, BasePlan plan)
    {
        if (_range.Count == 0)
        {
            return;
        }

        string keys = objects.Archive.IdOf(_range.Keys);
        if (plan.Stored.GetValueOrDefault(_range.First) is { } old && old.Keys == keys
            && _changedAt.Count(lsn => lsn > old.At) is var changed && changed <= _range.Count / 2)
        {
            ulong since = Math.Max(old.At, plan.KeptUpTo);
            for (int i = 0; i < _range.Count; i++)
            {
                if (_changedAt[i] > since)
                {
                    _changed.Add(_range.Key(i), _range.Page(i));
                    if (PagePack.EndsAfter(_changed.Count, _range.Key(i)))
                    {
                        EndChanges(at);
                    }
                }
            }

            // A pack that was read in vain is as good as new: the same marks do not have it read again.
            _parts.Add(changed == 0 ? old with { At = at } : old);
        }
        else
        {
            _parts.Add(new PagePart(_range.First, objects.Store(_range.Encode(), true), _range.Count, at, keys));
        }

        _range.Clear();
        _changedAt.Clear();
    }

    private void EndChanges(ulong at)
    {
        if (_changed.Count > 0)
        {
            _changes.Add(new PagePart(_changed.First, objects.Store(_changed.Encode(), true), _changed.Count, at));
            _changed.Clear();
        }
    }

    /// <summary>Pages that become a pack.</summary>
    private sealed class Pages
    {
        private readonly MemoryStream _keys = new();
        private readonly MemoryStream _pages = new();

        public int Count => (int)_keys.Length / PageKey.EncodedLength;

        public ReadOnlySpan<byte> Keys => _keys.GetBuffer().AsSpan(0, (int)_keys.Length);

        public string First => Convert.ToHexStringLower(Key(0));

        public ReadOnlySpan<byte> Key(int index) => _keys.GetBuffer().AsSpan(index * PageKey.EncodedLength, PageKey.EncodedLength);

        public ReadOnlySpan<byte> Page(int index) => _pages.GetBuffer().AsSpan(index * PageRedo.PageSize, PageRedo.PageSize);

        public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> page)
        {
            _keys.Write(key);
            _pages.Write(page);
        }

        public ReadOnlyMemory<byte> Encode() => PagePack.Encode(Keys, _pages.GetBuffer().AsSpan(0, (int)_pages.Length));

        public void Clear()
        {
            _keys.SetLength(0);
            _pages.SetLength(0);
        }
    }
}
