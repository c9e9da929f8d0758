using System.Globalization;
using System.Text;
using Redoubt.Wal;

namespace Redoubt.Storage.Upgrades;

/// <summary>Reads and writes what all segment file formats share: a line <c>redoubt-segment FORMAT CRC32C</c>, then JSON.</summary>
internal static class SegmentText
{
    public const string FileName = "segment";
    private const string Magic = "redoubt-segment";

    /// <summary>The format that the header names; null when there is no header.</summary>
    public static int? FormatOf(ReadOnlySpan<byte> file) =>
        Header(file) is [Magic, var number, ..] && int.TryParse(number, CultureInfo.InvariantCulture, out int format) ? format : null;

    /// <summary>False when the JSON fails the header's CRC.</summary>
    public static bool TryGetJson(ReadOnlySpan<byte> file, out ReadOnlySpan<byte> json)
    {
        json = file[(file.IndexOf((byte)'\n') + 1)..];
        return Header(file) is [Magic, _, var crc] && crc == CrcOf(json);
    }

    public static byte[] Encode(int format, ReadOnlySpan<byte> json) =>
        [.. Encoding.ASCII.GetBytes($"{Magic} {format.ToString(CultureInfo.InvariantCulture)} {CrcOf(json)}\n"), .. json];

    private static string[] Header(ReadOnlySpan<byte> file) =>
        file.IndexOf((byte)'\n') is >= 0 and int end ? Encoding.ASCII.GetString(file[..end]).Split(' ') : [];

    private static string CrcOf(ReadOnlySpan<byte> json) => Crc32C.Compute(json).ToString("x8", CultureInfo.InvariantCulture);
}
