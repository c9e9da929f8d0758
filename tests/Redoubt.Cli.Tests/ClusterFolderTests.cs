using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Tests;

/// <summary>A user's files in a cluster's folder are never deleted.</summary>
public sealed class ClusterFolderTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-folder-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData("notes.txt")]
    [InlineData("logs/app.log")]
    [InlineData("storage-0/group-0/segment")]
    public async Task Up_refuses_a_folder_that_is_not_empty_and_no_cluster(string file)
    {
        string folder = Path.Combine(_home, "work");
        Write(folder, file);
        var up = await CommandLine.RunAsync(_home, "up", "--dir", folder, "--copies", "1", "--detach");
        Assert.Equal(2, up.ExitCode);
        Assert.Contains("is neither a cluster nor empty", up.Error, StringComparison.Ordinal);
        Assert.Equal([file], FilesIn(folder));
    }

    [Theory]
    [InlineData("lib")]
    [InlineData("postgres-18")]
    public async Task Up_refuses_the_name_of_a_folder_that_holds_programs(string name)
    {
        var up = await CommandLine.RunAsync(_home, "up", "--name", name, "--copies", "1", "--detach");
        Assert.Equal(2, up.ExitCode);
        Assert.Contains("choose another name", up.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Empty_disks_for_the_processes_may_be_mounted_before_the_first_start()
    {
        Directory.CreateDirectory(Path.Combine(_home, "storage-0", "lost+found"));
        Directory.CreateDirectory(Path.Combine(_home, "lost+found"));
        Assert.Null(Record.Exception(() => ClusterFolder.RequireUnused(new ClusterPaths(_home))));
    }

    [Fact]
    public async Task Destroy_deletes_only_what_Redoubt_made_and_names_what_stays()
    {
        var paths = new ClusterPaths(Path.Combine(_home, "work"));
        string[] theirs = ["archive/volume", "logs/app.log", "notes.txt", "src/main.c", "storage-notes/a", "tls/my.key"];
        string[] ours = ["compute/pgdata/PG_VERSION", "storage-1.2/group-0/segment", "logs/compute.log.1", "tls/ca.key", "declared.json"];
        Array.ForEach([.. theirs, .. ours], file => Write(paths.Folder, file));
        Directory.CreateSymbolicLink(paths.Process("replica-0"), Path.Combine(paths.Folder, "src"));
        new ClusterSpec { Name = "a", Volume = Guid.NewGuid() }.Save(paths.Spec);

        var down = await CommandLine.RunAsync(_home, "down", "--dir", paths.Folder, "--destroy");
        Assert.Equal(0, down.ExitCode);
        Assert.Equal(theirs, FilesIn(paths.Folder));
        Assert.Contains("notes.txt", down.Error, StringComparison.Ordinal);
    }

    private static void Write(string folder, string file)
    {
        string path = Path.Combine(folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "x");
    }

    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(folder, file))
            .Order(StringComparer.Ordinal);
}
