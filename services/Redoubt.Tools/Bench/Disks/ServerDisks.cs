using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>The disks of one side, one for each server, in the order of <see cref="IBenchSide.ProcessesAsync"/>.</summary>
/// <param name="limits">Null: the servers share the machine's disk, and nothing is mounted.</param>
internal sealed class ServerDisks(DiskLimits? limits) : IAsyncDisposable
{
    private readonly List<LoopDisk> _disks = [];

    /// <exception cref="CliException">The process does not run as root, and so cannot create loop devices.</exception>
    public static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new CliException("This benchmark gives each server a loop device", "run it as root.");
        }
    }

    /// <summary>Whether the kernel has killed a process at its server's memory limit.</summary>
    public bool HasRunOutOfMemory => _disks.Exists(disk => disk.Group.MemoryKills > 0);

    /// <summary>The shared memory that counts against the primary's limit.</summary>
    public double PrimarySharedMiB => _disks[0].Group.SharedMiB;

    /// <summary>Mounts a new disk at the next server's folder, unless the servers share the machine's disk.</summary>
    public async Task AddAsync(string folder)
    {
        if (limits is not null)
        {
            _disks.Add(await LoopDisk.MountAsync(folder));
        }
    }

    public DiskCounters[] Count() => [.. _disks.Select(disk => disk.Count())];

    public void Limit(IReadOnlyList<ProcessRoot> servers)
    {
        foreach (var (disk, server) in _disks.Zip(servers))
        {
            disk.Group.Limit(limits!, memory: null, TreeOf(server).Pids.SelectMany(pids => pids));
        }
    }

    /// <summary>Limits each server's total memory, including what it already uses.</summary>
    /// <param name="servers">The servers, which must be idle.</param>
    /// <param name="totalMiB">The limit for a server's processes, shared buffers and file cache together.</param>
    /// <param name="buffersMiB">Gives the size of a server's shared buffers, which the file cache cannot use.</param>
    public void LimitMemory(IReadOnlyList<ProcessRoot> servers, int totalMiB, Func<ProcessRoot, int> buffersMiB)
    {
        foreach (var (disk, server) in _disks.Zip(servers))
        {
            // Memory stays with the cgroup in which it was first touched. So the file cache is emptied, and the rest is deducted.
            FileCache.Drop(disk.Folder);
            var tree = TreeOf(server);
            int heldMiB = (int)Math.Round(tree.MemoryMiB("Pss_Anon") + tree.MemoryMiB("Pss_Shmem"));
            disk.Group.Limit(DiskLimits.None, (totalMiB - heldMiB, totalMiB - buffersMiB(server)), tree.Pids.SelectMany(pids => pids));
        }
    }

    /// <summary>Lifts the disk limits before the servers stop: an fsync on a slow disk can outlast the wait after SIGKILL.</summary>
    public void Unthrottle() => _disks.ForEach(disk => disk.Group.Unthrottle());

    public async ValueTask DisposeAsync() => await Task.WhenAll(_disks.Select(disk => disk.DisposeAsync().AsTask()));

    private static UsageSnapshot TreeOf(ProcessRoot server) => UsageSnapshot.Take([server]);
}
