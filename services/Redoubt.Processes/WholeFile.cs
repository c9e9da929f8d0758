using System.Text;

namespace Redoubt.Processes;

/// <summary>Writes small files whole or not at all, for their owner alone. A file has one writer at a time.</summary>
public static class WholeFile
{
    private static readonly FileStreamOptions Options = new()
    {
        Mode = FileMode.CreateNew,
        Access = FileAccess.Write,
        BufferSize = 0,
        UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
    };

    /// <param name="isDurable">Whether to sync the file and its folder, so that the new contents survive a power failure.</param>
    public static void Replace(string path, ReadOnlySpan<byte> contents, bool isDurable = false)
    {
        // A temporary file left by a crash is deleted and not reused, because it would keep its old permissions.
        string temporary = path + ".new";
        File.Delete(temporary);
        using (var file = new FileStream(temporary, Options))
        {
            file.Write(contents);
            if (isDurable)
            {
                NativeIo.Sync(file.SafeFileHandle);
            }
        }

        File.Move(temporary, path, overwrite: true);
        if (isDurable)
        {
            NativeIo.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
    }

    /// <summary>Replaces a file with a text, in UTF-8.</summary>
    public static void Replace(string path, string text, bool isDurable = false) => Replace(path, Encoding.UTF8.GetBytes(text), isDurable);
}
