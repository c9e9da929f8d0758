using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>
/// A set of the 64 partitions into which relation pages fall (docs/decisions/0175). SLRU pages are in none: every copy has them.
/// </summary>
/// <param name="Bits">Bit n is set if partition n is in the set.</param>
public readonly record struct Partitions(ulong Bits)
{
    private static readonly GroupRouter Router = new(GroupRouter.MaxGroups);

    /// <summary>What a full copy holds.</summary>
    public static Partitions All => new(ulong.MaxValue);

    /// <summary>What a log-only copy holds.</summary>
    public static Partitions None => default;

    /// <summary>The two shards: the even and the odd partitions. A copy holds each shard either whole or not at all.</summary>
    public static IReadOnlyList<Partitions> Shards { get; } = [new(0x5555_5555_5555_5555), new(0xAAAA_AAAA_AAAA_AAAA)];

    /// <summary>The other partitions. Messages carry these, so that a program which knows no partitions holds and wants all.</summary>
    public ulong Absent => ~Bits;

    public static Partitions operator |(Partitions a, Partitions b) => new(a.Bits | b.Bits);

    public static Partitions operator &(Partitions a, Partitions b) => new(a.Bits & b.Bits);

    public static Partitions operator -(Partitions a, Partitions b) => new(a.Bits & ~b.Bits);

    /// <summary>The inverse of <see cref="Absent"/>.</summary>
    public static Partitions AllBut(ulong absent) => new(~absent);

    /// <summary>The partition of a page. A stripe, and its copy in another database, are in one.</summary>
    public static Partitions Of(in PageKey key) => key.IsSlru ? None : new(1UL << Router.GroupOf(key));

    public static Partitions Of(ReadOnlySpan<byte> keys)
    {
        var all = None;
        for (; keys.Length >= PageKey.EncodedLength; keys = keys[PageKey.EncodedLength..])
        {
            all |= Of(PageKey.Read(keys));
        }

        return all;
    }

    public static Partitions Where(Func<Partitions, bool> condition) =>
        Shards.Where(condition).Aggregate(None, (all, shard) => all | shard);

    /// <summary>True when a copy with these partitions has the page.</summary>
    public bool Holds(in PageKey key) => this == All || Covers(Of(key));

    /// <summary>Whether this set contains all of <paramref name="others"/>.</summary>
    public bool Covers(Partitions others) => others - this == None;

    public bool Overlaps(Partitions others) => (this & others) != None;

    public int[] ShardNumbers()
    {
        var held = this;
        return [.. Shards.Index().Where(shard => held.Covers(shard.Item)).Select(shard => shard.Index)];
    }

    public override string ToString() => ShardNumbers() switch
    {
        _ when this == All => "all pages",
        _ when this == None => "no pages",
        [var shard] => $"shard {shard}",
        _ => $"partitions {Bits:x16}",
    };
}
