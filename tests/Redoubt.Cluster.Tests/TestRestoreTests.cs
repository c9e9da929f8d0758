using System.Diagnostics;
using Redoubt.Local.Toolchain;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary><c>archive check --restore</c>, with real processes.</summary>
public sealed class TestRestoreTests : IDisposable
{
    private static readonly string Scratch = Path.Combine(RepositoryLayout.Home, ".scratch");
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-verify-").FullName;

    public TestRestoreTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task It_restores_the_end_of_the_archive_changes_nothing_and_leaves_nothing()
    {
        var source = await ArchivedSource.CopyToAsync(_home);
        var (dir, archive, written) = (source.Dir, source.Archive, source.Written);

        var before = Objects(archive);
        await KillOneAsync(dir);
        var restored = (await JsonAsync("archive", "check", "--restore", "--dir", dir, "-o", "json")).GetProperty("restore");
        Assert.True(Lsn.Parse(restored.GetProperty("lsn").GetString()!) >= written);
        Assert.Empty(Directory.GetFileSystemEntries(Scratch));
        Assert.Equal(before, Objects(archive));

        // Every object is sound, and still the scratch cluster does not start.
        var failed = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, Arguments(dir), environment: Variables(("REDOUBT_LOG_RETENTION_MB", "plenty")));
        Assert.Equal(1, failed.ExitCode);
        Assert.Matches("The test restore to .* failed: storage-0 cannot start", failed.Error);
        Assert.Empty(Directory.GetFileSystemEntries(Scratch));
    }

    private static string[] Arguments(string dir) =>
        [RepositoryLayout.Service("Redoubt.Cli") + ".dll", "archive", "check", "--restore", "--dir", dir];

    /// <summary>Kills a check once its storage has begun, which leaves its folder.</summary>
    private static async Task KillOneAsync(string dir)
    {
        var start = new ProcessStartInfo(RepositoryLayout.DotnetHost, Arguments(dir)) { RedirectStandardOutput = true };
        foreach (var (name, value) in Variables())
        {
            start.Environment[name] = value;
        }

        using var check = Process.Start(start)!;
        try
        {
            await TestCluster.UntilAsync(
                () => Task.FromResult(
                    Directory.Exists(Scratch) && Directory.GetDirectories(Scratch).Any(d => Path.Exists(Path.Combine(d, "storage-0")))),
                "the scratch cluster to start");
        }
        finally
        {
            check.Kill();
            await check.WaitForExitAsync();
        }
    }

    private static List<string> Objects(string archive) =>
    [
        .. Directory.GetFiles(archive, "*", SearchOption.AllDirectories)
            .Where(file => !file.Contains("/lease", StringComparison.Ordinal))
            .Select(file => $"{file} {File.GetLastWriteTimeUtc(file):O}").Order(StringComparer.Ordinal),
    ];
}
