using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Archives;

/// <summary>
/// A folder for a temporary cluster that lives as long as one command. The command locks a file beside the folder. An unlocked file
/// therefore marks the folder of a killed command, and the next command removes that folder.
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
                // The folder's command still runs, or the folder belongs to another user.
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
