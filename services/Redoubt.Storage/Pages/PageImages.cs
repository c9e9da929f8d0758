using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>A chunk of relation pages in key order.</summary>
/// <param name="Keys">n × 17 bytes.</param>
/// <param name="Pages">As many, as <see cref="PackedPage"/> has them: as they are, or packed.</param>
/// <param name="IsLast">There are no more behind them.</param>
internal readonly record struct PageImages(ReadOnlyMemory<byte> Keys, ReadOnlyMemory<ReadOnlyMemory<byte>> Pages, bool IsLast)
{
    /// <summary>Keeps only the pages of some partitions.</summary>
    public PageImages Only(Partitions partitions)
    {
        if (partitions == Partitions.All)
        {
            return this;
        }

        var keys = new List<byte>();
        var pages = new List<ReadOnlyMemory<byte>>();
        for (int i = 0; i < Pages.Length; i++)
        {
            var key = Keys.Span.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);
            if (partitions.Holds(PageKey.Read(key)))
            {
                keys.AddRange(key);
                pages.Add(Pages.Span[i]);
            }
        }

        return new PageImages(keys.ToArray(), pages.ToArray(), IsLast);
    }
}
