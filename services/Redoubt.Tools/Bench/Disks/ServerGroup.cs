using Redoubt.Local;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>The cgroup of one server, with limits for its memory and for the device that the benchmark has made for it.</summary>
/// <param name="device">Major and minor number.</param>
internal sealed class ServerGroup(string device) : IAsyncDisposable
{
    private const string Root = "/sys/fs/cgroup";
    private const int RemovalAttempts = 100;

    private static readonly bool IsUnified = File.Exists($"{Root}/cgroup.controllers");

    private readonly string _folder =
        $"{(IsUnified ? Root : $"{Root}/memory{OwnMemoryGroup()}")}/redoubt-bench-{Environment.ProcessId}-{device.Replace(':', '-')}";

    /// <summary>A process enters by writing its id there.</summary>
    public string Members => $"{_folder}/cgroup.procs";

    /// <param name="limits">Of the device.</param>
    /// <param name="memoryMiB">What the processes may take beyond what they have now, with the file cache; null: any amount.</param>
    /// <param name="pids">The server's.</param>
    /// <exception cref="CliException">The kernel does not allow it.</exception>
    public void Limit(DiskLimits limits, int? memoryMiB, IEnumerable<int> pids)
    {
        try
        {
            Directory.CreateDirectory(_folder);
            Throttle(limits);
            if (memoryMiB is { } mib)
            {
                File.WriteAllText($"{_folder}/{(IsUnified ? "memory.max" : "memory.limit_in_bytes")}", $"{mib}M");
            }

            pids.ToList().ForEach(Enter);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"Limits need the cgroup controllers for I/O and memory: {e.Message}");
        }
    }

    /// <summary>Lets the device work at its full speed again.</summary>
    public void Unthrottle()
    {
        if (Directory.Exists(_folder))
        {
            Throttle(DiskLimits.None);
        }
    }

    /// <summary>The server must have been stopped. Its last processes may still be exiting.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!Directory.Exists(_folder))
        {
            return;
        }

        Throttle(DiskLimits.None);
        for (int attempt = 0; attempt < RemovalAttempts && File.ReadLines(Members).Any(); attempt++)
        {
            await Task.Delay(100);
        }

        Directory.Delete(_folder);
    }

    private static string OwnMemoryGroup() =>
        File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).FirstOrDefault(fields => fields[1] == "memory")?[2] ?? "";

    private void Enter(int pid)
    {
        try
        {
            File.WriteAllText(Members, $"{pid}");
        }
        catch (IOException) when (!Directory.Exists($"/proc/{pid}"))
        {
            // A backend has ended.
        }
    }

    private void Throttle(DiskLimits limits)
    {
        foreach (string direction in (string[])["read", "write"])
        {
            foreach (var (unit, most) in new[] { ("iops", limits.Iops), ("bps", limits.BytesPerSecond) })
            {
                // Version 1 charges buffered writes to the root group, whoever made them.
                File.WriteAllText(
                    IsUnified ? $"{_folder}/io.max" : $"{Root}/blkio/blkio.throttle.{direction}_{unit}_device",
                    IsUnified ? $"{device} {direction[0]}{unit}={(most is null ? "max" : most)}" : $"{device} {most ?? 0}");
            }
        }
    }
}
