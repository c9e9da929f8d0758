using System.Globalization;

namespace Redoubt.Compute.Cache;

/// <summary>Ranges of files that a process was writing when it was killed: the kernel may have stopped in the middle of a page.</summary>
/// <param name="ranges">Inode, offset, bytes.</param>
internal sealed class InterruptedWrites(IReadOnlyList<(ulong Inode, long Offset, long Length)> ranges)
{
    /// <summary>In place of an inode: nobody knows what was being written.</summary>
    public const ulong AnyFile = ulong.MaxValue;

    private const int SlotLength = 64;

    /// <summary>What a lock table says whose processes are dead: each slot that is taken, and of what (pgshim's locks.h, <c>note_write_range</c>).</summary>
    public static InterruptedWrites Of(ReadOnlySpan<byte> locks)
    {
        var ranges = new List<(ulong, long, long)>();
        for (; locks.Length >= SlotLength; locks = locks[SlotLength..])
        {
            if (BitConverter.ToUInt32(locks) != 0)
            {
                ranges.Add((BitConverter.ToUInt64(locks[8..]), BitConverter.ToInt64(locks[16..]), BitConverter.ToInt64(locks[24..])));
            }

            // Somebody has taken the lock over from a dead holder.
            if (BitConverter.ToUInt64(locks[32..]) is not 0 and var inode)
            {
                ranges.Add((inode, BitConverter.ToInt64(locks[40..]), BitConverter.ToInt64(locks[48..])));
            }
        }

        return new InterruptedWrites(ranges);
    }

    /// <summary>Reads what <see cref="ToString"/> wrote, one line each.</summary>
    public static InterruptedWrites Parse(IEnumerable<string> lines) => new(
        [.. lines.Select(l => l.Split(' ')).Select(p => (ulong.Parse(p[0], CultureInfo.InvariantCulture), long.Parse(p[1], CultureInfo.InvariantCulture), long.Parse(p[2], CultureInfo.InvariantCulture)))]);

    /// <summary>True when the page at an offset may be half written.</summary>
    public bool Concern(ulong inode, long offset) =>
        ranges.Any(r => r.Inode == AnyFile || (r.Inode == inode && offset < r.Offset + r.Length && offset + Wal.PageRedo.PageSize > r.Offset));

    /// <inheritdoc/>
    public override string ToString() => string.Concat(ranges.Select(r => string.Create(CultureInfo.InvariantCulture, $"{r.Inode} {r.Offset} {r.Length}\n")));
}
