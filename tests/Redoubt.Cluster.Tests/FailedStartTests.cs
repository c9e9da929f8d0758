using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>When a process cannot start, the commands give its own reason; no start prints the text of an exception.</summary>
public sealed class FailedStartTests : IAsyncDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-start-").FullName;

    public FailedStartTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Source => Path.Combine(_home, "source");

    private string Restored => Path.Combine(_home, "restored");

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Source, Restored);
        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task Up_and_status_name_the_storage_processes_that_cannot_start()
    {
        // A file in the place of the group's folder keeps storage from starting. A new volume needs all of its copies.
        Directory.CreateDirectory(Path.Combine(Source, "storage-0"));
        new ClusterSpec { Name = "demo", Volume = Guid.NewGuid(), Copies = 3 }.Save(new ClusterPaths(Source).Spec);
        File.WriteAllText(Group("storage-0"), "");
        Assert.Contains("storage-0 cannot start: ", AssertPlain(await UpAsync(), 1).Error, StringComparison.Ordinal);
        await SucceedAsync("down", "--dir", Source);
        File.Delete(Group("storage-0"));
        AssertPlain(await UpAsync(), 0);
        await SucceedAsync("down", "--dir", Source);

        Block("storage-2");
        var degraded = AssertPlain(await UpAsync(), 0);
        Assert.Contains("is degraded", degraded.Output, StringComparison.Ordinal);
        Assert.Contains(Group("storage-2"), degraded.Error, StringComparison.Ordinal);
        await SucceedAsync("down", "--dir", Source);

        Block("storage-1");
        var failed = AssertPlain(await UpAsync(), 1);
        Assert.Contains("storage-1 cannot start: ", failed.Error, StringComparison.Ordinal);
        Assert.Contains(Group("storage-1"), failed.Error, StringComparison.Ordinal);
        Assert.Contains("./redoubt down", failed.Error, StringComparison.Ordinal);

        var status = await JsonAsync("status", "--dir", Source, "-o", "json");
        var process = status.GetProperty("processes").EnumerateArray().Single(p => p.GetProperty("name").GetString() == "storage-1");
        Assert.Equal(("Failed", "failed"), (status.GetProperty("phase").GetString(), process.GetProperty("state").GetString()));
        Assert.Contains(Group("storage-1"), process.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Contains("cannot start", AssertPlain(await RunAsync("status", "--dir", Source), 0).Output, StringComparison.Ordinal);
        Assert.Contains(Group("storage-1"), AssertPlain(await UpAsync(), 1).Error, StringComparison.Ordinal);

        void Block(string name)
        {
            Directory.Move(Group(name), Path.Combine(_home, name));
            File.WriteAllText(Group(name), "");
        }

        string Group(string name) => Path.Combine(Source, name, "group-0");
    }

    [Fact]
    public async Task Restore_ends_with_the_reason_why_the_archive_cannot_be_read()
    {
        var source = await ArchivedSource.CopyToAsync(_home);
        Assert.Contains(", 1 copy, ", AssertPlain(source.Up, 0).Output, StringComparison.Ordinal);
        string archive = source.Archive;
        foreach (string file in Directory.EnumerateFiles(archive, "*", SearchOption.AllDirectories).Where(IsPages))
        {
            File.WriteAllBytes(file, new byte[new FileInfo(file).Length]);
        }

        var restore = await RunAsync(
            "restore", "--from", $"file://{archive}", "--as", "restored", "--as-dir", Restored, "--port", FreePort(), "--detach");
        Assert.Contains("storage-0 cannot start: The archive cannot be restored", AssertPlain(restore, 1).Error, StringComparison.Ordinal);

        static bool IsPages(string file) => file.Contains("/packs/", StringComparison.Ordinal);
    }

    private static ToolResult AssertPlain(ToolResult run, int exitCode)
    {
        Assert.True(run.ExitCode == exitCode, $"{run.ExitCode}: {run.Output}{run.Error}");
        Assert.DoesNotMatch("Exception|Connection refused|gRPC", run.Output + run.Error);
        return run;
    }

    private Task<ToolResult> UpAsync() => RunAsync("up", "--dir", Source, "--port", FreePort(), "--detach");
}
