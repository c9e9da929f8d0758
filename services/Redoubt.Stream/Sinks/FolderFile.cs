using Microsoft.Win32.SafeHandles;
using Redoubt.Wal;

namespace Redoubt.Streaming.Sinks;

/// <summary>The committed part of a topic's file. It is identified by content, not by inode, so that a folder can be moved.</summary>
/// <param name="Length">In bytes.</param>
/// <param name="Tail">CRC-32C of the last <see cref="TailBytes"/> before <paramref name="Length"/>.</param>
internal readonly record struct FolderFile(long Length, uint Tail)
{
    private const int TailBytes = 1024;

    /// <summary>Describes the first <paramref name="length"/> bytes of a file.</summary>
    public static FolderFile Of(SafeFileHandle file, long length)
    {
        Span<byte> tail = stackalloc byte[(int)Math.Min(TailBytes, length)];
        int read = RandomAccess.Read(file, tail, length - tail.Length);
        return new FolderFile(length, Crc32C.Compute(tail[..read]));
    }
}
