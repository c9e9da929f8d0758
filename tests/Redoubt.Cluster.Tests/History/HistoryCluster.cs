using System.Text.Json;
using Npgsql;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.History;

/// <summary>One cluster of one copy with a history window, for the tests of a collection. Each uses a database of its own.</summary>
public sealed class HistoryCluster : IAsyncLifetime
{
    public const string Name = "past";

    internal CommandClusters Clusters { get; } = new();

    public ClusterPaths Paths => new(Clusters.Dir(Name));

    public async ValueTask InitializeAsync()
    {
        string manifest = Clusters.Dir("past.yaml");
        await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: past}, "
            + "spec: {history: {window: 1h}, postgres: {parameters: {max_prepared_transactions: '10'}}}}");
        await OnAsync("up", "-f", manifest, "--postgres", $"{TestMajor.Default}", "--copies", "1", "--port", FreePort(), "--detach");
    }

    /// <summary>Runs a command that must succeed; the result is its output.</summary>
    public Task<string> OnAsync(params string[] arguments) => Clusters.OnAsync(Name, arguments);

    /// <summary>The same with <c>-o json</c>.</summary>
    public async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse(await OnAsync([.. arguments, "-o", "json"]));

    public Task<ToolResult> TryAsync(params string[] arguments) => RunAsync([.. arguments, "--dir", Paths.Folder]);

    /// <summary>Runs a command that must fail without output; the result is the last line of its errors.</summary>
    public async Task<string> RefusedAsync(int status, params string[] arguments)
    {
        var run = await TryAsync(arguments);
        Assert.True(run.ExitCode == status, $"{string.Join(' ', arguments)}: {run.ExitCode} {run.Error} {run.Output}");
        Assert.Equal("", run.Output);
        return run.Error.TrimEnd().Split('\n')[^1];
    }

    /// <summary>Creates a database and runs a script in it; the result is its name.</summary>
    public async Task<string> CreateDatabaseAsync(string script)
    {
        string database = $"test_{Guid.NewGuid():N}";
        await SqlAsync("postgres", $"CREATE DATABASE {database}");
        await SqlAsync(database, script);
        return database;
    }

    /// <summary>Runs statements; the result is the first value as text.</summary>
    public Task<string?> SqlAsync(string database, string sql) => Clusters.SqlAsync(Name, sql, database);

    /// <summary>Runs statements in one transaction; the result is its XID.</summary>
    public async Task<string> CommitAsync(string database, string sql) =>
        (await SqlAsync(database, $"SELECT txid_current()::text; {sql}"))!;

    /// <summary>A point that has all commits so far.</summary>
    public async Task<string> LsnAsync() => (await SqlAsync("postgres", "SELECT pg_current_wal_flush_lsn()::text"))!;

    /// <summary>A session of the test's own.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string database)
    {
        var session = new NpgsqlConnection(LocalDatabase.ConnectionString(await StatusAsync(), database));
        await session.OpenAsync();
        return session;
    }

    public Task<ClusterStatus> StatusAsync() => Clusters.StatusAsync(Name);

    public ValueTask DisposeAsync() => Clusters.DisposeAsync();
}
