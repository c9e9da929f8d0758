using System.Globalization;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>A new ext4 on a loop device. Its file has no name, so the device and the space are freed when it is unmounted.</summary>
internal sealed class LoopDisk : IAsyncDisposable
{
    private const long Size = 64L << 30;
    private const int SectorBytes = 512;

    private readonly string _attributes;

    private LoopDisk(string folder, string device)
    {
        Folder = folder;
        _attributes = $"/sys/block/{Path.GetFileName(device)}";
        Group = new ServerGroup(File.ReadAllText($"{_attributes}/dev").Trim());
    }

    public string Folder { get; }

    /// <summary>The cgroup that limits the server which uses this disk.</summary>
    public ServerGroup Group { get; }

    public static async Task<LoopDisk> MountAsync(string folder)
    {
        string file = $"{Directory.CreateDirectory(folder).FullName}.disk", device;
        await using (var image = File.Create(file, bufferSize: 0, FileOptions.DeleteOnClose))
        {
            image.SetLength(Size);

            // The inode tables are written now (lazy_itable_init=0). Otherwise the kernel would write them during a measurement.
            await Programs.RunAsync("mkfs.ext4", ["-q", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=1", file]);

            // Without direct I/O the file would be cached a second time, outside any limit.
            device = await Programs.RunAsync("losetup", ["--find", "--show", "--direct-io=on", file]);
        }

        try
        {
            await Programs.RunAsync("mount", ["-o", "noatime", device, folder]);
        }
        finally
        {
            // Detaching a mounted device takes effect when it is unmounted.
            await Programs.RunAsync("losetup", ["--detach", device]);
        }

        Directory.Delete(Path.Combine(folder, "lost+found"));
        return new LoopDisk(folder, device);
    }

    public DiskCounters Count()
    {
        long[] fields = [.. File.ReadAllText($"{_attributes}/stat").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(field => long.Parse(field, CultureInfo.InvariantCulture))];
        return new DiskCounters(fields[0], fields[4], fields[6] * SectorBytes);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Group.DisposeAsync();
        }
        finally
        {
            await Programs.RunAsync("umount", ["--lazy", Folder]);
        }
    }
}
