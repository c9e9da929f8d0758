using System.Text;
using Redoubt.Compute.Records;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Architectures;

/// <summary>
/// The CPU architecture that writes a volume. It is a <see cref="KeptFile"/>, so archives, snapshots and branches have it as of their LSN.
/// Format 1: a line <c>1</c>, then a line with a <see cref="CpuArchitecture"/>.
/// </summary>
internal static class ArchitectureRecord
{
    public const string Path = KeptFile.Statistics + ".architecture";

    private const string Format = "1";

    public static byte[] Encode(string architecture) => Encoding.UTF8.GetBytes($"{Format}\n{architecture}\n");

    /// <summary>Reads it from the small files of a volume; null when there is none.</summary>
    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    public static string? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        Encoding.UTF8.GetString(files.FirstOrDefault(file => file.Path == Path).Contents.Span).Split('\n') switch
        {
            [""] => null,
            [Format, (CpuArchitecture.Amd64 or CpuArchitecture.Arm64) and var architecture, ""] => architecture,
            _ => throw KeptRecord.Unknown(Path),
        };
}
