using Redoubt.Compute.Cache;
using Redoubt.Local.Toolchain;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>A process is killed in the middle of a page, and another takes its lock: the next life must not reuse that page.</summary>
public sealed class LockTakeoverTests : IDisposable
{
    private const ulong Torn = 77;
    private const int Page = PageRedo.PageSize;
    private const uint NoProcess = 0x3FFF_FFF0;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-locks-").FullName;

    private string Locks => Path.Combine(_folder, "locks");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_range_of_a_dead_holder_outlives_the_takeover(bool byShim)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "base/5"));
        await File.WriteAllBytesAsync(Locks, new byte[64], TestContext.Current.CancellationToken);
        DieWhileWriting(Page);
        await WriteAsync(byShim);
        Assert.True(MayBeTorn(Torn, Page));
        Assert.False(MayBeTorn(Torn, 2 * Page));
        Assert.False(MayBeTorn(Torn + 1, Page));

        DieWhileWriting(5 * Page);
        await WriteAsync(byShim);
        Assert.True(MayBeTorn(Torn, Page));
        Assert.True(MayBeTorn(Torn, 5 * Page));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private bool MayBeTorn(ulong inode, long offset) => InterruptedWrites.Of(File.ReadAllBytes(Locks)).Concern(inode, offset);

    private void DieWhileWriting(long offset)
    {
        using (var locks = new FileLocks(Locks))
        {
            locks.Enter(Torn, offset, Page);
        }

        using var file = File.OpenHandle(Locks, FileMode.Open, FileAccess.Write);
        RandomAccess.Write(file, BitConverter.GetBytes(NoProcess), 0);
    }

    private async Task WriteAsync(bool byShim)
    {
        if (!byShim)
        {
            using var locks = new FileLocks(Locks);
            locks.Enter(Torn + 1, 0, Page);
            locks.Exit(Torn + 1);
            return;
        }

        var variables = new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = await PgShim.EnsureAsync(TestContext.Current.CancellationToken),
            ["REDOUBT_SHIM_SOCKET"] = "nobody",
            ["REDOUBT_SHIM_LOCKS"] = Locks,
        };
        var written = await Tool.RunAsync(
            "dd", ["if=/dev/zero", "of=base/5/16384", "bs=8192", "count=1", "status=none"], _folder, variables);
        Assert.Equal("", written.Error);
    }
}
