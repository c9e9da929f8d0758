using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Whether a file system tells a hole of one page from data, as pgshim needs it: where it does not, a page that was never fetched reads as zeros.
/// </summary>
internal static class HoleProbe
{
    private const int Page = PageRedo.PageSize;
    private const string Name = ".redoubt-holes";

    /// <summary>Long enough for file systems that use huge pages within a file's size.</summary>
    private const long Length = 8 << 20;

    /// <summary>Tries it with a file of its own, which goes again.</summary>
    /// <exception cref="ConfigurationException">The folder's file system is none for a data directory.</exception>
    /// <exception cref="IOException">The file cannot be made or written.</exception>
    public static void Require(string folder)
    {
        if (Fault(folder) is { } fault)
        {
            throw new ConfigurationException($"{folder} cannot be the compute's data directory: {fault}. Put it on ext4 or XFS with blocks of 4 KiB, or on tmpfs without huge pages.");
        }
    }

    /// <summary>What is wrong with the folder's file system; null: nothing.</summary>
    /// <exception cref="IOException">The file cannot be made or written.</exception>
    public static string? Fault(string folder)
    {
        string path = Path.Combine(folder, Name);
        try
        {
            using var file = File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, FileOptions.DeleteOnClose);
            RandomAccess.SetLength(file, Length);
            if (NativeFile.SeekData(file, 0) is not null)
            {
                return "the file system does not keep an extended file sparse";
            }

            byte[] data = new byte[Page];
            data.AsSpan().Fill(0x55);
            RandomAccess.Write(file, data, Page);
            RandomAccess.Write(file, data, Length / 2);
            if (NativeFile.SeekData(file, 0) != Page || NativeFile.SeekData(file, 2 * Page) != Length / 2 || NativeFile.SeekData(file, (Length / 2) + Page) is not null)
            {
                return "writing a page of 8 KiB there turns the holes beside it into data";
            }

            RandomAccess.Write(file, new byte[Page], 4 * Page);
            if (NativeFile.SeekData(file, 4 * Page) != 4 * Page)
            {
                return "a page of zeros that is written there becomes a hole";
            }

            return NativeFile.PunchHole(file, Page, Page) && NativeFile.SeekData(file, 0) == 4 * Page ? null : "the file system cannot punch a hole for a page";
        }
        finally
        {
            File.Delete(path);
        }
    }
}
