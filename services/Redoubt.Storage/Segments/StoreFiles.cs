using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>How both sides of a rebuild name the beginning of a file: by its length and CRC.</summary>
internal static class StoreFiles
{
    /// <summary>None of its bytes.</summary>
    public static StoreFile Empty(string name) => new() { Name = name, Crc32C = Crc32C.Compute([]) };

    /// <summary>The same and the bytes that follow.</summary>
    public static StoreFile With(this StoreFile file, ReadOnlySpan<byte> more) =>
        new() { Name = file.Name, Length = file.Length + (ulong)more.Length, Crc32C = Crc32C.Finish(Crc32C.Append(~file.Crc32C, more)) };

    /// <summary>Reads a file from the disk, <paramref name="atMost"/> bytes of it.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static StoreFile Describe(string path, ulong atMost = ulong.MaxValue)
    {
        using var handle = File.OpenHandle(path);
        var file = Empty(Path.GetFileName(path));
        byte[] buffer = new byte[64 << 10];
        while (RandomAccess.Read(handle, buffer.AsSpan(0, (int)Math.Min((ulong)buffer.Length, atMost - file.Length)), (long)file.Length) is > 0 and int read)
        {
            file = file.With(buffer.AsSpan(0, read));
        }

        return file;
    }
}
