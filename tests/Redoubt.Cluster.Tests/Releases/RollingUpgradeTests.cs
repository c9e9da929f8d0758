using System.Text.Json;
using Redoubt.Cluster.Tests.Shards;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>The last release and today's programs in one cluster, replaced in the operator's order.</summary>
public sealed class RollingUpgradeTests : IDisposable
{
    private const string Storage = "Redoubt.Storage";
    private const string Compute = "Redoubt.Compute";
    private const string Gateway = "Redoubt.Gateway";

    /// <summary>The release's home. Its services are links, so that its supervisor starts whatever they lead to by then.</summary>
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-rolling-").FullName;

    public RollingUpgradeTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Cluster => Path.Combine(_home, "cluster");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact, Soak]
    public async Task A_cluster_of_the_last_release_is_upgraded_under_commits_and_loads_and_its_archive_restores_them()
    {
        await InstallReleaseAsync("18ab5f0c");
        string archive = $"file://{_home}/archive", restored = Path.Combine(_home, "restored");
        using var stop = new CancellationTokenSource();
        try
        {
            await ReleaseAsync(
                "up", "--port", FreePort(), "--page-copies", "3", "--page-shards", "2", "--history", "1h", "--archive", archive,
                "--gateway", "on", "--detach");
            await Layouts.ReachedAsync(Cluster, 3, 2);
            string uri = await UriAsync(Cluster);
            var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(10), Accounts = 10_000 };
            await bank.CreateAsync();
            await ExecuteAsync(uri, Layouts.CreateTable);
            var clients = bank.RunAsync(4, stop.Token);
            Link(Storage, TodaysFolder(Storage));
            for (int copy = 0; copy < 6; copy++)
            {
                await ReplaceAsync($"storage-{copy}", Storage, bank);

                // The operator replaces the compute last. Here it also meets old and new copies together, as after a lost pod.
                await (copy == 3 ? ReplaceComputeAsync(bank) : Task.CompletedTask);
                await ExecuteAsync(uri, $"CREATE TABLE load_{copy} AS SELECT n, repeat('x', 100) FROM generate_series(1, 30000) n");
            }

            // The release's gateway is still there, and serves today's compute.
            string gateway = (await StatusAsync()).GetProperty("endpoints").GetProperty("gateway").GetString()!;
            await Layouts.AssertRowsAsync(gateway);

            await stop.CancelAsync();
            await clients;
            await ReleaseAsync("down");
            await SucceedAsync("up", "--dir", Cluster, "--detach");
            await DrillAsync(Cluster, "wipe", "primary");
            await Layouts.AssertRowsAsync(uri);
            await bank.AssertNothingLostAsync();
            await SucceedAsync("verify", "cluster", "--dir", Cluster);
            await SucceedAsync("down", "--dir", Cluster);

            await SucceedAsync("restore", "--from", archive, "--as", "restored", "--as-dir", restored, "--port", FreePort(), "--detach");
            await bank.AssertAsync(await UriAsync(restored), DateTime.MaxValue, DateTime.MaxValue);
            await Layouts.AssertRowsAsync(await UriAsync(restored));
        }
        finally
        {
            await stop.CancelAsync();
            await RunAsync("down", "--dir", Cluster);
            await RunAsync("down", "--dir", restored);
        }
    }

    private static string TodaysFolder(string service) => Path.GetDirectoryName(RepositoryLayout.Service(service))!;

    private static async Task<string> RunToolAsync(string program, params string[] arguments)
    {
        var run = await Tool.RunAsync(program, arguments);
        Assert.True(run.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {run.Error} {run.Output}");
        return run.Output.Trim();
    }

    private static Task WorksAsync(Bank bank) => bank.GoOnAsync(300);

    private async Task InstallReleaseAsync(string release)
    {
        string postgres = await PostgresBinaries.EnsureAsync(17, _ => { }, default);
        string built = await RunToolAsync(Path.Combine(ReleaseFixture.Releases, "build.sh"), release);
        string bin = Directory.CreateDirectory(Path.Combine(_home, "bin")).FullName;
        await RunToolAsync("cp", "-r", Path.Combine(built, "bin", "Redoubt.Cli"), bin);
        File.Copy(Path.Combine(built, "redoubt"), Path.Combine(_home, "redoubt"));
        Directory.CreateSymbolicLink(Path.Combine(_home, "source"), Path.Combine(built, "source"));
        Directory.CreateSymbolicLink(Path.Combine(_home, "postgres-17"), Path.GetDirectoryName(postgres)!);
        Link(Storage, Path.Combine(built, "bin", Storage));
        Link(Compute, Path.Combine(built, "bin", Compute));
        Link(Gateway, Path.Combine(built, "bin", Gateway));
    }

    private void Link(string service, string folder)
    {
        string link = Path.Combine(_home, "bin", service);
        File.Delete(link);
        Directory.CreateSymbolicLink(link, folder);
    }

    private Task<string> ReleaseAsync(params string[] command) =>
        RunToolAsync(Path.Combine(_home, "redoubt"), [.. command, "--dir", Cluster]);

    /// <summary>Kills a process of the release, and waits until today's program has taken its place and commits go on.</summary>
    private async Task ReplaceAsync(string process, string service, Bank bank)
    {
        string todays = await RunToolAsync("realpath", RepositoryLayout.Service(service));
        Assert.NotEqual(todays, ProgramOf(await StatusAsync(), process));
        await ReleaseAsync("drill", "kill", process);
        await TestCluster.UntilAsync(
            async () => await StatusAsync() is var status && status.GetProperty("phase").GetString() == "Ready"
                && ProgramOf(status, process) == todays,
            $"{process} to run today's program");
        await WorksAsync(bank);
    }

    private async Task ReplaceComputeAsync(Bank bank)
    {
        Link(Compute, TodaysFolder(Compute));
        string shim = Path.Combine(_home, "lib", "pgshim.so");
        File.Copy(await PgShim.EnsureAsync(default), shim + ".new");
        File.Move(shim + ".new", shim, overwrite: true);
        await ReplaceAsync("compute", Compute, bank);
    }

    private Task<JsonElement> StatusAsync() => JsonAsync("status", "--dir", Cluster, "-o", "json");

    private static string? ProgramOf(JsonElement status, string process) => status.GetProperty("processes").EnumerateArray()
        .Single(member => member.GetProperty("name").GetString() == process).TryGetProperty("pid", out var pid)
        ? new FileInfo($"/proc/{pid.GetInt32()}/exe").LinkTarget
        : null;
}
