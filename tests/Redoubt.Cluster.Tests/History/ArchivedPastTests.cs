using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.History;

/// <summary>The history commands and branches where only the archive has the WAL and the pages (docs/decisions/0274, 0275).</summary>
[Full]
public sealed class ArchivedPastTests : IAsyncDisposable
{
    private const string Name = "source", Sum = "SELECT md5(string_agg(t::text, '' ORDER BY id)) FROM ";

    private readonly CommandClusters _clusters = new();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Theory]
    [InlineData("--copies 1 --groups 2")]
    [InlineData("--copies 6 --page-copies 3 --page-shards 2")]
    public async Task Every_command_reaches_the_archive_without_a_window(string shape)
    {
        await UpAsync(shape);
        await SqlAsync("CREATE TABLE lost AS TABLE orders");
        var (sum, time) = (await SqlAsync(Sum + "orders t"), $"{DateTime.UtcNow:O}");
        string mistake = await CommitAsync(
            "UPDATE orders SET v = '' WHERE id <= 100; SELECT pg_switch_wal(); DELETE FROM orders WHERE id > 900");
        string drop = await CommitAsync("DROP TABLE lost");
        await SqlAsync("ALTER TABLE orders RENAME TO sales");
        await ForgetAsync();
        await Wait.ForAsync("archived summaries", () => Task.FromResult(Objects("summary")), found => found.Length > 0);

        var listed = await Wait.ForAsync(
            "the other summaries", () => RunAsync("history", "--table", "sales", "--dir", _clusters.Dir(Name)),
            run => !run.Error.Contains("still being summarized", StringComparison.Ordinal));
        Assert.True(listed is { ExitCode: 0, Output.Length: > 0 }, listed.Error);
        Assert.Matches($"{mistake} .*public.orders", listed.Output);
        Assert.Matches($"{drop} .*public.lost", await OnAsync("history"));
        Assert.Contains("100 deleted", await OnAsync("diff", "--from", time, "--table", "sales"), StringComparison.Ordinal);
        await OnAsync("recover", "table", "lost", "--before", drop);
        await OnAsync("undo", mistake, "--apply");
        Assert.Equal((sum, sum), (await SqlAsync(Sum + "sales t"), await SqlAsync(Sum + "lost t")));

        string then = await BranchAsync("create", "then", "--at", time, "--backup");
        Assert.Equal(sum, await BranchCluster.SqlAsync(then, Sum + "orders t"));
        await BranchCluster.SqlAsync(then, "DELETE FROM orders WHERE id <= 7");
        Assert.Contains("7 deleted", await OnAsync("diff", "--branch", "then"), StringComparison.Ordinal);
        string child = await BranchAsync("create", "child", "--from", "then");
        Assert.Equal("993", await BranchCluster.SqlAsync(child, "SELECT count(*) FROM orders"));
        await Wait.ForAsync(
            "the branch's base backup", () => Task.FromResult(Objects("base")),
            found => found.Any(path => path.Contains("/branches/", StringComparison.Ordinal)));
        await OnAsync("verify", "cluster");
    }

    [Fact]
    public async Task An_undo_knows_all_that_happened_since_or_is_refused()
    {
        await UpAsync("--copies 1");
        string mistake = await CommitAsync("DELETE FROM orders WHERE id > 900");
        string other = await CommitAsync("DELETE FROM orders WHERE id = 1");
        string lsn = (await SqlAsync("SELECT pg_current_wal_flush_lsn()::text"))!;
        await ForgetAsync();
        string[] earlier = Objects("log");
        await OnAsync("undo", mistake, "--apply");
        await _clusters.ArchivedAsync();
        string[] ofUndo = [.. Objects("log").Except(earlier)];
        await ForgetAsync();
        await RefusedAsync("already undone", "undo", mistake, "--apply");

        // As an archive of release 0.3.0 has none, and then with corrupt ones.
        await RestartAsync(() => Array.ForEach(Objects("summary"), File.Delete));
        await RefusedAsync("already undone", "undo", mistake, "--apply");
        await RestartAsync(() => Array.ForEach(Objects("summary"), path => File.WriteAllText(path, "torn")));
        await RefusedAsync("already undone", "undo", mistake, "--apply");

        await RestartAsync(() => Array.ForEach([.. Objects("summary"), .. ofUndo], File.Delete));
        await RefusedAsync("lacks the WAL", "undo", other, "--apply");
        await OnAsync("recover", "table", "orders", "--at", lsn, "--as", "old");
        Assert.Equal("999 899", await SqlAsync("SELECT concat(count(*), ' ', (SELECT count(*) FROM old)) FROM orders"));
    }

    [Fact]
    public async Task A_search_that_finds_nothing_fails_while_the_archive_is_away()
    {
        await UpAsync("--copies 1");
        await ForgetAsync();
        string folder = new Uri(_clusters.Archive).LocalPath.TrimEnd('/');
        await RestartAsync(() =>
        {
            Directory.Delete(folder, recursive: true);
            File.WriteAllText(folder, "no folder");
        });
        await RefusedAsync("the archive was not searched", "history", "--table", "orders");
    }

    private async Task UpAsync(string shape)
    {
        string manifest = _clusters.Dir("source.yaml");
        await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: source}, "
            + "spec: {settings: {REDOUBT_LOG_FILE_MB: 1, REDOUBT_LOG_RETENTION_MB: 6, REDOUBT_HORIZON_AGE_MS: 1000, "
            + "REDOUBT_ARCHIVE_BASE_MB: 32}}}");
        string[] past = ["--history", "off", "--archive", _clusters.Archive];
        await OnAsync(["up", "-f", manifest, .. shape.Split(' '), .. past, "--port", FreePort(), "--detach"]);
        await _clusters.ArchivedAsync();
        await SqlAsync("CREATE TABLE orders (id int PRIMARY KEY, v text)");
        await SqlAsync("INSERT INTO orders SELECT i, repeat(md5(i::text), 50) FROM generate_series(1, 1000) i");
    }

    /// <summary>Writes until a later base backup exists, and the copies have removed all log files that they have now.</summary>
    private async Task ForgetAsync()
    {
        string[] logs = [.. Directory.GetDirectories(_clusters.Dir(Name), "group-0", SearchOption.AllDirectories)
            .Where(folder => !folder.Contains("/volumes/", StringComparison.Ordinal))
            .SelectMany(folder => Directory.GetFiles(Path.Combine(folder, "log"), "*.log"))];
        int bases = Objects("base").Length;
        Assert.NotEmpty(logs);
        await Wait.ForAsync(
            "the WAL to be removed",
            async () =>
            {
                // WAL beyond the small retention is removed even if it is not archived, which would leave a gap.
                await _clusters.ArchivedAsync();
                return await SqlAsync("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 2000000))::text, pg_switch_wal()");
            },
            _ => !logs.Any(File.Exists) && Objects("base").Length > bases);
        await _clusters.ArchivedAsync();
    }

    private string[] Objects(string folder) =>
    [
        .. Directory.GetFiles(new Uri(_clusters.Archive).LocalPath, "*", SearchOption.AllDirectories)
            .Where(path => path.Contains($"/{folder}/", StringComparison.Ordinal)),
    ];

    private async Task RestartAsync(Action meanwhile)
    {
        await OnAsync("down");
        meanwhile();
        await OnAsync("up", "--detach");
    }

    private async Task RefusedAsync(string words, params string[] arguments)
    {
        var run = await RunAsync([.. arguments, "--dir", _clusters.Dir(Name)]);
        Assert.True(run.ExitCode == 1 && run.Error.Contains(words, StringComparison.Ordinal), run.Error);
    }

    private async Task<string> BranchAsync(params string[] arguments)
    {
        using var branch = JsonDocument.Parse(await OnAsync(["branch", .. arguments, "-o", "json"]));
        return branch.RootElement.GetProperty("uri").GetString()!;
    }

    private Task<string> OnAsync(params string[] arguments) => _clusters.OnAsync(Name, arguments);

    private Task<string?> SqlAsync(string sql) => _clusters.SqlAsync(Name, sql, "app");

    private async Task<string> CommitAsync(string sql) => (await SqlAsync($"SELECT txid_current()::text; {sql}"))!;
}
