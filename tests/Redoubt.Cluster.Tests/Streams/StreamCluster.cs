using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A cluster that the commands have started. The fixture has one copy, PostgreSQL 18, and a database for each test.</summary>
public sealed class StreamCluster : IAsyncLifetime
{
    private const string Name = "source";
    private int _port;

    internal CommandClusters Clusters { get; } = new();

    /// <summary>Its number of protection groups.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>Its <c>spec.settings</c>, as the entries of a YAML flow mapping.</summary>
    public string Settings { get; init; } = "";

    public ClusterPaths Paths => new(Clusters.Dir(Name));

    public async ValueTask InitializeAsync() => await UpAsync(TestMajor.Or(18), "wal_level: logical", copies: 1);

    /// <summary>Starts it with the parameters of a YAML flow mapping.</summary>
    public async Task UpAsync(int version, string parameters, int copies, params string[] options)
    {
        await ClusterTemplate.PlaceAsync(Paths.Folder, Name, copies, Groups, version);
        string manifest = Clusters.Dir("source.yaml"), settings = Settings.Length == 0 ? "" : $"settings: {{{Settings}}}, ";
        await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: source}, "
            + $"spec: {{{settings}postgres: {{version: {version}, parameters: {{{parameters}}}}}}}}}");
        await RestartAsync(["up", "-f", manifest, "--port", FreePort(), .. options]);
    }

    /// <summary>Runs a command that starts the cluster.</summary>
    public async Task RestartAsync(params string[] arguments)
    {
        await OnAsync([.. arguments, "--detach"]);
        _port = new Uri((await StatusAsync()).Endpoints!.Primary!).Port;
    }

    /// <summary>Runs a command that must succeed; the result is its output.</summary>
    public Task<string> OnAsync(params string[] arguments) => SucceedAsync([.. arguments, "--dir", Paths.Folder]);

    public Task<ToolResult> TryAsync(params string[] arguments) => RunAsync([.. arguments, "--dir", Paths.Folder]);

    public Task<ClusterStatus> StatusAsync() => Clusters.StatusAsync(Name);

    /// <summary>Asks the supervisor for a drill, a failover or a switchover, without the cost of a command.</summary>
    public Task DrillAsync(string kind, string? target = null) => ControlClient.AskAsync(Paths, Commands.Request(kind, target), default);

    public Task ReadyAsync() => TestCluster.UntilAsync(async () => (await StatusAsync()).Phase == ClusterPhases.Ready, "the phase Ready");

    /// <summary>A session on the primary, as soon as that takes one.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string database)
    {
        var session = new NpgsqlConnection(LocalDatabase.ConnectionString(_port, database));
        await TestCluster.UntilAsync(
            async () =>
            {
                try
                {
                    await session.OpenAsync();
                    return true;
                }
                catch (NpgsqlException e) when (e is not PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName })
                {
                    return false;
                }
            },
            "the primary to take connections");
        return session;
    }

    /// <summary>Runs statements; the result is the first value as text.</summary>
    public async Task<string?> SqlAsync(string database, string sql)
    {
        await using var session = await ConnectAsync(database);
        await using var command = new NpgsqlCommand(sql, session);
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    /// <summary>The ends of all logs, for the message of a failure.</summary>
    public string LogsTail() => string.Join('\n', Directory.GetFiles(Paths.Logs).Order(StringComparer.Ordinal).SelectMany(file =>
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd().Split('\n').TakeLast(30).Prepend($"== {Path.GetFileName(file)}");
    }));

    public ValueTask DisposeAsync() => Clusters.DisposeAsync();

    /// <summary>Creates a database, and names a stream of it that is not created yet.</summary>
    internal async Task<TestStream> PrepareAsync(string name, string? database = null)
    {
        database ??= name;
        await SqlAsync("postgres", $"CREATE DATABASE \"{database.Replace("\"", "\"\"", StringComparison.Ordinal)}\"");
        return new TestStream(this, name, database);
    }
}
