using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Redoubt.Processes.PageMaps;

/// <summary><c>struct map_entry</c> of pgshim's map.h, which explains the fields. Each <c>ushort</c> has a bit for each page.</summary>
[StructLayout(LayoutKind.Explicit, Size = Size)]
[SuppressMessage("Design", "CA1051", Justification = "The fields are changed in place, in shared memory.")]
public struct MapEntry
{
    public const int Size = 128;

    /// <summary>A <see cref="Number"/>; any lower one is a chunk's.</summary>
    public const uint OfFile = 0xFFFFFFFD, OfExtra = 0xFFFFFFFE, OfNothing = 0xFFFFFFFF;

    /// <summary>The byte offset at which an extra entry's contents begin.</summary>
    internal const int ContentsAt = 8;

    [FieldOffset(0)] internal uint _next;
    [FieldOffset(4)] public uint Number;
    [FieldOffset(8)] public FileId File;
    [FieldOffset(20)] internal uint _extra;

    [FieldOffset(24)] public long Length;
    [FieldOffset(32)] public ulong Serial;

    [FieldOffset(24)] public ulong Newest;
    [FieldOffset(32)] public ulong Dropped;
    [FieldOffset(40)] public ulong WrittenAt;
    [FieldOffset(48)] public ChunkSums Sums;
    [FieldOffset(112)] public uint Used;
    [FieldOffset(116)] public ushort Stored;
    [FieldOffset(118)] public ushort Dirty;
    [FieldOffset(120)] public ushort Pinned;
    [FieldOffset(122)] public ushort Only;
    [FieldOffset(124)] public ushort Visible;
    [FieldOffset(126)] public ushort Commands;

    public readonly bool HasExtra => _extra != 0;

    /// <summary>A mask with a bit for each page whose <see cref="PageSum"/> is greater than the given one.</summary>
    public readonly ushort PagesAbove(uint sum)
    {
        int pages = 0;
        for (int i = 0; i < PageMap.ChunkPages; i++)
        {
            pages |= Sums[i] > sum ? 1 << i : 0;
        }

        return (ushort)pages;
    }

    /// <summary>The chunk is used at that tick, for the first time if nobody has used it yet.</summary>
    public void Touch(uint tick) => Used = (tick << 8) | Math.Max(1, Used & 255);
}
