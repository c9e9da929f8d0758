using System.Runtime.CompilerServices;
using Google.Protobuf;
using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Confirmation;

/// <summary>
/// Compares a new base backup, as it is read back from the object store, with holders: other copies that together have all pages. Pages are
/// compared by their CRCs. Only those packs are compared whose key range the writer has read, or a holder has marked as changed.
/// </summary>
internal sealed class BaseComparison(WrittenBase written, ReadBack store, List<(IHolder Holder, Partitions Partitions)> holders)
{
    private static readonly ReadAhead Ahead = new(4, long.MaxValue);
    private readonly BaseManifest _manifest = written.Manifest;

    /// <exception cref="HolderException">A holder differs, or does not answer.</exception>
    /// <exception cref="ArchiveException">An object is missing or damaged.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        store.Reset();
        List<KeyRange> ranges = written.Since is null ? [KeyRange.All] : [.. written.Ranges];
        foreach (var (holder, _) in holders)
        {
            var request = new DescribePinRequest { Pin = written.Pin, Since = written.Since ?? ulong.MaxValue };
            var described = await holder.DescribeAsync(request, cancellation).ConfigureAwait(false);
            if (described.Rows != written.Rows)
            {
                throw new HolderException(holder, "has other relation sizes or SLRU pages", differs: true);
            }

            ranges.AddRange(described.Changed.Chunk(KeyRange.EncodedLength).Select(range => KeyRange.Read(range)));
        }

