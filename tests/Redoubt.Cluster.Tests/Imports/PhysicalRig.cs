using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A stock server, and the cluster that the commands import it into with <c>--physical</c>.</summary>
internal sealed class PhysicalRig(SourceServer source) : IAsyncDisposable
{
    private const string Name = "target";
    private readonly CommandClusters _clusters = new();

    public SourceServer Source => source;

    public ClusterPaths Paths => new(_clusters.Dir(Name));

    public string Logs => _clusters.Logs(Name);

    public static async Task<PhysicalRig> StartAsync(int major = 17, params string[] settings) =>
        new(await SourceServer.StartAsync(major, ["wal_level=replica", .. settings]));

    public Task<ToolResult> RunAsync(params string[] arguments) => Commands.RunAsync([.. arguments, "--name", Name, "--dir", Paths.Folder]);

    public Task<string> SucceedAsync(params string[] arguments) => _clusters.OnAsync(Name, arguments);

    /// <summary>Runs a command that must fail; the result is all that it says.</summary>
    public async Task<string> FailAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 1, run.Output + run.Error);
        return run.Output + run.Error;
    }

    /// <summary>Starts an empty cluster with one copy.</summary>
    public async Task UpAsync()
    {
        await _clusters.PlaceAsync(Name, postgres: (int)source.Postgres.Version);
        await SucceedAsync("up", "--port", Commands.FreePort(), "--detach");
    }

    /// <summary>Starts the import, and a cluster with one copy if there is none.</summary>
    public Task<string> ImportAsync() => SucceedAsync([
        "import", "start", "--physical", "--from", source.Uri(),
        .. File.Exists(Paths.Spec) ? [] : new[] { "--copies", "1", "--port", Commands.FreePort() }]);

    public async Task<ImportStatus> UntilAsync(string what, Func<ImportStatus, bool> condition) => (await Wait.ForAsync(
        what, () => ImportClient.ReadAsync(Paths, default), status => status is not null && condition(status),
        status => (status?.Phase, status?.BytesCopied), describe: () => Task.FromResult(Logs)))!;

    /// <summary>Waits until the cluster has all that the source has flushed by now.</summary>
    public async Task CaughtUpAsync()
    {
        var flushed = Wal.Lsn.Parse(await source.QueryAsync<string>("SELECT pg_logical_emit_message(false, 'test', '', true)::text"));
        await Wait.ForAsync(
            $"the WAL up to {flushed}", () => _clusters.StatusAsync(Name),
            status => status.Import?.Phase == ImportPhases.Following && Wal.Lsn.TryParse(status.Vdl, out var vdl) && vdl >= flushed,
            status => status.Vdl, describe: () => Task.FromResult(Logs));
    }

    public Task DrillAsync(string kind, string target) => Commands.DrillAsync(Paths.Folder, kind, target);

    public Task<string?> SqlAsync(string sql, string database = "postgres") => _clusters.SqlAsync(Name, sql, database);

    public Task<long> SlotsAsync() => source.QueryAsync<long>("SELECT count(*) FROM pg_replication_slots", "template1");

    public Task<ToolResult> ProgramAsync(string program, params string[] arguments) =>
        Tool.RunAsync(Path.Combine(source.Postgres.BinFolder, program), arguments);

    /// <summary>Reopens the source as the cutover has said, compares the dumps of a database, and checks the cluster's.</summary>
    public async Task AssertSameAsync(params string[] databases)
    {
        string notice = Assert.Single((await UntilAsync("the cutover", status => status.IsCutOver)).Warnings!);
        await source.ExecuteAsync(notice[notice.IndexOf("ALTER", StringComparison.Ordinal)..], notice.Split('"')[1]);
        Assert.Equal(0, await SlotsAsync());
        foreach (string database in databases)
        {
            string uri = new UriBuilder(await Commands.UriAsync(Paths.Folder)) { Path = database }.ToString();
            string bin = source.Postgres.BinFolder;
            Assert.Equal(await Everything.DumpAsync(bin, source.Uri(database: database)), await Everything.DumpAsync(bin, uri));
            var check = await ProgramAsync("pg_amcheck", "--install-missing", "--heapallindexed", uri);
            Assert.True(check is { ExitCode: 0, Output: "" }, check.Output + check.Error);
        }

        Assert.DoesNotContain("s3cret", Logs);
    }

    public async ValueTask DisposeAsync()
    {
        await _clusters.DisposeAsync();
        await source.DisposeAsync();
    }
}
