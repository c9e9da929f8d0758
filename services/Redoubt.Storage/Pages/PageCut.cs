using System.Buffers.Binary;

namespace Redoubt.Storage.Pages;

/// <summary>Versions of pages at or below an LSN are gone for reads at or above it.</summary>
/// <param name="Fork">255: all forks.</param>
/// <param name="Blocks">First block that is gone; of an SLRU the page that older ones are gone before.</param>
/// <param name="Lsn">See above.</param>
/// <param name="From">Of multixact members: the page where what is gone begins. Of multixact offsets: <see cref="WideOffsets"/> or 0.</param>
internal readonly record struct PageCut(byte Fork, uint Blocks, ulong Lsn, uint From = 0)
{
    public const byte AllForks = 255;

    /// <summary>As both <see cref="Blocks"/> and <see cref="From"/>: all pages of an SLRU, which no truncation can say.</summary>
    public const uint WholeSlru = uint.MaxValue;

    /// <summary>Marks a cut of multixact offsets of 8 bytes (since PostgreSQL 19), whose page numbers wrap around at twice the number.</summary>
    public const uint WideOffsets = 8;

    /// <summary>The value of its row, whose key has the rest.</summary>
    public static PageCut Read(byte fork, ulong lsn, ReadOnlySpan<byte> value) =>
        new(fork, BinaryPrimitives.ReadUInt32LittleEndian(value), lsn, value.Length == 8 ? BinaryPrimitives.ReadUInt32LittleEndian(value[4..]) : 0);
}
