using System.Buffers.Binary;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Rot beside the log's frames is found while the process runs, and mended where nothing is lost by it.</summary>
public sealed class LogScrubTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Rot_in_an_envelope_is_mended_from_what_is_known(int copies)
    {
        using var test = new TestLedger(copies);
        var writer = test.OpenWriter(1);
        var frames = new List<PendingAppend> { test.Append(writer, test.Frame(1, 0, Begin + 100)) };
        for (ulong i = 1; i < 6; i++)
        {
            frames.Add(test.Append(writer, test.Frame(1, Begin + (100 * i), Begin + (100 * (i + 1)))));
            test.Ledger.MarkLog(TimeSpan.Zero);
        }

        for (int i = 0; i < frames.Count; i++)
        {
            test.Spoil(frames[i].At, -1 - (5 * i), 0xEE);
        }

        // Twice: the next append rewrites the whole block, and would hide an envelope that the first scrub has left bad.
        Scrub(test);
        Scrub(test);
        Assert.Equal((6, 6), (test.DamageFound, test.DamageRepaired));
        Assert.True(test.Ledger.Members.Counts);
        test.Append(writer, test.Frame(1, Begin + 600, Begin + 700));
        test.Crash();
        Assert.Equal((0, Begin + 700), (test.DamageFound, test.Ledger.Scl));
    }

    [Fact]
    public void Rot_in_a_mark_a_file_header_an_index_and_the_segment_file_is_mended()
    {
        using var test = new TestLedger(copies: 1);
        var writer = test.OpenWriter(1);
        ulong end = 0;
        var first = test.Append(writer, test.LongFrame(1, end, end = Begin + 100));
        test.Ledger.MarkLog(TimeSpan.Zero);
        while (test.Append(writer, test.LongFrame(1, end, end += 100)).At.File < 3)
        {
        }

        int mark = LogEnvelope.Footprint(first.At.Length) + 3;
        test.Spoil(first.At, mark, 0xEE);
        test.Spoil(first.At with { Offset = 0 }, 9, 0xEE);
        string index = Directory.GetFiles(test.LogFolder, "*.frames").Order(StringComparer.Ordinal).Last();
        Flip(index, 60);
        Flip(Path.Combine(test.Folder, SegmentFile.FileName), 80);
        Scrub(test);
        Assert.Equal((4, 4), (test.DamageFound, test.DamageRepaired));
        test.Crash();
        Assert.Equal((0, end), (test.DamageFound, test.Ledger.Scl));
        Assert.True(test.Ledger.Members.Counts);
        Assert.Equal(1UL, test.Ledger.Epoch);
    }

    [Fact]
    public void A_bad_frame_stays_damage_until_its_entries_are_here_again()
    {
        using var test = new TestLedger();
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        byte[] frame = test.Frame(1, Begin + 100, Begin + 200);
        var bad = test.Append(writer, frame);
        test.Append(writer, test.Frame(1, Begin + 200, Begin + 300));
        test.Spoil(bad.At, frame.Length - 1, 0xFF);
        Scrub(test);
        Scrub(test);
        Assert.Equal((1, 0), (test.DamageFound, test.DamageRepaired));
        test.Crash();
        Assert.False(test.Ledger.Members.Counts);
        test.Append(null, frame);
        Assert.True(test.Ledger.Members.Counts);
        Assert.Equal(Begin + 300, test.Ledger.Scl);
    }

    [Fact]
    public void A_file_of_the_format_before_is_no_damage()
    {
        using var test = new TestLedger(copies: 1);
        var at = test.Append(test.OpenWriter(1), test.Frame(1, 0, Begin + 100)).At with { Offset = 0 };
        test.Restart(() =>
        {
            string path = Path.Combine(test.LogFolder, LogFile.NameOf(at.File));
            byte[] bytes = File.ReadAllBytes(path);
            bytes[8] = 2;
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(28), Crc32C.Compute(bytes.AsSpan(0, 28)));
            File.WriteAllBytes(path, bytes);
        });
        Scrub(test);
        Assert.Equal((0, Begin + 100), (test.DamageFound, test.Ledger.Scl));
    }

    private static void Scrub(TestLedger test)
    {
        var place = default(LogPlace);
        do
        {
            place = test.Ledger.Damage.Scrub(place, 4096).Next;
        }
        while (place != default);
    }

    private static void Flip(string path, int at)
    {
        byte[] bytes = File.ReadAllBytes(path);
        bytes[at] ^= 1;
        File.WriteAllBytes(path, bytes);
    }
}
