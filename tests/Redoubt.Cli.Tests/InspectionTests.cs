using System.Text.Json;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Cli.Inspect;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Tests;

/// <summary><c>list</c>, <c>logs</c>, <c>down</c> and completion, on clusters that do not run.</summary>
[Full]
public sealed class InspectionTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-cli-'").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task A_damaged_cluster_is_a_row_of_the_list_and_can_be_destroyed()
    {
        await File.WriteAllTextAsync(Make("broken").Spec, "{ \"name\": [/]");
        using (var sparse = File.Create(Path.Combine(Make("shop").Folder, "sparse")))
        {
            sparse.SetLength(1 << 30);
        }

        Directory.CreateDirectory(Path.Combine(_home, "bin"));
        var rows = JsonSerializer.Deserialize<ListedCluster[]>(await OutputAsync("list", "-o", "json"), ClusterSpec.Json)!;
        Assert.Equal([("broken", "Damaged", null), ("shop", "Stopped", 6543)], rows.Select(row => (row.Name, row.State, row.Port)));
        Assert.InRange(rows[1].Bytes!.Value, 1, 1 << 20);
        Assert.Contains("Damaged: ", await OutputAsync("list"), StringComparison.Ordinal);
        Assert.EndsWith("is deleted.\n", await OutputAsync("down", "--name", "broken", "--destroy", "--force"), StringComparison.Ordinal);
        Assert.False(Directory.Exists(rows[0].Dir));
    }

    [Fact]
    public async Task Down_says_what_it_did_and_destroys_no_cluster_of_another_name()
    {
        var shop = Make("shop");
        Assert.StartsWith("There is no cluster in", await OutputAsync("down", "--name", "typo", "--destroy"), StringComparison.Ordinal);
        Assert.Equal(
            new ToolResult(0, "shop is stopped already.\n", "--force has no effect without --destroy.\n"),
            await CommandLine.RunAsync(_home, "down", "--dir", shop.Folder, "--force"));
        var refused = await CommandLine.RunAsync(_home, "down", "--name", "trial", "--dir", shop.Folder, "--destroy");
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("is shop, not trial", refused.Error, StringComparison.Ordinal);
        Assert.Equal("shop is deleted.\n", await OutputAsync("down", "--name", "shop", "--destroy"));
    }

    [Theory]
    [InlineData("snapshot delete first")]
    [InlineData("drill wipe storage-0")]
    [InlineData("promote")]
    public async Task A_step_that_cannot_be_taken_back_refuses_two_names(string command)
    {
        var refused = await CommandLine.RunAsync(_home, [.. command.Split(' '), "--name", "trial", "--dir", Make("shop").Folder]);
        Assert.Contains("is shop, not trial; correct", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Neither_advice_nor_a_name_after_a_flag_leads_to_the_default_cluster()
    {
        var demo = Make("demo");
        await File.WriteAllTextAsync(Make("true").Spec, "[");
        Assert.Matches("--destroy --force --dir '.*/true'", (await CommandLine.RunAsync(_home, "status", "true")).Error);
        Assert.Equal(2, (await CommandLine.RunAsync(_home, "down", "--destroy", "true")).ExitCode);
        Assert.True(File.Exists(demo.Spec));
        await File.WriteAllTextAsync(demo.Spec, "[");
        var refused = await CommandLine.RunAsync(_home, "down", "--destroy", "--force", "--name", "trial", "--dir", demo.Folder);
        Assert.Contains("may not be trial", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logs_of_all_processes_come_in_order_of_time()
    {
        var paths = Make("demo");
        await File.WriteAllTextAsync(paths.LogOf("compute") + ".1", "2026-03-01T12:00:01.000Z one\n  detail\n");
        await File.WriteAllTextAsync(paths.LogOf("compute"), "2026-03-01 12:00:03.000 three");
        await File.WriteAllTextAsync(paths.LogOf("storage-0"), "2026-03-01 12:00:02.000 two\n");
        Assert.Matches(
            @"^compute   \| .* one\ncompute   \|   detail\nstorage-0 \| .* two\ncompute   \| .* three\n\z", await OutputAsync("logs"));
        Assert.Equal("2026-03-01 12:00:03.000 three\n", await OutputAsync("logs", "compute", "-n", "1"));
        var unknown = await CommandLine.RunAsync(_home, "logs", "../cluster");
        Assert.Equal(new ToolResult(2, "", "There is no log of '../cluster'; name one of compute, storage-0.\n"), unknown);
    }

    [Fact]
    public void A_followed_log_loses_and_repeats_no_line_when_it_is_rotated()
    {
        string log = Make("demo").LogOf("compute");
        using var reader = new Local.Children.LogReader(log);
        Assert.Empty(reader.Read(final: false));
        File.WriteAllText(log, "one\ntw");
        Assert.Equal(["one"], reader.Read(final: false).Select(line => line.Text));
        File.AppendAllText(log, "o\nth");
        File.Move(log, log + ".1");
        File.WriteAllText(log, "ree\nand a line that makes the new file the longer one\n");
        Assert.Equal(["two", "thr", "and"], reader.Read(final: false).Select(line => line.Text[..3]));
        Assert.Empty(reader.Read(final: false));
    }

    [Fact]
    public async Task Bash_completes_commands_options_and_clusters_without_running_the_program()
    {
        string script = await OutputAsync("completion", "bash");
        Make("shop");
        Make("$(exit)");
        foreach (var (typed, offered) in new[]
        {
            ("sn", "snapshot"), ("snapshot re", "restore"), ("snapshot restore up --as-", "--as-dir"), ("down --name ''", "shop"),
            ("status -o j", "json"), ("completion z", "zsh"), ("sup", ""), ("up --port ''", ""),
        })
        {
            string complete = $"COMP_WORDS=(/nowhere/redoubt {typed}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _redoubt";
            var run = await Tool.RunAsync("bash", ["-c", $"unset REDOUBT_HOME\n{script}{complete}; echo -n ${{COMPREPLY[*]}}"]);
            Assert.Equal(new ToolResult(0, offered, ""), run);
        }
    }

    [Theory]
    [InlineData("my backups#1", "my backups#1")]
    [InlineData("my%20backups%231", "my backups#1")]
    [InlineData(@"a\b 100% ", @"a\b 100% ")]
    public async Task A_file_URL_means_the_folder_that_it_names(string written, string folder)
    {
        using var store = ObjectStores.Open($"file://{_home}/{written}");
        await new VolumeArchive(store, new ObjectSeal(), Guid.NewGuid().ToString("D")).BeginAsync(default);
        Assert.Equal([Path.Combine(_home, folder)], Directory.GetFileSystemEntries(_home));
    }

    [Fact]
    public void A_name_with_a_line_break_behind_it_is_no_name() => Assert.Throws<CliException>(() => ClusterPaths.Of("shop\n", null));

    private ClusterPaths Make(string name)
    {
        var paths = new ClusterPaths(Path.Combine(_home, name));
        Directory.CreateDirectory(paths.Logs);
        new ClusterSpec { Name = name, Volume = Guid.NewGuid(), Port = 6543 }.Save(paths.Spec);
        return paths;
    }

    private async Task<string> OutputAsync(params string[] arguments)
    {
        var run = await CommandLine.RunAsync(_home, arguments);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        return run.Output;
    }
}
