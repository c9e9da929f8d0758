using Redoubt.Processes;

namespace Redoubt.Tools.Bench;

/// <summary>What the kernel keeps of files in memory.</summary>
internal static class FileCache
{
    /// <summary>Forgets a file's bytes, or those of all files in a folder and below, as far as they are on the disk. What a process has mapped stays.</summary>
    public static void Drop(string path)
    {
        foreach (string file in Directory.Exists(path) ? Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories) : [path])
        {
            try
            {
                using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                RandomAccess.FlushToDisk(handle);
                NativeIo.DropCache(handle);
            }
            catch (IOException)
            {
                // It was removed, or somebody has it for himself.
            }
        }
    }
}
