namespace Redoubt.Processes;

/// <summary>Small files that must survive a power failure.</summary>
internal static class DurableFile
{
    /// <summary>Writes a file durably, and whole or not at all. One writer at a time.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> contents)
    {
        string temporary = path + ".new";
        using (var file = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(file, contents, 0);
            NativeIo.Sync(file);
        }

        File.Move(temporary, path, overwrite: true);
        NativeIo.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
