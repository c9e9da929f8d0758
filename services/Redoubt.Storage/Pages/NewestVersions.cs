using System.Buffers;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages;

/// <summary>Walks over rows whose keys are a kind, a name and an LSN, without an allocation for each.</summary>
internal static class NewestVersions
{
    /// <summary>A table that was just loaded has had as many sizes as it has blocks.</summary>
    private const int VersionsWorthASeek = 16;

    /// <summary>For each name that begins with a prefix, visits the key and value of its newest row at or below an LSN.</summary>
    /// <exception cref="StoreCorruptException">A block of the store is damaged.</exception>
    public static void ForEach(Iterator rows, ReadOnlySpan<byte> prefix, ulong at, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> visit)
    {
        ArrayBufferWriter<byte> first = new(), newest = new();
        rows.Seek(prefix);
        var key = KeyOf(rows);
        while (key.StartsWith(prefix))
        {
            var kept = Keep(first, key);
            var name = kept[..^sizeof(ulong)];
            bool isFound = false;
            for (int versions = 1; key.Length == kept.Length && key.StartsWith(name); versions++)
            {
                if (versions % VersionsWorthASeek == 0)
                {
                    rows.SeekForPrev(StoreKeys.Versioned(name[0], name[1..], StoreKeys.LsnOf(key) <= at ? at : ulong.MaxValue));
                    key = KeyOf(rows);
                }

                if (StoreKeys.LsnOf(key) <= at)
                {
                    key[name.Length..].CopyTo(kept[name.Length..]);
                    Keep(newest, rows.GetValueSpan());
                    isFound = true;
                }

                rows.Next();
                key = KeyOf(rows);
            }

            if (isFound)
            {
                visit(kept, newest.WrittenSpan);
            }
        }
    }

    /// <summary>Empty at the end. It throws at once on damage, which may hide a newer version of the name before.</summary>
    private static ReadOnlySpan<byte> KeyOf(Iterator rows)
    {
        if (rows.Valid())
        {
            return rows.GetKeySpan();
        }

        PageStore.Check(rows);
        return [];
    }

    private static Span<byte> Keep(ArrayBufferWriter<byte> buffer, ReadOnlySpan<byte> bytes)
    {
        buffer.ResetWrittenCount();
        var kept = buffer.GetSpan(bytes.Length)[..bytes.Length];
        bytes.CopyTo(kept);
        buffer.Advance(bytes.Length);
        return kept;
    }
}
