using System.Collections.Concurrent;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Storage.Confirmation;

/// <summary>Reads objects of a base backup from the store, and notes those that are missing or damaged. Thread-safe.</summary>
internal sealed class ReadBack(VolumeArchive archive, int group)
{
    /// <summary>One failure among thousands of requests says nothing about the object.</summary>
    private const int Attempts = 3;

    /// <summary>The size of the LRU cache of packs. One pack of a change set is needed for many neighbouring packs in a row.</summary>
    private const int MostKept = 64;
    private readonly Lock _gate = new();
    private readonly List<(string Id, Task<Dictionary<PageKey, uint>> Pages)> _kept = [];

    public VolumeArchive Archive => archive;

    public ConcurrentQueue<string> Unreadable { get; } = [];

    public async Task<ReadOnlyMemory<byte>> ObjectAsync(string id, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await archive.ReadPartAsync(group, id, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is ArchiveException or ObjectStoreException && attempt < Attempts)
            {
                cancellation.ThrowIfCancellationRequested();
            }
            catch (ArchiveException)
            {
                Unreadable.Enqueue(id);
                throw;
            }
        }
    }

    public async Task<Dictionary<PageKey, uint>> PackAsync(string id, CancellationToken cancellation)
    {
        var pack = PagePack.Parse(await ObjectAsync(id, cancellation).ConfigureAwait(false));
        var (pages, page) = (new Dictionary<PageKey, uint>(pack.Count), new byte[PageRedo.PageSize]);
        for (int i = 0; i < pack.Count; i++)
        {
            pages[PageKey.Read(pack.KeyAt(i))] = PackedPage.TryUnpack(pack.Pages.Span[i].Span, page)
                ? Crc32C.Compute(page)
                : throw new ArchiveException($"page {i} of {VolumeArchive.PartName(group, id)} cannot be unpacked");
        }

        return pages;
    }

    /// <summary>As <see cref="PackAsync"/>, but cached. Callers must not change the result.</summary>
    public Task<Dictionary<PageKey, uint>> SharedPackAsync(string id, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var pages = _kept.Find(kept => kept.Id == id).Pages ?? PackAsync(id, cancellation);
            _kept.Remove((id, pages));
            _kept.Add((id, pages));
            _kept.RemoveRange(0, Math.Max(0, _kept.Count - MostKept));
            return pages;
        }
    }

    /// <summary>Empties the cache. It may hold reads that were cancelled when the previous comparison ended.</summary>
    public void Reset()
    {
        lock (_gate)
        {
            _kept.Clear();
        }
    }
}
