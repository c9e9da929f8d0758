using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>The row of a sequence (<c>FormData_pg_sequence_data</c>, commands/sequence.h).</summary>
/// <param name="Last"><c>last_value</c>.</param>
/// <param name="Reserved"><c>log_cnt</c>: how many more values the server may hand out without WAL.</param>
/// <param name="IsCalled"><c>is_called</c>.</param>
internal readonly record struct SequenceValues(long Last, long Reserved, bool IsCalled)
{
    /// <summary>The only tuple lies before 8 bytes of special space: a header of 24 bytes, and 17 of data that are padded to 24.</summary>
    private const int At = PageRedo.PageSize - 8 - 24;

    private const int Length = 17;
    private const int AfterChecksum = 10;

    /// <summary>Null if the page is not a sequence's.</summary>
    public static SequenceValues? Read(ReadOnlySpan<byte> page) => SequencePage.Is(page) ? OfRow(page[At..]) : null;

    /// <summary>Reads two versions of a sequence's page. False if they differ in more than the row, the LSN and the checksum.</summary>
    public static bool TryRead(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, out SequenceValues ofFirst, out SequenceValues ofSecond)
    {
        ofFirst = OfRow(first[At..]);
        ofSecond = OfRow(second[At..]);
        return SequencePage.Is(first)
            && first[AfterChecksum..At].SequenceEqual(second[AfterChecksum..At])
            && first[(At + Length)..].SequenceEqual(second[(At + Length)..]);
    }

    /// <summary>The last value that the server may hand out without WAL. A reservation never wraps around.</summary>
    public Int128 EndOfReservation(long increment) => Last + ((Int128)Reserved * increment);

    private static SequenceValues OfRow(ReadOnlySpan<byte> row) =>
        new(BinaryPrimitives.ReadInt64LittleEndian(row), BinaryPrimitives.ReadInt64LittleEndian(row[8..]), row[16] != 0);
}
