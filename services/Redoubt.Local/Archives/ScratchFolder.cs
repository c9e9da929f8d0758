using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Archives;

/// <summary>
/// A folder in the home for a cluster that lives as long as one command. Its owner holds a lock file beside it, so the next command
/// can tell the folder of one that was killed, and removes it.
/// </summary>
internal sealed class ScratchFolder : IDisposable
{
    private const string LockExtension = ".lock";
    private readonly FileStream _lock;

    private ScratchFolder(string lockFile, FileMode mode)
    {
        _lock = new FileStream(lockFile, mode, FileAccess.ReadWrite, FileShare.None);
        Paths = new ClusterPaths(lockFile[..^LockExtension.Length]);
    }

    /// <summary>Holds all scratch folders. No cluster can have this name.</summary>
    public static string Parent => Path.Combine(RepositoryLayout.Home, ".scratch");

    public ClusterPaths Paths { get; }

    /// <summary>Reserves a new folder, and removes those that no process owns.</summary>
    public static ScratchFolder Create()
    {
        foreach (string lockFile in Directory.GetFiles(UserFolders.Create(Parent), "*" + LockExtension))
        {
            try
            {
                new ScratchFolder(lockFile, FileMode.Open).Dispose();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Its command still runs, or it is another user's.
            }
        }

        return new ScratchFolder(Path.Combine(Parent, Guid.NewGuid().ToString("N")[..8] + LockExtension), FileMode.CreateNew);
    }

    /// <summary>Deletes the folder. Its processes must have ended.</summary>
    public void Dispose()
    {
        using (_lock)
        {
            if (Directory.Exists(Paths.Folder))
            {
                Folders.Delete(Paths.Folder);
            }

            File.Delete(_lock.Name);
        }
    }
}
