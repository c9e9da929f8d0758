using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Tests;

/// <summary>Stores that are away, empty, somebody else's or torn: one sentence each, and nothing is made.</summary>
[Full]
public sealed class ArchiveUsageTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-cli-").FullName;
    private readonly string _store = Directory.CreateTempSubdirectory("redoubt-store-").FullName;

    public void Dispose()
    {
        Directory.Delete(_home, recursive: true);
        Directory.Delete(_store, recursive: true);
    }

    [Fact]
    public async Task A_store_without_an_archive_is_named()
    {
        await AssertFailsAsync("holds no archive");
        Directory.Delete(_store);
        await AssertFailsAsync("holds no archive");
        Directory.CreateDirectory(_store);
        await File.WriteAllTextAsync(Path.Combine(_store, "holiday.jpg"), "something else");
        await AssertFailsAsync("holds no archive");
    }

    [Fact]
    public async Task A_store_that_does_not_answer_is_named()
    {
        var run = await CommandLine.RunAsync(
            _home, new Dictionary<string, string> { ["AWS_ACCESS_KEY_ID"] = "a", ["AWS_SECRET_ACCESS_KEY"] = "b" }, "restore", "--from", "s3://bucket?endpoint=http://127.0.0.1:1", "--as", "made");
        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Single(run.Error.TrimEnd().Split('\n'));
        Assert.Contains("s3://bucket/", run.Error, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task An_archive_without_a_base_and_one_that_is_torn_are_named()
    {
        string volume = Guid.NewGuid().ToString("D"), other = Guid.NewGuid().ToString("D");
        using var store = new FolderStore(_store);
        var archive = new VolumeArchive(store, new ObjectSeal(), volume);
        await archive.BeginAsync(default);
        await AssertFailsAsync("has no complete base backup yet");

        await archive.PutBaseAsync(
            new BaseManifest
            {
                Volume = volume, Group = 0, At = 0x2000000, GroupEnd = 0x2000000, RecordStart = 0, Time = 0, Made = DateTimeOffset.UtcNow, PgVersion = 17, Copies = 1, Groups = 1, Pages = 0,
                Rows = [], Parts = [],
            },
            default);
        await AssertFailsAsync("begins at 0/2000000", "--to-lsn", "0/1000000");
        await AssertFailsAsync("ends at 0/2000000", "--to-lsn", "0/3000000");
        string manifest = Directory.EnumerateFiles(Path.Combine(_store, volume, "base")).Single();
        await File.WriteAllBytesAsync(manifest, (await File.ReadAllBytesAsync(manifest))[..^5]);
        await AssertFailsAsync("is damaged");
        await File.WriteAllTextAsync(manifest, "");
        await AssertFailsAsync("is not an archive object");

        await new VolumeArchive(store, new ObjectSeal(), other).BeginAsync(default);
        var several = await CommandLine.RunAsync(_home, "restore", "--from", $"file://{_store}", "--as", "made");
        Assert.Equal((2, ""), (several.ExitCode, several.Output));
        Assert.Contains($"file://{_store}/{other}", several.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_that_was_broken_off_is_gone_on_with_in_the_folder_that_it_was_given()
    {
        string folder = Path.Combine(_store, "elsewhere");
        Directory.CreateDirectory(folder);
        new ClusterSpec { Name = "made", Volume = Guid.NewGuid() }.Save(new ClusterPaths(folder).Spec);
        var run = await CommandLine.RunAsync(_home, "restore", "--from", $"file://{_store}", "--as", "made", "--as-dir", folder);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Contains($"./redoubt up --name made --dir {folder} starts it", run.Error, StringComparison.Ordinal);
        Assert.Contains($"./redoubt down --name made --dir {folder} --destroy", run.Error, StringComparison.Ordinal);
    }

    private async Task AssertFailsAsync(string says, params string[] more)
    {
        var run = await CommandLine.RunAsync(_home, ["restore", "--from", $"file://{_store}", "--as", "made", .. more]);
        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Single(run.Error.TrimEnd().Split('\n'));
        Assert.Contains(says, run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_home));
    }
}
