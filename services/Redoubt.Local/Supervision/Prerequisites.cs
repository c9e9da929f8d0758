using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>What a cluster needs of this machine before its supervisor starts.</summary>
internal static class Prerequisites
{
    /// <summary>Makes the folder, and fetches and checks the programs that a cluster needs.</summary>
    public static async Task PrepareAsync(ClusterSpec spec, ClusterPaths paths, Action<string> say, CancellationToken cancellation)
    {
        _ = Tool.Require("setsid", "apt-get install util-linux");
        string setpriv = Tool.Require("setpriv", "apt-get install util-linux");
        if ((await Tool.RunAsync(setpriv, ["--pdeathsig", "KILL", "/bin/sh", "-c", ":"], cancellation: cancellation)).ExitCode != 0)
        {
            throw new CliException($"{setpriv} does not support --pdeathsig; install util-linux 2.33 or later.");
        }

        try
        {
            UserFolders.Create(paths.Folder);
            Directory.CreateDirectory(paths.Logs);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                $"The folder {paths.Folder} cannot be created ({e.Message.TrimEnd('.')}); choose another one with --dir.");
        }

        string[] found = await Task.WhenAll(
            PostgresBinaries.EnsureAsync(spec.Postgres, say, cancellation), PgShim.EnsureAsync(cancellation));
        var (bin, shim) = (found[0], found[1]);
        if (OsAccount.ForPostgres() is { MustChange: true } account)
        {
            foreach (string folder in new[] { paths.Folder, bin, Path.GetDirectoryName(shim)! })
            {
                string[] test = [.. account.Prefix(), "test", "-x", folder];
                if ((await Tool.RunAsync(test[0], test[1..], cancellation: cancellation)).ExitCode != 0)
                {
                    throw new CliException($"PostgreSQL runs as {account.Name}, who cannot enter {folder}; "
                        + "choose a folder that every user can enter with --dir, or set REDOUBT_HOME to one.");
                }
            }
        }

        _ = RepositoryLayout.Service("Redoubt.Storage");
        _ = RepositoryLayout.Service("Redoubt.Compute");
        _ = spec.Gateway is null ? null : RepositoryLayout.Service("Redoubt.Gateway");
        _ = new StreamFolder(paths).Names() is [] ? null : RepositoryLayout.Service("Redoubt.Stream");
    }
}
