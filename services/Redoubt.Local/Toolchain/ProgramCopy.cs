using Redoubt.Processes;

namespace Redoubt.Local.Toolchain;

/// <summary>
/// A copy of an installation, which is kept while any process has it open. Clusters run from it, so they can restart their processes after
/// the installation was upgraded or removed, and PostgreSQL's user can read pgshim wherever the installation is.
/// </summary>
internal sealed class ProgramCopy : IDisposable
{
    private const string LockExtension = ".lock";
    private const UnixFileMode Readable = (UnixFileMode)0b110_100_100, Executable = (UnixFileMode)0b111_101_101;
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The files that get the execute bit. They are listed because a NuGet package has no file modes.</summary>
    private static readonly string[] Executables =
        ["Redoubt.Storage", "Redoubt.Compute", "Redoubt.Gateway", "Redoubt.Stream", "dotnet", "createdump"];

    /// <summary>Shared by all users of the copy. Whoever gets it exclusively may delete the copy.</summary>
    private readonly FileStream _lock;

    private ProgramCopy(string folder, FileStream held)
    {
        Folder = folder;
        _lock = held;
    }

    public string Folder { get; }

    /// <summary>Opens the copy, makes it if it is missing, and deletes the copies of other builds that nobody has open.</summary>
    /// <param name="id">The name of its build.</param>
    /// <param name="parent">The folder of all copies.</param>
    public static ProgramCopy Open(string source, string id, string parent)
    {
        string folder = Path.Combine(parent, id);
        ProgramCopy? copy = null;
        try
        {
            UserFolders.Create(parent);
            copy = new ProgramCopy(folder, Share(folder + LockExtension));
            if (!Directory.Exists(folder))
            {
                Make(source, folder);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            copy?.Dispose();
            throw new CliException(
                $"Redoubt cannot copy its programs to {parent} ({e.Message.TrimEnd('.')})", "set REDOUBT_HOME to a writable folder.");
        }

        foreach (string other in Directory.GetFiles(parent, "*" + LockExtension).Where(file => file != folder + LockExtension))
        {
            DeleteUnused(other);
        }

        return copy;
    }

    /// <summary>Keeps a copy that another process has made from being deleted.</summary>
    public static ProgramCopy Hold(string folder) => new(folder, Share(folder + LockExtension));

    public void Dispose() => _lock.Dispose();

    /// <summary>Takes the shared lock, waiting out a deletion. Lock files are never deleted, so everyone locks the same file.</summary>
    private static FileStream Share(string lockFile)
    {
        for (var end = DateTime.UtcNow + LockTimeout; ; Thread.Sleep(50))
        {
            try
            {
                return new FileStream(lockFile, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite);
            }
            catch (IOException) when (File.Exists(lockFile) && DateTime.UtcNow < end)
            {
            }
        }
    }

    /// <summary>Copies under another name first, so that a partial copy never looks complete.</summary>
    private static void Make(string source, string folder)
    {
        string partial = Aside(folder);
        try
        {
            CopyTree(source, partial);
            Directory.Move(partial, folder);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another command was faster.
        }
        finally
        {
            if (Directory.Exists(partial))
            {
                Directory.Delete(partial, recursive: true);
            }
        }
    }

    private static void CopyTree(string source, string target)
    {
        UserFolders.Create(target);
        foreach (var entry in new DirectoryInfo(source).EnumerateFileSystemInfos())
        {
            string to = Path.Combine(target, entry.Name);
            if (entry is DirectoryInfo)
            {
                CopyTree(entry.FullName, to);
                continue;
            }

            using var from = File.OpenRead(entry.FullName);
            using var file = File.Create(to);
            from.CopyTo(file, 1 << 20);
            File.SetUnixFileMode(file.SafeFileHandle, Executables.Contains(entry.Name) ? Executable : Readable);

            // The contents are synced before the folder's rename, so a power failure cannot leave an incomplete copy under its name.
            file.Flush();
            NativeIo.Sync(file.SafeFileHandle);
        }
    }

    private static void DeleteUnused(string lockFile)
    {
        string folder = lockFile[..^LockExtension.Length];
        try
        {
            using var exclusive = new FileStream(lockFile, FileMode.Open, FileAccess.Read, FileShare.None);
            if (Directory.Exists(folder))
            {
                Directory.Move(folder, Aside(folder));
            }

            foreach (string partial in Directory.GetDirectories(Path.GetDirectoryName(folder)!, Path.GetFileName(folder) + "~*"))
            {
                Directory.Delete(partial, recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A cluster runs from this copy, or it belongs to another user.
        }
    }

    private static string Aside(string folder) => $"{folder}~{Guid.NewGuid():N}";
}
