using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Redoubt.Load.Samples;
using Redoubt.Wal;

namespace Redoubt.Load.Files;

/// <summary>A load history file: a <see cref="LoadHeader"/>, then its minutes in Brotli, folded until they fit.</summary>
public static class LoadFile
{
    /// <summary>The size limit of a file with one minute and its seconds.</summary>
    public const int MaxMinuteBytes = 24 << 10;

    /// <summary>The size limit of a file with one hour.</summary>
    public const int MaxHourBytes = 128 << 10;

    /// <summary>The most uncompressed bytes and the most rows in a file. They bound the time and memory of a report over a week.</summary>
    private const int MaxBodyBytes = 192 << 10, MaxRows = 8_192;

    private const int MostTerms = 512;

    /// <summary>The file of one minute, with its seconds.</summary>
    public static byte[] OfMinute(Minute minute) => Fit([minute], keepsSeconds: true);

    /// <summary>The file of minutes of one hour, without their seconds.</summary>
    public static byte[] OfHour(IReadOnlyList<Minute> minutes) => Fit(minutes, keepsSeconds: false);

    /// <summary>Checks a file's checksum and length, and returns its header.</summary>
    public static LoadHeader Verify(ReadOnlySpan<byte> file)
    {
        var header = LoadHeader.Read(file);
        if (BinaryPrimitives.ReadUInt32LittleEndian(file) != Crc32C.Compute(file[4..]))
        {
            throw new InvalidDataException("its checksum is wrong");
        }

        return file.Length <= MostBytes(header.HasSeconds) ? header : throw new InvalidDataException("it is too long");
    }

    /// <exception cref="InvalidDataException">It is torn, corrupt, or of another format.</exception>
    public static IReadOnlyList<Minute> Read(ReadOnlySpan<byte> file)
    {
        var header = Verify(file);
        byte[] body = ArrayPool<byte>.Shared.Rent(MaxBodyBytes);
        try
        {
            var minutes = BrotliDecoder.TryDecompress(file[LoadHeader.Length..], body.AsSpan(0, MaxBodyBytes), out int length)
                ? LoadBody.Read(body, length, header.HasSeconds)
                : [];
            bool isValid = minutes.Length > 0 && (minutes.Length == 1 || !header.HasSeconds) && header.Last / 60 == header.Hour
                && LoadHeader.Of(minutes) == header;
            return isValid ? minutes : throw new InvalidDataException("its contents do not match its header");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(body);
        }
    }

    private static int MostBytes(bool hasSeconds) => hasSeconds ? MaxMinuteBytes : MaxHourBytes;

    private static byte[] Fit(IReadOnlyList<Minute> minutes, bool keepsSeconds)
    {
        int rows = MaxRows / (keepsSeconds ? 60 : Math.Max(60, minutes.Count));
        for (int terms = MostTerms; ; terms /= 2)
        {
            minutes = Folding.Fold(minutes, terms, Math.Min(rows, terms), keepsSeconds);
            if (TryWrite(minutes, keepsSeconds) is { } file)
            {
                return file;
            }

            if (terms == 0)
            {
                // An hour with thousands of runs keeps only the fuller half of its minutes.
                minutes = minutes.Count > 1 ? [.. minutes.OrderByDescending(m => m.Progress).Take(minutes.Count / 2)]
                    : throw new InvalidDataException("a minute without details does not fit a file");
            }
        }
    }

    private static byte[]? TryWrite(IReadOnlyList<Minute> minutes, bool hasSeconds)
    {
        byte[] body = LoadBody.Write(minutes), packed = ArrayPool<byte>.Shared.Rent(MostBytes(hasSeconds));
        try
        {
            var space = packed.AsSpan(0, MostBytes(hasSeconds) - LoadHeader.Length);
            if (body.Length > MaxBodyBytes || !BrotliEncoder.TryCompress(body, space, out int length, hasSeconds ? 1 : 4, window: 18))
            {
                return null;
            }

            byte[] file = [.. LoadHeader.Of(minutes).ToBytes(), .. space[..length]];
            BinaryPrimitives.WriteUInt32LittleEndian(file, Crc32C.Compute(file.AsSpan(4)));
            return file;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(packed);
        }
    }
}
