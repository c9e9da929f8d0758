using Redoubt.Compute.Unlogged;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Unlogged;

/// <summary>The stored forms of unlogged relations.</summary>
public sealed class UnloggedFormatTests
{
    private const string Key = "0000067F" + "00000005" + "00004000" + "02" + "00000000";
    private const string List = "01000000" + "0176" + "01" + "E803000000000000" + "02000000AABB" + "01000000"
        + Key + "03000000" + "07000000000000000000000000000000";

    private static readonly PageKey Map = new(new RelFileLocator(1663, 5, 16384), Fork.VisibilityMap, 0);

    [Fact]
    public void Format_1_of_the_list_is_read_and_a_newer_one_is_refused()
    {
        var list = UnloggedList.Decode(Convert.FromHexString(List));
        Assert.Equal(("v", true, 1000UL, "AABB"), (list.Volume, list.IsComplete, list.UnloggedLsn, Convert.ToHexString(list.Generation)));
        Assert.Equal((3u, (UInt128)7), (list.Forks[Map].Blocks, list.Forks[Map].Hashes.Single()));
        Assert.Equal(List, Convert.ToHexString(list.Encode()));
        Assert.Throws<InvalidOperationException>(() => UnloggedList.Decode(Convert.FromHexString("02" + List[2..])));
    }

    [Fact]
    public void Format_1_of_the_record_has_a_magic_and_a_key() => Assert.EndsWith(
        Convert.ToHexString("RDBTPAG1"u8) + Key,
        Convert.ToHexString(KeptPages.Truncate(ControlState.Blank(PgVersion.Pg17), Map.Rel, Map.Fork, 0).Bytes),
        StringComparison.Ordinal);

    [Fact]
    public void A_chunk_that_a_truncation_has_shortened_is_unknown()
    {
        var fork = new StoredFork(96, [1, 3, 5]);
        Assert.Equal([1, 0], fork.Resized(40).Hashes);
        Assert.Equal([1, 3], fork.Resized(64).Hashes);
        Assert.Equal([1, 3, 5, 0], fork.Resized(97).Hashes);
    }
}
