using System.Buffers.Binary;
using System.Numerics;
using Microsoft.Win32.SafeHandles;
using Redoubt.Wal;

namespace Redoubt.Storage.Rocks;

/// <summary>A file of large values (rocksdb/db/blob/blob_log_format.h). RocksDB verifies tables as they stand, but these only by reading and unpacking each value.</summary>
/// <remarks>Header; records of u64 key length, u64 value length, u64 expiry, u32 CRC of that, u32 CRC of key and value, key, value; footer, whose last u32 is its CRC.</remarks>
internal static class BlobFile
{
    public const string Extension = ".blob";

    private const int HeaderLength = 30;
    private const int LongestKey = 256;

    /// <summary>Of a record's header, and of the footer.</summary>
    private const int FrameLength = 32;

    /// <summary>Compares all records and the footer with their checksums.</summary>
    /// <exception cref="RocksDbException">One differs, or the file is cut short.</exception>
    public static void Verify(SafeFileHandle file, string name)
    {
        long at = HeaderLength, footer = RandomAccess.GetLength(file) - FrameLength;
        byte[] buffer = new byte[64 << 10];
        Span<byte> frame = stackalloc byte[FrameLength];
        Require(RandomAccess.Read(file, frame, at) == FrameLength);
        while (at < footer)
        {
            long length = BinaryPrimitives.ReadInt64LittleEndian(frame) + BinaryPrimitives.ReadInt64LittleEndian(frame[8..]);
            Require(Matches(frame[..24], frame[24..]) && length >= 0 && length <= Math.Min(footer - at, Array.MaxLength) - FrameLength);
            if (buffer.Length < length + FrameLength)
            {
                buffer = new byte[length + FrameLength];
            }

            // With the frame that follows it.
            var bytes = buffer.AsSpan(0, (int)length + FrameLength);
            Require(RandomAccess.Read(file, bytes, at + FrameLength) == bytes.Length && Matches(bytes[..^FrameLength], frame[28..]));
            bytes[^FrameLength..].CopyTo(frame);
            at += bytes.Length;
        }

        Require(Matches(frame[..28], frame[28..]));

        void Require(bool isGood)
        {
            if (!isGood)
            {
                throw new RocksDbException($"Corruption: {name} fails its checksum at offset {at}");
            }
        }
    }

    /// <summary>The keys of its records, ascending, up to the first damaged header. A file that RocksDB has deleted has none.</summary>
    public static List<byte[]> Keys(string path)
    {
        var keys = new List<byte[]>();
        Span<byte> start = stackalloc byte[FrameLength + LongestKey];
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            for (long at = HeaderLength; RandomAccess.Read(file, start, at) > FrameLength && Matches(start[..24], start[24..]);)
            {
                long length = BinaryPrimitives.ReadInt64LittleEndian(start);
                keys.Add(start.Slice(FrameLength, (int)Math.Min(length, LongestKey)).ToArray());
                at += FrameLength + length + BinaryPrimitives.ReadInt64LittleEndian(start[8..]);
            }
        }
        catch (FileNotFoundException)
        {
            // All of it was garbage.
        }

        return keys;
    }

    /// <summary>True when the file was written to its end.</summary>
    public static bool HasFooter(SafeFileHandle file)
    {
        long at = RandomAccess.GetLength(file) - FrameLength;
        Span<byte> frame = stackalloc byte[FrameLength];
        return at >= HeaderLength && RandomAccess.Read(file, frame, at) == FrameLength && Matches(frame[..28], frame[28..]);
    }

    /// <summary>A CRC is stored masked (rocksdb/util/crc32c.h).</summary>
    private static bool Matches(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> stored) =>
        BitOperations.RotateRight(Crc32C.Compute(bytes), 15) + 0xA282EAD8 == BinaryPrimitives.ReadUInt32LittleEndian(stored);
}
