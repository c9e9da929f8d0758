using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Segments;

/// <summary>The folders of a segment's page stores: <c>pages-N</c>, of which the segment file names the one that counts, and <c>rebuild</c>, into which a
/// peer's is copied. A copy gets a number only when it is whole, so what was copied in part can never count.</summary>
internal static class StoreFolders
{
    private const string Pages = "pages-";
    private const string Checkpoint = "checkpoint-";

    /// <summary>Of a store.</summary>
    public static string Of(string folder, int generation) => Path.Combine(folder, $"{Pages}{generation}");

    /// <summary>Of the copy being made.</summary>
    public static string Rebuild(string folder) => Path.Combine(folder, "rebuild");

    /// <summary>For a checkpoint that a peer copies; nothing has this name yet.</summary>
    public static string NewCheckpoint(string folder) => Path.Combine(folder, $"{Checkpoint}{Guid.NewGuid():N}");

    /// <summary>Whether a folder of this name is a checkpoint, whose files are hard links.</summary>
    public static bool IsCheckpoint(ReadOnlySpan<char> name) => name.StartsWith(Checkpoint, StringComparison.Ordinal);

    /// <summary>Removes one of these folders, if it is there.</summary>
    public static void Remove(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>A number for another store: no folder has it, not even one that a failure left.</summary>
    public static int NextGeneration(IDisk disk, string folder, int current)
    {
        int next = current + 1;
        while (disk.FolderExists(Of(folder, next)))
        {
            next++;
        }

        return next;
    }

    /// <summary>The copy is whole: it gets its number.</summary>
    public static void FinishRebuild(IDisk disk, string folder, int generation)
    {
        disk.Move(Rebuild(folder), Of(folder, generation));
        disk.SyncFolder(folder);
    }

    /// <summary>Removes all stores but the one that counts, and checkpoints that a crash left.</summary>
    public static void RemoveOthers(string folder, int generation)
    {
        foreach (string other in Directory.EnumerateDirectories(folder, Pages + "*").Concat(Directory.EnumerateDirectories(folder, Checkpoint + "*"))
            .Where(d => d != Of(folder, generation)).ToArray())
        {
            Directory.Delete(other, recursive: true);
        }
    }
}
