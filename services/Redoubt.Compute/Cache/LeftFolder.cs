using System.Text;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>A discarded data directory whose pages may still be used.</summary>
/// <param name="Path">Where it is.</param>
/// <param name="End">Where the log ended after it: what its pages have from beyond was never durable.</param>
/// <param name="Written">What the log changed before is in its local pages: the redo point of the last checkpoint.</param>
internal sealed record LeftFolder(string Path, ulong End, ulong Written)
{
    /// <summary>The file that says so. The name of that with its checksums begins the same.</summary>
    public const string Mark = ".left";

    private const string MapName = Mark + ".map";

    /// <summary>Reads the word that <see cref="Save"/> left in a folder; null: its pages are of no use.</summary>
    public static LeftFolder? Load(string path)
    {
        try
        {
            string[] lines = Encoding.UTF8.GetString(SealedFile.Read(System.IO.Path.Combine(path, Mark))).Split('\n');
            return new LeftFolder(path, Lsn.Parse(lines[0]).Value, Lsn.Parse(lines[1]).Value);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Leaves word in the folder, unless the disk is full.</summary>
    public void Save(SavedMap pages)
    {
        try
        {
            SealedFile.Write(System.IO.Path.Combine(Path, MapName), pages.Bytes);
            SealedFile.Write(System.IO.Path.Combine(Path, Mark), Encoding.UTF8.GetBytes($"{new Lsn(End)}\n{new Lsn(Written)}"));
        }
        catch (IOException)
        {
            Forget(Path);
        }
    }

    /// <summary>The checksums of its local pages; none if they cannot be read.</summary>
    public Dictionary<(FileId File, uint Chunk), ChunkSums> ReadSums()
    {
        try
        {
            return new SavedMap(SealedFile.Read(System.IO.Path.Combine(Path, MapName))).Sums();
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>From now on its pages are of no use.</summary>
    public static void Forget(string path) => File.Delete(System.IO.Path.Combine(path, Mark));
}
