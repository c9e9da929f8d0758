using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>
/// Finds rows of a catalog through one of its indexes. The index only names heap blocks, whose rows are then compared: the versions of a
/// HOT chain share a block and a key.
/// </summary>
/// <param name="files">Positioned at the LSN to read.</param>
/// <param name="columns">The offsets in a row of the index's leading columns of OIDs.</param>
internal sealed class CatalogIndex(PastFiles files, RelFileLocator heap, RelFileLocator index, params int[] columns)
{
    /// <summary>The rows with these OIDs that are not known to be deleted. Null means all OIDs.</summary>
    public Task<HeapRow[]> AliveAsync(IEnumerable<uint>? oids, CancellationToken cancellation) => oids is null
        ? files.AliveAsync(heap, blocks: null, cancellation)
        : AliveAsync([.. oids.Distinct().Select(oid => new IndexKey(null, oid))], cancellation);

    public async Task<HeapRow[]> AliveAsync(List<IndexKey> keys, CancellationToken cancellation)
    {
        HashSet<uint> blocks = [];
        foreach (IndexKey key in keys)
        {
            await SearchAsync(key, blocks, cancellation);
        }

        var byLastOid = keys.ToLookup(key => key.Oids.LastOrDefault());
        return Array.FindAll(
            await files.AliveAsync(heap, blocks, cancellation),
            row => byLastOid[columns.Length > 0 ? row.UInt32(columns[^1]) : 0]
                .Any(key => columns.Select(row.UInt32).SequenceEqual(key.Oids) && (key.Name is null || row.Name.SequenceEqual(key.Name))));
    }

    /// <summary>Between two records a split may be unfinished. The search then lands too far left, and follows the right links.</summary>
    private async Task SearchAsync(IndexKey key, HashSet<uint> blocks, CancellationToken cancellation)
    {
        for (uint block = new IndexPage(await files.PageAsync(index, 0, cancellation)).Root; block != 0;)
        {
            var page = new IndexPage(await files.PageAsync(index, block, cancellation));
            if (page.IsRemoved)
            {
                block = page.Next;
            }
            else if (page.IsLeaf)
            {
                page.AddBlocks(key, blocks);
                block = page.Continues(key) ? page.Next : 0;
            }
            else
            {
                block = page.ChildFor(key);
            }
        }
    }
}
