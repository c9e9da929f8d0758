using System.Diagnostics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("redoubt-datadir-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(long.MaxValue, 0)]
    public void An_old_log_is_gone_at_once_and_freed_later_unless_room_is_short(long ampleRoom, int held)
    {
        string log = Path.Combine(_root, "pg_wal");
        Directory.CreateDirectory(Path.Combine(log, "archive_status"));
        File.WriteAllText(Path.Combine(log, "000000010000000000000001"), "log");
        File.CreateSymbolicLink(Path.Combine(log, "link"), "nowhere");
        using var deleted = new DeletedFolder(log, ampleRoom);
        Assert.False(Directory.Exists(log));
        Assert.Equal(held, Held());
        deleted.Dispose();
        Assert.Equal(0, Held());

        int Held() => Directory.GetFileSystemEntries("/proc/self/fd").Count(fd => new FileInfo(fd).LinkTarget?.StartsWith(log, StringComparison.Ordinal) == true);
    }

    [Fact]
    public void What_is_discarded_takes_no_space_and_goes_later_and_links_are_not_followed()
    {
        string data = Path.Combine(_root, "pgdata"), outside = Path.Combine(_root, "outside"), old = data + ".old";
        Directory.CreateDirectory(Path.Combine(data, "base", "5"));
        Directory.CreateDirectory(Path.Combine(data, "pg_tblspc"));
        Directory.CreateDirectory(outside);
        File.WriteAllText(Path.Combine(data, "base", "5", "1259"), "contents");
        File.WriteAllText(Path.Combine(outside, "2600"), "in use");
        Directory.CreateSymbolicLink(Path.Combine(data, "pg_tblspc", "16384"), outside);
        var directory = NewDirectory(data);

        directory.Recreate();
        Assert.True(File.Exists(Path.Combine(Assert.Single(Directory.GetDirectories(old)), "base", "5", "1259")));
        Assert.Empty(Directory.GetFiles(Path.Combine(data, "base")));
        directory.DeleteDiscarded(TimeSpan.FromMinutes(1));
        Assert.Equal(0, new FileInfo(Path.Combine(Assert.Single(Directory.GetDirectories(old)), "base", "5", "1259")).Length);
        Assert.Equal("in use", File.ReadAllText(Path.Combine(outside, "2600")));

        directory.DeleteDiscarded(TimeSpan.Zero);
        Assert.Empty(Directory.GetDirectories(old));
        Assert.Equal("in use", File.ReadAllText(Path.Combine(outside, "2600")));
    }

    [Fact]
    public void A_discarded_folder_is_emptied_once_and_only_when_its_pages_are_of_no_use()
    {
        string data = Path.Combine(_root, "pgdata");
        Directory.CreateDirectory(Path.Combine(data, "base", "5"));
        File.WriteAllText(Path.Combine(data, "base", "5", "1259"), "contents");
        string old = NewDirectory(data).Discard(data)!, file = Path.Combine(old, "base", "5", "1259");
        new LeftFolder(old, End: 2, Written: 1).Save(new SavedMap([]));

        Assert.Equal("contents", AfterCleanup());
        LeftFolder.Forget(old);
        Assert.Equal("", AfterCleanup());
        File.WriteAllText(file, "not opened again");
        Assert.Equal("not opened again", AfterCleanup());

        string AfterCleanup()
        {
            NewDirectory(data).DeleteDiscarded(TimeSpan.FromDays(1));
            return File.ReadAllText(file);
        }
    }

    [Fact]
    public void Discarded_directories_go_first_where_files_are_scarce()
    {
        string small = Path.Combine(_root, "small");
        Directory.CreateDirectory(small);
        if (!Mount("tmpfs", "size=64m,nr_inodes=20000", small))
        {
            Assert.Skip("This user cannot mount a tmpfs.");
        }

        try
        {
            var forks = Enumerable.Range(16384, 3000).Select(i => new PackedFork(new RelFileLocator(1663, 5, (uint)i), Fork.Main, 1));
            var data = new BootstrapData { Forks = ForkSizes.Of(forks) };
            for (int life = 0; life < 12; life++)
            {
                var directory = NewDirectory(Path.Combine(small, "pgdata"));
                directory.Recreate();
                directory.Write(data, new Dictionary<RelFileLocator, byte[]>());
            }

            Assert.Equal(3000, Directory.GetFiles(Path.Combine(small, "pgdata", "base", "5"), "1*").Length);
        }
        finally
        {
            Unmount(small);
        }
    }

    private static DataDirectory NewDirectory(string data) =>
        new(data, PgVersion.Pg17, new OsAccount(Environment.UserName, 0, 0, MustChange: false));

    private static bool Mount(string type, string options, string folder) => Run("mount", "-t", type, "-o", options, type, folder);

    private static void Unmount(string folder) => Assert.True(Run("umount", folder));

    private static bool Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
