using System.Globalization;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>The cgroup of one server, with limits for its memory and for the device that the benchmark has made for it.</summary>
/// <param name="device">Major and minor number.</param>
internal sealed class ServerGroup(string device) : IAsyncDisposable
{
    private const string Root = "/sys/fs/cgroup";
    private const int RemovalAttempts = 100;

    /// <summary>The kernel's default for <c>vm.dirty_ratio</c>.</summary>
    private const int DirtyPercent = 20;

    private static readonly bool IsUnified = File.Exists($"{Root}/cgroup.controllers");

    private readonly string _folder =
        $"{(IsUnified ? Root : $"{Root}/memory{OwnMemoryGroup()}")}/redoubt-bench-{Environment.ProcessId}-{device.Replace(':', '-')}";

    /// <summary>The file into which a process ID is written to move that process into the cgroup.</summary>
    public string Members => $"{_folder}/cgroup.procs";

    /// <summary>How many processes the kernel has killed at the memory limit.</summary>
    public long MemoryKills => Counter(IsUnified ? "memory.events" : "memory.oom_control", "oom_kill");

    /// <summary>The shared memory that counts against the limit.</summary>
    public double SharedMiB => Counter("memory.stat", "shmem") / 1048576.0;

    /// <param name="memory">
    /// What the processes may take beyond what they have now, with the file cache, and the most that the file cache can have. Null leaves
    /// the limit as it is.
    /// </param>
    /// <exception cref="CliException">The kernel does not allow it.</exception>
    public void Limit(DiskLimits limits, (int MoreMiB, int FileCacheMiB)? memory, IEnumerable<int> pids)
    {
        try
        {
            Directory.CreateDirectory(_folder);
            Throttle(limits);
            if (memory is var (moreMiB, fileCacheMiB))
            {
                File.WriteAllText($"{_folder}/{(IsUnified ? "memory.max" : "memory.limit_in_bytes")}", $"{moreMiB}M");
                LimitDirtyPages(isStrict: true, "max_bytes", ((long)fileCacheMiB << 20) * DirtyPercent / 100);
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

    /// <summary>Removes the cgroup. The server must have been stopped; its last processes get ten seconds to exit.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!Directory.Exists(_folder))
        {
            return;
        }

        Throttle(DiskLimits.None);
        LimitDirtyPages(isStrict: false, "max_ratio", 100);
        for (int attempt = 0; attempt < RemovalAttempts && File.ReadLines(Members).Any(); attempt++)
        {
            await Task.Delay(100);
        }

        Directory.Delete(_folder);
    }

    private static string OwnMemoryGroup() =>
        File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).FirstOrDefault(fields => fields[1] == "memory")?[2] ?? "";

    private long Counter(string file, string name) => File.ReadLines($"{_folder}/{file}").Select(line => line.Split(' '))
        .Where(words => words[0] == name).Sum(words => long.Parse(words[1], CultureInfo.InvariantCulture));

    private void Enter(int pid)
    {
        try
        {
            File.WriteAllText(Members, $"{pid}");
        }
        catch (IOException) when (!Directory.Exists($"/proc/{pid}"))
        {
            // The process, such as a backend, has exited meanwhile.
        }
    }

    /// <summary>
    /// Version 2 slows writers when a share of the group's memory is dirty. Version 1 lets all of it become dirty, and then any
    /// allocation waits for the disk's whole queue. Since Linux 6.2, the device can have that limit instead.
    /// </summary>
    private void LimitDirtyPages(bool isStrict, string name, long value)
    {
        string folder = $"/sys/class/bdi/{device}";
        if (!IsUnified && File.Exists($"{folder}/strict_limit"))
        {
            File.WriteAllText($"{folder}/{name}", $"{value}");
            File.WriteAllText($"{folder}/strict_limit", isStrict ? "1" : "0");
        }
    }

    private void Throttle(DiskLimits limits)
    {
        foreach (string direction in (string[])["read", "write"])
        {
            foreach (var (unit, most) in new[] { ("iops", limits.Iops), ("bps", limits.BytesPerSecond) })
            {
                // Cgroup v1 charges buffered writes to the root group, whoever made them, so the limit is set there.
                File.WriteAllText(
                    IsUnified ? $"{_folder}/io.max" : $"{Root}/blkio/blkio.throttle.{direction}_{unit}_device",
                    IsUnified ? $"{device} {direction[0]}{unit}={(most is null ? "max" : most)}" : $"{device} {most ?? 0}");
            }
        }
    }
}
