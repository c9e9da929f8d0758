using Npgsql;
using Redoubt.Control.Load;
using Redoubt.Local.Clusters;
using Redoubt.Local.Load;

namespace Redoubt.Cluster.Tests.WebConsole;

/// <summary>A cluster that has something on every page, with its console and a browser. The first test that asks starts it.</summary>
public sealed class ShownCluster : IAsyncDisposable
{
    /// <summary>The name of a table, a column, a role and an application, and a value.</summary>
    internal const string Markup = "<script>alert('x')</script>";

    private const string Quoted = $"\"{Markup}\"";

    private readonly CommandClusters _clusters = new();
    private Task<ConsoleBrowser>? _started;
    private ConsoleProcess? _console;
    private ConsoleBrowser? _browser;

    internal string Dir => _clusters.Dir("shop");

    /// <summary>The transaction that has deleted the row with <see cref="Markup"/>, and updated another.</summary>
    internal string Xid { get; private set; } = "";

    /// <summary>A session waited for a lock from the first time to the second, and another one ran from then to the third.</summary>
    internal (DateTimeOffset Blocked, DateTimeOffset Released, DateTimeOffset End) Times { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_console?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _clusters.DisposeAsync();
    }

    internal Task<ConsoleBrowser> BrowserAsync()
    {
        ConsoleBrowser.SkipWithoutChromium();
        return _started ??= SharedSetup.RunAsync(StartAsync);
    }

    internal Task<string?> SqlAsync(string sql) => _clusters.SqlAsync("shop", sql);

    internal Task<string> RunAsync(params string[] arguments) => _clusters.OnAsync("shop", arguments);

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<ConsoleBrowser> StartAsync()
    {
        await RunAsync(
            "up", "--copies", "3", "--replicas", "1", "--history", "1h", "--archive", _clusters.Archive, "--sleep-after", "1h",
            "--port", Commands.FreePort(), "--detach");
        await SqlAsync($"""
            CREATE ROLE {Quoted} LOGIN SUPERUSER PASSWORD 'secret';
            CREATE TABLE {Quoted} (id int PRIMARY KEY, {Quoted} text);
            INSERT INTO {Quoted} VALUES (1, $${Markup}$$), (2, 'before');
            """);
        await RunAsync("stream", "create", "orders");
        await RunAsync("snapshot", "create", "nightly");
        await RunAsync("branch", "create", "staging");
        await RunAsync("branch", "create", "pr-12", "--from", "staging");
        Xid = (await SqlAsync(
            $"SELECT txid_current(); DELETE FROM {Quoted} WHERE id = 1; UPDATE {Quoted} SET {Quoted} = 'after' WHERE id = 2"))!;
        await PlantLockWaitAsync();
        _console = await ConsoleProcess.StartAsync("--dir", Dir);
        return _browser = await ConsoleBrowser.OpenAsync(_console.Url);
    }

    private async Task PlantLockWaitAsync()
    {
        var paths = new ClusterPaths(Dir);
        string volume = await LocalLoad.VolumeAsync(paths, null, default);
        string session = new NpgsqlConnectionStringBuilder(Commands.ConnectionString(await Commands.UriAsync(Dir)))
        {
            Username = Markup, Password = "secret", ApplicationName = Markup,
        }.ToString();
        await using NpgsqlConnection blocker = new(session), waiter = new(session);
        await Task.WhenAll(blocker.OpenAsync(), waiter.OpenAsync());

        var blocked = DateTimeOffset.UtcNow;
        await ExecuteAsync(blocker, $"BEGIN; LOCK TABLE {Quoted}");
        var waiting = ExecuteAsync(waiter, $"SELECT count(*) FROM {Quoted}");
        await RecordedAsync("the lock wait", report => report.Blockers.Any(found => found.WaitedSeconds >= 4));
        await ExecuteAsync(blocker, "ROLLBACK");
        await waiting;
        var released = DateTimeOffset.UtcNow;
        await ExecuteAsync(waiter, "SELECT pg_sleep(3) AS afterwards");
        await RecordedAsync("the later query", report => report.Queries.Any(q => q.Text.Contains("afterwards", StringComparison.Ordinal)));
        Times = (blocked, released, DateTimeOffset.UtcNow);

        Task RecordedAsync(string what, Func<LoadReport, bool> isThere) => Wait.ForAsync(
            $"{what} to be recorded", () => LocalLoad.ReadAsync(paths, new() { Volume = volume, From = blocked }, default), isThere);
    }
}
