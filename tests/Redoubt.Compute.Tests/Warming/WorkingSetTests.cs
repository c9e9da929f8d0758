using System.Buffers.Binary;
using CsCheck;
using Redoubt.Compute.Warming;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Warming;

/// <summary>The list's stored form, its order and its size.</summary>
public sealed class WorkingSetTests
{
    private const ulong SystemIdentifier = 7_000_000_000_000_000_001;

    /// <summary>A list of format 1. Never change it: a new format gets a fixture of its own.</summary>
    private const string Format1 = "52445753010000000100BC93E9FE24617F0600000500000000400000020030FFFFFFFFFFFFFFFFAB"
        + "020301800000000000008006000000000000EE0400000100FF0100000000000000F266EF37";

    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    private static readonly HotExtent[] InFixture =
    [
        new(new ExtentKey(Table, 0), ulong.MaxValue, 48),
        new(new ExtentKey(Table, 300), 0x8001, 3),
        new(new ExtentKey(new RelFileLocator(1664, 0, 1262), 0), 1, 255),
    ];

    [Fact]
    public void Format_1_is_read_and_written()
    {
        Assert.Equal(InFixture, WorkingSet.Decode(Convert.FromHexString(Format1), SystemIdentifier).Extents);
        Assert.Equal(Format1, Convert.ToHexString(new WorkingSet(InFixture).Encode(SystemIdentifier)));
    }

    [Fact]
    public void Every_list_comes_back_as_it_was_saved() =>
        Gen.Select(Gen.UInt[0, 3], Gen.UInt[0, ExtentKey.Last], Gen.ULong, Gen.Byte)
            .Select((rel, number, pages, heat) => new HotExtent(new ExtentKey(Table with { RelNumber = rel }, number), pages, heat))
            .Array.Sample(extents =>
            {
                var list = new WorkingSet([.. extents.DistinctBy(e => e.Key)]);
                Assert.Equal(list.Extents, WorkingSet.Decode(list.Encode(SystemIdentifier), SystemIdentifier).Extents);
            });

    [Fact]
    public void A_damaged_foreign_or_newer_list_is_refused()
    {
        byte[] sound = Convert.FromHexString(Format1);
        for (int i = 0; i < sound.Length; i++)
        {
            byte[] flipped = [.. sound];
            flipped[i] ^= 0x10;
            Assert.Throws<InvalidDataException>(() => WorkingSet.Decode(flipped, SystemIdentifier));
            Assert.Throws<InvalidDataException>(() => WorkingSet.Decode(sound.AsSpan(0, i), SystemIdentifier));
        }

        Assert.Contains("another database", Refusal(sound, SystemIdentifier + 1), StringComparison.Ordinal);
        Assert.Contains("format", Refusal(Changed(4, WorkingSet.Format + 1), SystemIdentifier), StringComparison.Ordinal);
        Assert.Contains("malformed", Refusal(Changed(28, 0x7F), SystemIdentifier), StringComparison.Ordinal);
    }

    [Fact]
    public void Nonsense_with_a_right_checksum_is_a_list_or_is_refused() =>
        Gen.Select(Gen.Int[16, (Format1.Length / 2) - 8], Gen.UInt).Sample((at, value) =>
        {
            var failure = Record.Exception(() => WorkingSet.Decode(Changed(at, value), SystemIdentifier));
            Assert.True(failure is null or InvalidDataException, failure?.ToString());
        });

    [Fact]
    public void A_list_keeps_the_hottest_extents_and_is_bounded()
    {
        var list = new WorkingSet([.. Enumerable.Range(0, 300_000).Select(file =>
            new HotExtent(new ExtentKey(Table with { RelNumber = (uint)file }, ExtentKey.Last), 1, (byte)(file % 10 == 0 ? 200 : 3)))]);

        Assert.Equal(WorkingSet.MaxExtents, list.Extents.Count);
        Assert.Equal(30_000, list.Extents.Count(e => e.Heat == 200));
        Assert.InRange(list.Encode(SystemIdentifier).Length, 1, 1_700 << 10);
    }

    [Fact]
    public void Hotter_tiers_come_first_and_each_is_in_key_order()
    {
        byte[] heats = [4, 70, 7, 100, 5, 64];
        var list = new WorkingSet([.. heats.Select((heat, i) => new HotExtent(new ExtentKey(Table, (uint)i), 1, heat))]);

        Assert.Equal([1u, 3, 5, 0, 2, 4], list.HottestFirst().Select(e => e.Key.Number));
    }

    [Fact]
    public void Other_pages_or_another_order_are_a_change_and_a_halving_is_none()
    {
        static WorkingSet Range(int first, int count, byte heat) =>
            new([.. Enumerable.Range(first, count).Select(i => new HotExtent(new ExtentKey(Table, (uint)i), ulong.MaxValue, heat))]);

        var saved = Range(0, 1_000, 32);
        Assert.Equal(0, Range(0, 1_000, 16).ChangedPages(saved));
        Assert.False(Range(10, 1_000, 32).DiffersMuchFrom(saved));
        Assert.True(Range(100, 1_000, 32).DiffersMuchFrom(saved));
        Assert.True(Range(0, 1_000, 8).DiffersMuchFrom(saved));
        Assert.True(Range(0, 61_000, 32).DiffersMuchFrom(Range(0, 60_000, 32)));
    }

    private static string Refusal(byte[] bytes, ulong system) =>
        Assert.Throws<InvalidDataException>(() => WorkingSet.Decode(bytes, system)).Message;

    /// <summary>The fixture with four other bytes, and a checksum that fits.</summary>
    private static byte[] Changed(int at, uint value)
    {
        byte[] bytes = Convert.FromHexString(Format1);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^4), Crc32C.Compute(bytes.AsSpan(..^4)));
        return bytes;
    }
}
