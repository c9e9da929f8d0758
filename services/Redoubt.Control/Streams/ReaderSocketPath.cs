using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Control.Streams;

/// <summary>Chooses and validates a reader's socket path. PostgreSQL listens in a folder beside it; such paths end at 107 bytes.</summary>
public static class ReaderSocketPath
{
    /// <summary>What <see cref="IsValid"/> asks for.</summary>
    public const string Rule = "it must be an absolute path of at most 100 bytes, in a folder of at most 76 bytes without , : or \"";

    private const string Name = "reader.sock";

    public static bool IsValid(string path) =>
        Path.IsPathRooted(path) && Path.GetFileName(path).Length > 0 && Encoding.UTF8.GetByteCount(path) <= 100
        && Path.GetDirectoryName(path) is { } folder && Encoding.UTF8.GetByteCount(folder) <= 76 && folder.AsSpan().IndexOfAny(",:\"") < 0;

    /// <summary>A valid path in the data folder if possible, otherwise below <paramref name="shortFolder"/>.</summary>
    public static string For(string dataDir, string shortFolder)
    {
        dataDir = Path.GetFullPath(dataDir);
        string inside = Path.Combine(dataDir, Name);
        string own = "redoubt_reader-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(dataDir)))[..16];
        return IsValid(inside) ? inside : Path.Combine(shortFolder, own, Name);
    }
}
