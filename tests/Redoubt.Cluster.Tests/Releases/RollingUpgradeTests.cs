using System.Text.Json;
using Grpc.Net.Client;
using Redoubt.Cluster.Tests.Shards;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Releases;

/// <summary>The last release and today's programs in one cluster, replaced in the operator's order.</summary>
public sealed class RollingUpgradeTests : IDisposable
{
    private const string Storage = "Redoubt.Storage";
    private const string Compute = "Redoubt.Compute";

    /// <summary>The release's home. Its services are links, so that its supervisor starts whatever they lead to by then.</summary>
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-rolling-").FullName;

    public RollingUpgradeTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Cluster => Path.Combine(_home, "cluster");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact, Soak]
    public async Task A_rolling_upgrade_under_writes_loses_no_acknowledged_commit()
    {
        await InstallReleaseAsync("33c64ee");
        using var stop = new CancellationTokenSource();
        try
        {
            await ReleaseAsync("up", "--copies", "3", "--groups", "2", "--port", FreePort(), "--detach");
            var bank = new Bank(await UriAsync(Cluster), scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(5) };
            await bank.CreateAsync();
            var clients = bank.RunAsync(4, stop.Token);
            await WorksAsync(bank);

            // With 3 copies, each restart leaves a write quorum only if the other two, old or new, both take the log.
            Link(Storage, TodaysFolder(Storage));
            foreach (string copy in (string[])["storage-0", "storage-1", "storage-2"])
            {
                await ReplaceAsync(copy, Storage, bank);
            }

            await ReplaceDiskAsync(bank);
            await ReplaceComputeAsync(bank);

            await stop.CancelAsync();
            await clients;
            await bank.AssertNothingLostAsync();

            // Today's supervisor, and a compute that has nothing but storage.
            await SucceedAsync("down", "--dir", Cluster);
            Directory.Delete(Path.Combine(Cluster, "compute"), recursive: true);
            await SucceedAsync("up", "--dir", Cluster, "--detach");
            await bank.AssertAsync(await UriAsync(Cluster), DateTime.MaxValue, DateTime.MaxValue);
            await SucceedAsync("verify", "cluster", "--dir", Cluster);
        }
        finally
        {
            await stop.CancelAsync();
            await RunAsync("down", "--dir", Cluster);
        }
    }

    [Fact, Soak]
    public async Task A_cluster_of_de5f6007_is_upgraded_under_writes_and_divided_into_two_shards()
    {
        await InstallReleaseAsync("de5f6007");
        string[] divide = ["up", "--dir", Cluster, "--detach", "--page-copies", "3", "--page-shards", "2"];
        using var stop = new CancellationTokenSource();
        try
        {
            await ReleaseAsync("up", "--port", FreePort(), "--detach");
            string uri = await UriAsync(Cluster);
            var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(10), Accounts = 10_000 };
            await bank.CreateAsync();
            await ExecuteAsync(uri, Layouts.CreateTable);
            var clients = bank.RunAsync(4, stop.Token);
            Link(Storage, TodaysFolder(Storage));
            for (int copy = 0; copy < 6; copy++)
            {
                await ReplaceAsync($"storage-{copy}", Storage, bank);
            }

            await ReplaceComputeAsync(bank);
            Assert.Contains("started by a release without page copies", (await RunAsync(divide)).Error, StringComparison.Ordinal);
            await ReleaseAsync("down");
            await SucceedAsync(divide);
            await Layouts.ReachedAsync(Cluster, 3, 2);
            await WorksAsync(bank);
            await stop.CancelAsync();
            await clients;

            await DrillAsync(Cluster, "wipe", "primary");
            await Layouts.AssertRowsAsync(uri);
            await bank.AssertNothingLostAsync();
            await Layouts.ReachedAsync(Cluster, 3, 2);
            await SucceedAsync("verify", "cluster", "--dir", Cluster);
            await SucceedAsync("down", "--dir", Cluster);
            var refused = await Tool.RunAsync(Path.Combine(_home, "redoubt"), ["up", "--detach", "--dir", Cluster]);
            Assert.Contains("has format 2", refused.Error, StringComparison.Ordinal);
        }
        finally
        {
            await stop.CancelAsync();
            await RunAsync("down", "--dir", Cluster);
        }
    }

    [Fact, Soak]
    public async Task A_cluster_of_the_last_release_is_upgraded_under_commits_and_loads_and_its_archive_restores_them()
    {
        await InstallReleaseAsync("60552251");
        string archive = $"file://{_home}/archive", restored = Path.Combine(_home, "restored");
        using var stop = new CancellationTokenSource();
        try
        {
            await ReleaseAsync(
                "up", "--port", FreePort(), "--page-copies", "3", "--page-shards", "2", "--history", "1h", "--archive", archive,
                "--detach");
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

    /// <summary>Issues as today's operator would, while the release's compute commits. Afterwards commits need the new disk.</summary>
    private async Task ReplaceDiskAsync(Bank bank)
    {
        var paths = new ClusterPaths(Cluster);
        var spec = ClusterSpec.Load(paths.Spec)!;
        using var handler = TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, paths.Identity(spec));
        List<StorageTarget> targets =
        [
            .. (await StatusAsync()).GetProperty("processes").EnumerateArray().Where(p => p.GetProperty("role").GetString() == "storage")
                .Select(p => GrpcChannel.ForAddress(p.GetProperty("endpoint").GetString()!, new() { HttpHandler = handler }))
                .Select((channel, copy) => new StorageTarget(copy, new(channel))),
        ];
        var shape = VolumeShape.ForCopies(spec.Copies, spec.Groups);
        await using var issuer = new TestIssuer($"{spec.Volume}", shape, paths.Membership, () => targets);
        await SettleAsync();
        await ReleaseAsync("drill", "wipe", "storage-1");
        await SettleAsync();
        await ReleaseAsync("drill", "stop", "storage-0");
        await WorksAsync(bank);
        await ReleaseAsync("drill", "start", "storage-0");

        async Task SettleAsync()
        {
            issuer.Wake();
            await Wait.ForAsync("the issuer to settle", issuer.Settled);
            await WorksAsync(bank);
        }
    }

    private Task<JsonElement> StatusAsync() => JsonAsync("status", "--dir", Cluster, "-o", "json");

    private static string? ProgramOf(JsonElement status, string process) => status.GetProperty("processes").EnumerateArray()
        .Single(member => member.GetProperty("name").GetString() == process).TryGetProperty("pid", out var pid)
        ? new FileInfo($"/proc/{pid.GetInt32()}/exe").LinkTarget
        : null;
}
