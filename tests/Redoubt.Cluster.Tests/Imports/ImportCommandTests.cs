using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The commands of an import as a person runs them, and the cluster's other features beside an import.</summary>
[Full]
public sealed class ImportCommandTests
{
    private const string Name = "shop", Count = "SELECT count(*) FROM orders";
    private const string Traces = "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)";

    [Fact]
    public async Task A_server_is_checked_imported_into_a_new_cluster_verified_and_cut_over_and_back()
    {
        await using var source = await SourceAsync();
        await using var clusters = new CommandClusters();
        string[] start = ["import", "start", "--copies", "1", "--port", FreePort(), "--from"];
        Assert.Contains("password", await ErrorAsync(clusters, [.. start, source.Uri(password: "wrong")]));
        Assert.Contains("127.0.0.1", await ErrorAsync(clusters, [.. start, $"postgresql://u:s3cret@127.0.0.1:{FreePort()}/postgres"]));
        var check = await JsonAsync("import", "check", "--from", source.Uri(), "--dir", clusters.Dir(Name), "-o", "json");
        Assert.Equal(ImportPhases.Checked, check.GetProperty("phase").GetString());
        Assert.False(Directory.Exists(clusters.Dir(Name)));

        Assert.Contains("is under way", await clusters.OnAsync(Name, [.. start, source.Uri()]));
        Assert.Contains("No difference in 100 rows", await clusters.OnAsync(Name, "import", "verify"));
        Assert.Contains("needs a cutover", await ErrorAsync(clusters, "import", "rollback"));
        await AddOrderAsync(source);
        Assert.Contains("follows it", await clusters.OnAsync(Name, "import", "cutover", "--reverse"));
        Assert.Equal("102", await clusters.SqlAsync(Name, "INSERT INTO orders DEFAULT VALUES RETURNING 102", Name));
        Assert.Contains("takes writes again", await clusters.OnAsync(Name, "import", "rollback"));
        Assert.Equal(102, await source.QueryAsync<long>(Count, Name));

        string shown = await clusters.OnAsync(Name, "import", "status") + await clusters.OnAsync(Name, "status", "-o", "json");
        Assert.Contains(ImportPhases.RolledBack, shown);
        Assert.DoesNotContain("s3cret", shown + clusters.Logs(Name));
    }

    [Fact]
    public async Task A_cluster_that_is_not_empty_is_refused_and_can_be_exported()
    {
        await using var target = await SourceServer.StartAsync();
        await using var clusters = await UpAsync();
        await clusters.SqlAsync(Name, "CREATE DATABASE shop");
        await clusters.SqlAsync(Name, "CREATE TABLE orders (id serial PRIMARY KEY); INSERT INTO orders DEFAULT VALUES", Name);
        const string Started = "SELECT pg_postmaster_start_time()";
        string? started = await clusters.SqlAsync(Name, Started);
        Assert.Contains("empty", await ErrorAsync(clusters, "import", "start", "--from", target.Uri()));
        Assert.Equal(started, await clusters.SqlAsync(Name, Started));
        Assert.Null(new ImportFolder(new ClusterPaths(clusters.Dir(Name))).Uri);

        await clusters.OnAsync(Name, "export", "--to", target.Uri(), "--database", Name);
        Assert.Contains("unfinished export", await ErrorAsync(clusters, "import", "check", "--from", target.Uri()));
        await clusters.OnAsync(Name, "import", "cutover", "--reverse");
        await AddOrderAsync(target);
        Assert.Equal(2, await target.QueryAsync<long>(Count, Name));
        Assert.Contains("fills its disk", (await RunAsync("down", "--dir", clusters.Dir(Name))).Error);
    }