        var metadata = _manifest.Metadata().Where(id => written.Since is null || written.Uploaded.Contains(id));
        await ForEachAsync(metadata.ToAsyncEnumerable(), store.ObjectAsync, cancellation).ConfigureAwait(false);
        await ForEachAsync(PacksAsync(ranges, cancellation), CompareAsync, cancellation).ConfigureAwait(false);
    }

    private static async Task ForEachAsync<TItem, TResult>(
        IAsyncEnumerable<TItem> items, Func<TItem, CancellationToken, Task<TResult>> work, CancellationToken cancellation)
    {
        await foreach (var (_, done) in Ahead.ReadAsync(items, _ => 0, work, cancellation).ConfigureAwait(false))
        {
            await done.ConfigureAwait(false);
        }
    }

    private static string Hex(PageKey key) => Convert.ToHexStringLower(PageKeys.Encode(key));

    private static PageKey FirstOf(PagePart part) => PageKey.Read(Convert.FromHexString(part.First));

    /// <summary>Each pack that meets one of the ranges, once, with the range that it answers for.</summary>
    private async IAsyncEnumerable<(PagePart? Part, KeyRange Range)> PacksAsync(
        List<KeyRange> ranges, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (parts, done) = (PartList.Of(_manifest.Parts), KeyRange.All.First);
        foreach (var range in ranges.OrderBy(range => range.First))
        {
            while (range.NotBelow(done) is { IsEmpty: false } rest)
            {
                int i = Math.Max(0, await parts.IndexOfAsync(Hex(rest.First), cancellation).ConfigureAwait(false));
                var part = parts.Count == 0 ? null : await parts.AtAsync(i, cancellation).ConfigureAwait(false);
                done = i + 1 < parts.Count ? FirstOf(await parts.AtAsync(i + 1, cancellation).ConfigureAwait(false)) : KeyRange.All.End;
                yield return (part, new KeyRange(i == 0 ? KeyRange.All.First : FirstOf(part!), done));
            }
        }
    }

    /// <returns>Whether the pack had to be downloaded.</returns>
    private async Task<bool> CompareAsync((PagePart? Part, KeyRange Range) pack, CancellationToken cancellation)
    {
        var (part, range) = pack;
        var held = new List<Dictionary<PageKey, Page>>();
        foreach (var (holder, partitions) in holders)
        {
            held.Add(await AskAsync(holder, partitions, range, cancellation).ConfigureAwait(false));
        }

        if (part is not null && await IsProvedByChangesAsync(part, range, held, cancellation).ConfigureAwait(false))
        {
            return false;
        }

        var pages = part is null ? [] : await store.PackAsync(part.Id, cancellation).ConfigureAwait(false);
        var changes = await ChangesAsync(part?.At ?? ulong.MaxValue, range, cancellation).ConfigureAwait(false);
        foreach (var ((holder, partitions), theirs) in holders.Zip(held))
        {
            foreach (var key in pages.Keys.Where(key => partitions.Holds(key)).Union(theirs.Keys))
            {
                // As in a restore, a change set only replaces pages that the pack has.
                uint archived = pages.TryGetValue(key, out uint packed) ? changes.GetValueOrDefault(key, packed) : Digests.OfZeros;
                if (archived != (theirs.TryGetValue(key, out var page) ? page.Crc : Digests.OfZeros))
                {
                    throw new HolderException(holder, $"has other contents in page {key}", differs: true);
                }
            }
        }

        return true;
    }

    /// <summary>An inherited pack needs no download if it has the holders' keys, and the new change set has their newer pages.</summary>
    private async Task<bool> IsProvedByChangesAsync(
        PagePart part, KeyRange range, List<Dictionary<PageKey, Page>> held, CancellationToken cancellation)
    {
        PageKey[] keys = [.. held.SelectMany(pages => pages.Keys).Distinct().Order()];
        if (written.Since is not { } since || written.Made.Contains(part.Id) || store.Archive.IdOf(PageKeys.Encode(keys)) != part.Keys
            || holders.Zip(held).Any(pair => pair.Second.Count != keys.Count(key => pair.First.Partitions.Holds(key))))
        {
            return false;
        }

        ulong inherited = _manifest.Changes.Select(set => set.At).Where(at => at < _manifest.At).Append(part.At).Max();
        var changes = await ChangesAsync(inherited, range, cancellation).ConfigureAwait(false);
        return held.SelectMany(pages => pages).All(page =>
            changes.TryGetValue(page.Key, out uint crc) ? crc == page.Value.Crc : page.Value.ChangedAt <= Math.Min(since, inherited));
    }

    /// <summary>Returns the CRC of the newest version of each page in a range, from the change sets after an LSN.</summary>
    private async Task<Dictionary<PageKey, uint>> ChangesAsync(ulong after, KeyRange range, CancellationToken cancellation)
    {
        var pages = new Dictionary<PageKey, uint>();
        foreach (var set in _manifest.Changes.Where(set => set.At > after).Select(set => PartList.Of(set.Parts)))
        {
            foreach (var part in await set.BetweenAsync(Hex(range.First), Hex(range.End), cancellation).ConfigureAwait(false))
            {
                var pack = await store.SharedPackAsync(part.Id, cancellation).ConfigureAwait(false);
                foreach (var (key, crc) in pack.Where(page => range.Contains(page.Key)))
                {
                    pages[key] = crc;
                }
            }
        }

        return pages;
    }

    private async Task<Dictionary<PageKey, Page>> AskAsync(
        IHolder holder, Partitions partitions, KeyRange range, CancellationToken cancellation)
    {
        var encoded = UnsafeByteOperations.UnsafeWrap(PageKeys.Encode(range.First, range.End));
        var request = new DigestPagesRequest { Pin = written.Pin, Range = encoded, SkippedPartitions = partitions.Absent };
        var reply = await holder.DigestAsync(request, cancellation).ConfigureAwait(false);
        if (reply.HasMore)
        {
            throw new HolderException(holder, $"has more pages from {range.First} on", differs: true);
        }

        return Enumerable.Range(0, reply.Crc32C.Count).ToDictionary(
            i => PageKey.Read(reply.Keys.Span[(i * PageKey.EncodedLength)..]), i => new Page(reply.Crc32C[i], reply.ChangedAt[i]));
    }

    private readonly record struct Page(uint Crc, ulong ChangedAt);
}
