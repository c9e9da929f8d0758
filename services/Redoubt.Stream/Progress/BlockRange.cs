using System.Text.Json.Serialization;

namespace Redoubt.Streaming.Progress;

/// <summary>Rows of a snapshot that one connection reads, in the order of their <c>ctid</c>.</summary>
/// <param name="After">The last row that is sent, as <c>block &lt;&lt; 16 | item</c>; item 0 before the first.</param>
/// <param name="EndBlock">The first block after the range. It identifies the range within its table.</param>
internal sealed record BlockRange(long After, long EndBlock)
{
    public const int ItemBits = 16;

    private const int MostRanges = 16;
    private const int FewestBlocks = 32;

    [JsonIgnore]
    public long FirstBlock => After >> ItemBits;

    /// <summary>Ranges of about the same size that cover a table; none for an empty one.</summary>
    public static IReadOnlyList<BlockRange> Cover(long blocks)
    {
        int count = blocks == 0 ? 0 : (int)Math.Clamp(blocks / FewestBlocks, 1, MostRanges);
        return [.. Enumerable.Range(0, count).Select(i => new BlockRange((blocks * i / count) << ItemBits, blocks * (i + 1) / count))];
    }
}