    [Fact]
    public async Task Sleep_branches_restores_and_upgrades_neither_stop_an_import_nor_touch_its_source()
    {
        await using var source = await SourceAsync();
        await using var clusters = await UpAsync("--gateway");
        await clusters.OnAsync(Name, "sleep");
        var client = await FollowingAsync(clusters, source);
        Assert.NotEqual(0, (await RunAsync("sleep", "--dir", clusters.Dir(Name))).ExitCode);
        await clusters.OnAsync(Name, "snapshot", "create", "during");
        Assert.Contains("unfinished import", await ErrorAsync(clusters, "restore", "--in-place", "--from", clusters.Archive));
        Assert.Contains("unfinished import", await ErrorAsync(clusters, "upgrade", "--postgres", "18", "--force"));

        // Both begin with the import's subscription and its record.
        await clusters.OnAsync(Name, ["snapshot", "restore", "during", .. clusters.As("clone")]);
        await clusters.OnAsync(Name, "branch", "create", "dev");
        await AddOrderAsync(source);
        string[] inBranch = ["psql", "--branch", "dev", "--dir", clusters.Dir(Name), "--", "-d", Name, "-Atc", Count];
        Assert.Equal("100", (await SucceedAsync(inBranch)).Trim());
        Assert.Equal("100", await clusters.SqlAsync("clone", Count, Name));
        Assert.Null((await clusters.StatusAsync("clone")).Import);
        await clusters.OnAsync("clone", "down", "--destroy");

        await client.CutOverAsync(ImportClient.NewOrder(ImportGoal.Cutover), default);
        Assert.Equal("101", await clusters.SqlAsync(Name, Count, Name));
        Assert.Equal(0, await source.QueryAsync<long>(Traces, Name));

        // Without its record, the new version's agent would take the order for a new import.
        const string Record = "SELECT shobj_description(1664, 'pg_tablespace')";
        string? record = await clusters.SqlAsync(Name, Record);
        await clusters.OnAsync(Name, "upgrade", "--postgres", "18", "--force");
        Assert.Equal((record, "101"), (await clusters.SqlAsync(Name, Record), await clusters.SqlAsync(Name, Count, Name)));
        Assert.Equal(ImportPhases.Complete, (await clusters.StatusAsync(Name)).Import!.Phase);
    }

    [Theory]
    [InlineData("cancel")]
    [InlineData("running")]
    [InlineData("stopped")]
    public async Task A_cancel_and_a_destroy_leave_nothing_on_the_source(string how)
    {
        await using var source = await SourceAsync();
        await using var clusters = await UpAsync();
        await FollowingAsync(clusters, source);
        Assert.True(await source.QueryAsync<long>(Traces, Name) >= 2);
        if (how == "stopped")
        {
            Assert.Contains("fills its disk", (await RunAsync("down", "--dir", clusters.Dir(Name))).Error);
            Assert.Contains("is stopped", await clusters.OnAsync(Name, "import", "status"));
        }

        await clusters.OnAsync(Name, how == "cancel" ? ["import", "cancel"] : ["down", "--destroy"]);

        Assert.Equal(0, await source.QueryAsync<long>(Traces, Name));
        Assert.Null(new ImportFolder(new ClusterPaths(clusters.Dir(Name))).Uri);
    }

    [Fact]
    public async Task A_destroy_that_cannot_reach_the_source_prints_what_removes_the_slot()
    {
        await using var source = await SourceAsync();
        await using var clusters = await UpAsync();
        await FollowingAsync(clusters, source);
        string slot = await source.QueryAsync<string>("SELECT slot_name::text FROM pg_replication_slots");
        await source.Postgres.StopAsync(fast: true, default);

        var destroy = await RunAsync("down", "--destroy", "--dir", clusters.Dir(Name));

        Assert.Equal(1, destroy.ExitCode);
        Assert.Contains(slot, destroy.Error);
        Assert.False(Directory.Exists(clusters.Dir(Name)));
    }

    private static async Task<SourceServer> SourceAsync()
    {
        var source = await SourceServer.StartAsync();
        await source.ExecuteAsync("CREATE DATABASE shop");
        await source.ExecuteAsync(
            "CREATE TABLE orders (id serial PRIMARY KEY); INSERT INTO orders SELECT FROM generate_series(1, 100)", Name);
        return source;
    }

    private static Task AddOrderAsync(SourceServer server) => server.ExecuteAsync("INSERT INTO orders DEFAULT VALUES", Name);

    private static async Task<CommandClusters> UpAsync(params string[] options)
    {
        var clusters = new CommandClusters();
        await clusters.PlaceAsync(Name);
        await clusters.OnAsync(Name, ["up", "--copies", "1", "--port", FreePort(), "--detach", .. options]);
        return clusters;
    }

    private static async Task<ImportClient> FollowingAsync(CommandClusters clusters, SourceServer source)
    {
        var client = new ImportClient(new ClusterPaths(clusters.Dir(Name)), _ => { });
        var started = await client.StartAsync(ImportClient.NewOrder(ImportGoal.Follow) with { Databases = [Name] }, source.Uri(), default);
        Assert.True(started.HasReached(ImportGoal.Follow), started.Failure());
        Assert.Equal(ImportPhases.Following, (await client.CopiedAsync(default)).Phase);
        return client;
    }

    /// <summary>The one line of a command that fails.</summary>
    private static async Task<string> ErrorAsync(CommandClusters clusters, params string[] arguments)
    {
        var run = await RunAsync([.. arguments, "--name", Name, "--dir", clusters.Dir(Name)]);
        Assert.Equal(1, run.ExitCode);
        Assert.DoesNotContain("s3cret", run.Output + run.Error);
        return Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
