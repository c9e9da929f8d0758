using Redoubt.Archive.Stores;
using Redoubt.Control.Branches;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>Checks and prepares what a cluster needs on this machine before its supervisor starts.</summary>
internal static class Prerequisites
{
    /// <summary>Makes the folder, and fetches and checks the programs that a cluster needs.</summary>
    /// <returns>The folder of PostgreSQL's programs.</returns>
    public static async Task<string> PrepareAsync(
        ClusterSpec spec, ClusterPaths paths, Action<string> progress, CancellationToken cancellation)
    {
        _ = Tool.Require("setsid", "apt-get install util-linux");
        string setpriv = Tool.Require("setpriv", "apt-get install util-linux");
        if ((await Tool.RunAsync(setpriv, ["--pdeathsig", "KILL", "/bin/sh", "-c", ":"], cancellation: cancellation)).ExitCode != 0)
        {
            throw new CliException($"{setpriv} does not support --pdeathsig", "install util-linux 2.33 or later.");
        }

        if (ArchiveDisk.Unmounted(spec) is { } mountPoint)
        {
            throw new CliException(
                $"The archive of {spec.Name} is on the disk at {mountPoint}, which is not mounted",
                "mount it and repeat "
                + $"the command. To give that archive up, run \"./redoubt up {paths.Options(spec.Name)} --archive none --detach\".");
        }

        try
        {
            // Permissions are restricted at every start, because the user or an earlier release may have created the folder.
            PrivateFiles.Close(UserFolders.CreatePrivate(paths.Folder), OsAccount.ForPostgres());
            Directory.CreateDirectory(paths.Logs);
            CloseArchive(spec);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                $"The folder {paths.Folder} cannot be created ({e.Message.TrimEnd('.')})", "choose another one with --dir.");
        }

        string[] found = await Task.WhenAll(
            ClusterBuild.ResolveAsync(spec, paths, progress, cancellation), PgShim.EnsureAsync(cancellation));
        var (bin, shim) = (found[0], found[1]);
        if (OsAccount.ForPostgres() is { MustChange: true } account)
        {
            foreach (string folder in new[] { paths.Folder, bin, Path.GetDirectoryName(shim)! })
            {
                string[] test = [.. account.Prefix(), "test", "-x", folder];
                if ((await Tool.RunAsync(test[0], test[1..], cancellation: cancellation)).ExitCode != 0)
                {
                    throw new CliException(
                        $"PostgreSQL runs as {account.Name}, who cannot enter {folder}",
                        "choose a folder that every user can enter with --dir, or set REDOUBT_HOME to one.");
                }
            }
        }

        _ = RepositoryLayout.Service("Redoubt.Storage");
        _ = RepositoryLayout.Service("Redoubt.Compute");
        _ = spec.GatewayPort is null ? null : RepositoryLayout.Service("Redoubt.Gateway");
        _ = new StreamFolder(paths).Names() is [] ? null : RepositoryLayout.Service("Redoubt.Stream");
        return bin;
    }

    /// <summary>Restricts the permissions of this user's volumes in a folder archive. The folder may hold other things too.</summary>
    private static void CloseArchive(ClusterSpec spec)
    {
        using var store = spec.Archive is null ? null : ObjectStores.Open(spec.Archive);
        if (store is not FolderStore { Root: var root } || !Directory.Exists(root))
        {
            return;
        }

        foreach (string folder in Directory.EnumerateDirectories(root))
        {
            string name = Path.GetFileName(folder);
            if ((Guid.TryParseExact(name, "D", out _) || name == BranchArchive.Folder)
                && NativeFile.IsOwnedByUs(folder, OsAccount.ForPostgres()))
            {
                try
                {
                    PrivateFiles.Close(folder);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    // A file system without modes, or a read-only one. Storage reports an archive that it cannot write.
                }
            }
        }
    }
}
