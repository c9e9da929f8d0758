using System.Buffers.Binary;
using System.Globalization;
using Redoubt.Load.Samples;
using static Redoubt.Processes.SplitMix;

namespace Redoubt.Load.Files;

/// <summary>The start of a <see cref="LoadFile"/>: enough to list, choose and compare files without reading them.</summary>
/// <param name="HasSeconds">The file has one minute of one run. Otherwise it has minutes of one hour.</param>
/// <param name="Progress">With seconds: <see cref="Minute.Progress"/>.</param>
/// <param name="First">The number of its first minute.</param>
/// <param name="Last">The number of its last minute.</param>
/// <param name="RetentionMinutes">The setting of the newest primary in the file.</param>
/// <param name="Run">The run's ID in a minute file; 0 in an hour file.</param>
/// <param name="Digest">Equal for files with the same versions of the same minutes, however they were folded.</param>
public sealed record LoadHeader(
    bool HasSeconds, bool HasPrimary, byte Progress, long First, long Last, int RetentionMinutes, ulong Run, ulong Digest)
{
    /// <summary>The header's length in bytes. The first four are the file's checksum.</summary>
    public const int Length = 40;

    /// <summary>The number of the format. It is also the files' extension, so that a release leaves other formats alone.</summary>
    public const byte Format = 1;

    private const uint Magic = 0x484C4452; // RDLH

    public string Name => HasSeconds ? string.Create(CultureInfo.InvariantCulture, $"m{First}-{Run:x16}.{Format}") : NameOfHour(Hour);

    /// <summary>Hours since 1970.</summary>
    public long Hour => First / 60;

    public static string NameOfHour(long hour) => string.Create(CultureInfo.InvariantCulture, $"h{hour}.{Format}");

    /// <summary>Reads the start of a file. The checksum is not verified.</summary>
    public static LoadHeader Read(ReadOnlySpan<byte> file)
    {
        if (file.Length < Length || Number(file, 4) != Magic || file[8] != Format)
        {
            throw new InvalidDataException($"it is no load history of format {Format}");
        }

        return new LoadHeader(
            file[9] != 0, file[10] != 0, file[11], Number(file, 12), Number(file, 16), (int)Number(file, 20),
            BinaryPrimitives.ReadUInt64LittleEndian(file[24..]), BinaryPrimitives.ReadUInt64LittleEndian(file[32..]));
    }

    /// <summary>Its bytes, without a checksum.</summary>
    public byte[] ToBytes()
    {
        byte[] bytes = new byte[Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Magic);
        bytes[8] = Format;
        bytes[9] = HasSeconds ? (byte)1 : (byte)0;
        bytes[10] = HasPrimary ? (byte)1 : (byte)0;
        bytes[11] = Progress;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), (uint)First);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), (uint)Last);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(20), RetentionMinutes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), Run);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(32), Digest);
        return bytes;
    }

    internal static LoadHeader Of(IReadOnlyList<Minute> minutes)
    {
        var (first, primary) = (minutes[0], minutes.Where(m => m.Run.IsPrimary).MaxBy(m => m.Run.Began));
        ulong digest = minutes.Aggregate(0UL, (sum, m) => sum + Mix(Mix(m.Run.Id) + ((ulong)m.Number << 8) + (ulong)m.Progress));
        return new LoadHeader(
            first.HasSeconds, primary is not null, first.HasSeconds ? (byte)first.Progress : (byte)0, minutes.Min(m => m.Number),
            minutes.Max(m => m.Number), primary?.Run.RetentionMinutes ?? 0, first.HasSeconds ? first.Run.Id : 0, digest);
    }

    private static uint Number(ReadOnlySpan<byte> file, int at) => BinaryPrimitives.ReadUInt32LittleEndian(file[at..]);
}
