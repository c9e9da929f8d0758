using System.IO.Hashing;
using Redoubt.Wal;

namespace Redoubt.Compute.Unlogged;

/// <summary>What storage has of one fork of an unlogged relation.</summary>
/// <param name="Blocks">Storage has no page from this block on.</param>
/// <param name="Hashes">One for each chunk of <see cref="ChunkPages"/> pages; zero where the stored contents are unknown.</param>
internal sealed record StoredFork(uint Blocks, UInt128[] Hashes)
{
    /// <summary>It divides a segment file, so a chunk is in one file.</summary>
    public const int ChunkPages = 32;

    public const int ChunkLength = ChunkPages * PageRedo.PageSize;

    public static UInt128 Hash(ReadOnlySpan<byte> chunk) => XxHash128.HashToUInt128(chunk) | UInt128.One;

    public static int ChunksOf(uint blocks) => (int)((blocks + (long)ChunkPages - 1) / ChunkPages);

    /// <summary>Where a chunk is in its segment file, in bytes.</summary>
    public static long OffsetOf(int chunk) => (long)chunk * ChunkPages % RelPath.SegmentBlocks * PageRedo.PageSize;

    public static uint SegmentOf(int chunk) => (uint)chunk * ChunkPages / RelPath.SegmentBlocks;

    /// <summary>The last chunk can be shorter than the others.</summary>
    public int PagesOf(int chunk) => (int)Math.Min(ChunkPages, Blocks - ((uint)chunk * ChunkPages));

    /// <summary>What is still known after storage has truncated the fork, or before it is extended.</summary>
    public StoredFork Resized(uint blocks)
    {
        var hashes = new UInt128[ChunksOf(blocks)];
        int known = blocks < Blocks ? (int)(blocks / ChunkPages) : Hashes.Length;
        Hashes.AsSpan(0, known).CopyTo(hashes);
        return new StoredFork(blocks, hashes);
    }
}
