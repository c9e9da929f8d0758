using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>Pages as one object holds them: u32 count, keys (17 bytes each), lengths (u16 each), pages, each as <see cref="PackedPage"/> has it. A page store that is filled from
/// it takes them as they are.</summary>
public sealed class PagePack
{
    /// <summary>An object with as many pages as one may have is not longer, whatever wraps it.</summary>
    public const int MostBytes = (MostPages * (PackedPage.MostBytes + PrefixLength)) + 4096;

    private const int FewestPages = 64;
    private const int MostPages = 1024;
    private const uint Spread = 192;
    private const int CountLength = 4;
    private const int PrefixLength = PageKey.EncodedLength + 2;
    private readonly ReadOnlyMemory<byte>[] _pages;

    private PagePack(ReadOnlyMemory<byte> keys, ReadOnlyMemory<byte>[] pages) => (Keys, _pages) = (keys, pages);

    /// <summary>How many.</summary>
    public int Count => _pages.Length;

    /// <summary>Keys.</summary>
    public ReadOnlyMemory<byte> Keys { get; }

    /// <summary>Pages in the same order, packed.</summary>
    public ReadOnlyMemory<ReadOnlyMemory<byte>> Pages => _pages;

    /// <summary>Key of a page.</summary>
    public ReadOnlySpan<byte> KeyAt(int index) => Keys.Span.Slice(index * PageKey.EncodedLength, PageKey.EncodedLength);

    /// <summary>Where a page is; -1: it is not here.</summary>
    public int IndexOf(ReadOnlySpan<byte> key)
    {
        int low = 0, high = Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2, order = KeyAt(middle).SequenceCompareTo(key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }

    /// <summary>Takes over the pages of another pack that are in this one, too.</summary>
    public void Take(PagePack newer)
    {
        for (int i = 0; i < newer.Count; i++)
        {
            if (IndexOf(newer.KeyAt(i)) is >= 0 and int at)
            {
                _pages[at] = newer._pages[i];
            }
        }
    }

    /// <summary>Where a pack ends is said by the keys in it, not by how many came before: what is inserted somewhere changes the packs there, and the others keep
    /// their contents, and with them their names.</summary>
    /// <param name="count">Pages so far.</param>
    /// <param name="last">The last one's key.</param>
    public static bool EndsAfter(int count, ReadOnlySpan<byte> last) =>
        count >= MostPages || (count >= FewestPages && Crc32C.Compute(last) % Spread == 0);

    /// <summary>Makes one.</summary>
    /// <param name="keys">n × 17 bytes.</param>
    /// <param name="pages">n × 8192 bytes.</param>
    public static ReadOnlyMemory<byte> Encode(ReadOnlySpan<byte> keys, ReadOnlySpan<byte> pages)
    {
        int count = keys.Length / PageKey.EncodedLength, lengths = CountLength + keys.Length, end = CountLength + (count * PrefixLength);
        var bytes = GC.AllocateUninitializedArray<byte>(end + (count * PackedPage.MostBytes));
        BinaryPrimitives.WriteInt32LittleEndian(bytes, count);
        keys.CopyTo(bytes.AsSpan(CountLength));
        for (int i = 0; i < count; i++)
        {
            int length = PackedPage.Pack(pages.Slice(i * PageRedo.PageSize, PageRedo.PageSize), bytes.AsSpan(end));
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(lengths + (i * 2)), (ushort)length);
            end += length;
        }

        return bytes.AsMemory(0, end);
    }

    /// <exception cref="ArchiveException">These are none.</exception>
    public static PagePack Parse(ReadOnlyMemory<byte> bytes)
    {
        long count = bytes.Length < CountLength ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span);
        if (count == 0 || CountLength + (count * PrefixLength) > bytes.Length)
        {
            throw new ArchiveException($"{bytes.Length} bytes are not {count} pages");
        }

        var keys = bytes.Slice(CountLength, (int)count * PageKey.EncodedLength);
        var lengths = bytes.Span.Slice(CountLength + keys.Length, (int)count * 2);
        var rest = bytes[(CountLength + keys.Length + lengths.Length)..];
        var pages = new ReadOnlyMemory<byte>[count];
        for (int i = 0; i < pages.Length; i++)
        {
            int length = BinaryPrimitives.ReadUInt16LittleEndian(lengths[(i * 2)..]);
            if (length is 0 or > PackedPage.MostBytes || length > rest.Length)
            {
                throw new ArchiveException($"page {i} of {count} claims {length} bytes");
            }

            (pages[i], rest) = (rest[..length], rest[length..]);
        }

        return rest.Length == 0 ? new PagePack(keys, pages) : throw new ArchiveException($"{rest.Length} bytes are left after {count} pages");
    }
}
