using Npgsql;
using Redoubt.Local.Clusters;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Named clusters that the commands make in one temporary folder; they are destroyed with it.</summary>
internal sealed class CommandClusters : IAsyncDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-copies-").FullName;

    public CommandClusters() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    /// <summary>Where the cluster <c>source</c> archives.</summary>
    public string Archive => $"file://{_home}/archive";

    public string Dir(string name) => Path.Combine(_home, name);

    /// <summary>Runs a command on a cluster; the result is its output.</summary>
    public Task<string> OnAsync(string name, params string[] arguments) => SucceedAsync([.. arguments, "--name", name, "--dir", Dir(name)]);

    /// <summary>Makes a stopped cluster from a template, for <c>up</c> to start.</summary>
    public Task PlaceAsync(string name, int copies = 1, int? postgres = null) =>
        ClusterTemplate.PlaceAsync(Dir(name), name, copies, postgres: postgres);

    /// <summary>Starts the cluster <c>source</c>, or starts it again, with the parameters of a YAML flow mapping.</summary>
    public async Task UpSourceAsync(string parameters, int? version = null)
    {
        version ??= TestMajor.Default;
        var manifest = Path.Combine(_home, "source.yaml");
        await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: source}, "
            + $"spec: {{postgres: {{version: {version}, parameters: {{{parameters}}}}}}}}}");
        await (Directory.Exists(Dir("source")) ? StopAsync(Dir("source")) : PlaceAsync("source", postgres: version));

        await OnAsync("source", "up", "-f", manifest, "--copies", "1", "--port", FreePort(), "--archive", Archive, "--detach");
    }

    /// <summary>The options that name a new cluster.</summary>
    public string[] As(string name) => ["--as", name, "--as-dir", Dir(name), "--port", FreePort(), "--detach"];

    public Task<ClusterStatus> StatusAsync(string name) => ClusterStatusAsync(Dir(name));

    /// <summary>Runs statements, as soon as the cluster takes connections; the result is the first one's value as text.</summary>
    public async Task<string?> SqlAsync(string name, string sql, string database = "postgres")
    {
        NpgsqlConnection? connection = null;
        await TestCluster.UntilAsync(
            async () =>
            {
                try
                {
                    connection = await OpenAsync((await StatusAsync(name)).Endpoints!.Primary!);
                    return true;
                }
                catch (NpgsqlException)
                {
                    return false;
                }
            },
            $"{name} to take connections");
        await using (connection)
        {
            await using var other = database == "postgres" ? null
                : new NpgsqlConnection(new NpgsqlConnectionStringBuilder(connection!.ConnectionString) { Database = database }.ToString());
            await (other?.OpenAsync() ?? Task.CompletedTask);
            await using var command = new NpgsqlCommand(sql, other ?? connection);
            return (await command.ExecuteScalarAsync())?.ToString();
        }
    }

    /// <summary>Waits until a query gives a value, through restarts of the cluster.</summary>
    public Task UntilAsync(string name, string sql, string expected) => TestCluster.UntilAsync(
        async () =>
        {
            try
            {
                return await SqlAsync(name, sql) == expected;
            }
            catch (NpgsqlException)
            {
                return false;
            }
        },
        $"{sql} to give {expected} in {name}");

    /// <summary>Waits until all that <c>source</c> has written can be restored.</summary>
    public async Task ArchivedAsync() =>
        await Archives.ReachedAsync(Dir("source"), Lsn.Parse((await SqlAsync("source", "SELECT pg_current_wal_flush_lsn()::text"))!));

    /// <summary>All that the processes of a cluster have logged.</summary>
    public string Logs(string name) => string.Concat(Directory.GetFiles(new ClusterPaths(Dir(name)).Logs).Select(file =>
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }));

    public async ValueTask DisposeAsync()
    {
        var clusters = Directory.GetDirectories(_home).Where(folder => File.Exists(new ClusterPaths(folder).Spec)).ToList();
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            clusters.ForEach(folder => TestContext.Current.SendDiagnosticMessage($"== {folder}\n{Logs(Path.GetFileName(folder))}"));
        }

        await StopAsync([.. clusters]);
        Directory.Delete(_home, recursive: true);
    }
}
