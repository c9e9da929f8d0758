using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Bench.Layouts;

/// <summary>One tmpfs for each storage copy, all of the same size. Only root can mount them.</summary>
internal sealed class MemoryDisks : IAsyncDisposable
{
    private readonly List<string> _folders = [];

    /// <summary>Why such disks cannot be mounted, as a clause for a message; null if they can.</summary>
    public static async Task<string?> ObstacleAsync(int count, int mib)
    {
        long mostMiB = (GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20) / 2 / count;
        if (mib > mostMiB)
        {
            return $"{count} disks of {mib} MiB would take more than half of the memory; use --disk-mb {mostMiB} or less";
        }

        try
        {
            await (await MountAsync(1, 1)).DisposeAsync();
            return null;
        }
        catch (CliException e)
        {
            return e.Message.TrimEnd('.');
        }
    }

    /// <exception cref="CliException">This user may not mount a tmpfs.</exception>
    public static async Task<MemoryDisks> MountAsync(int count, int mib)
    {
        string mount = Tool.Require("mount", "apt-get install mount");
        var disks = new MemoryDisks();
        while (disks._folders.Count < count)
        {
            string folder = Directory.CreateTempSubdirectory("redoubt-disk-").FullName;
            var result = await Tool.RunAsync(mount, ["-t", "tmpfs", "-o", $"size={mib}m,huge=never", "redoubt-bench", folder]);
            if (result.ExitCode != 0)
            {
                Directory.Delete(folder);
                await disks.DisposeAsync();
                throw new CliException($"no tmpfs can be mounted ({result.LastLine.TrimEnd('.')})", "run it as root.");
            }

            disks._folders.Add(folder);
        }

        return disks;
    }

    /// <summary>Makes them the disks of a new cluster. They are links, because the cluster deletes its folder before they go.</summary>
    public void LinkInto(ClusterPaths paths)
    {
        foreach (var (copy, folder) in _folders.Index())
        {
            Directory.CreateSymbolicLink(paths.Process($"storage-{copy}"), folder);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string folder in _folders)
        {
            await Tool.RunAsync("umount", ["-l", folder]);
            Directory.Delete(folder);
        }
    }
}
