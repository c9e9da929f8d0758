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

    /// <summary>Puts the limits of the disks in force.</summary>
    public void Limit(IReadOnlyList<ProcessRoot> servers) => Limit(servers, limits, memoryMiB: null);

    /// <summary>Empties the file cache first, which would not count otherwise.</summary>
    public void LimitMemory(IReadOnlyList<ProcessRoot> servers, int memoryMiB)
    {
        _disks.ForEach(disk => FileCache.Drop(disk.Folder));
        Limit(servers, DiskLimits.None, memoryMiB);
    }

    /// <summary>Comes before the servers stop: an fsync on a slow disk can outlast the wait after SIGKILL.</summary>
    public void Unthrottle() => _disks.ForEach(disk => disk.Group.Unthrottle());

    public async ValueTask DisposeAsync() => await Task.WhenAll(_disks.Select(disk => disk.DisposeAsync().AsTask()));

    private void Limit(IReadOnlyList<ProcessRoot> servers, DiskLimits? inForce, int? memoryMiB)
    {
        foreach (var (disk, server) in _disks.Zip(servers))
        {
            disk.Group.Limit(inForce!, memoryMiB, UsageSnapshot.Take([server], new HashSet<int>()).Pids.SelectMany(pids => pids));
        }
    }
}
