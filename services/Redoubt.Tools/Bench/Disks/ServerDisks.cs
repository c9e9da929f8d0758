using Redoubt.Local;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>A disk for each server of one side, in the order of <see cref="IBenchSide.ProcessesAsync"/>.</summary>
/// <param name="limits">Null: the servers share the machine's disk, and nothing is mounted.</param>
internal sealed class ServerDisks(DiskLimits? limits) : IAsyncDisposable
{
    private readonly List<LoopDisk> _disks = [];

    /// <exception cref="CliException">This user cannot make disks.</exception>
    public static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new CliException("This benchmark gives each server a loop device; run it as root.");
        }
    }

    /// <summary>Mounts the next server's folder.</summary>
    public async Task AddAsync(string folder)
    {
        if (limits is not null)
        {
            _disks.Add(await LoopDisk.MountAsync(folder));
        }
    }

    public DiskCounters[] Count() => [.. _disks.Select(disk => disk.Count())];

    /// <summary>Puts the limits in force. A limit of memory empties the file cache first, which would not count otherwise.</summary>
    public void Limit(IReadOnlyList<ProcessRoot> servers, int? memoryMiB = null)
    {
        foreach (var (disk, server) in _disks.Zip(servers))
        {
            if (memoryMiB is not null)
            {
                FileCache.Drop(disk.Folder);
            }

            disk.Group.Limit(limits!, memoryMiB, UsageSnapshot.Take([server], new HashSet<int>()).Pids.SelectMany(pids => pids));
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_disks.Select(disk => disk.DisposeAsync().AsTask()));
}
