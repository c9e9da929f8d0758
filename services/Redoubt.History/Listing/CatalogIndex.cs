using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>
/// Finds rows of a catalog through one of its B-tree indexes. The index is used only to find heap blocks, and the rows in those blocks are
/// then compared with the keys. HOT chains need not be followed, because their versions share a block and a key.
/// </summary>
/// <param name="files">The source of pages, already moved to the LSN to read.</param>
/// <param name="columns">For each leading OID column of the index, its byte offset in a heap row.</param>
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
