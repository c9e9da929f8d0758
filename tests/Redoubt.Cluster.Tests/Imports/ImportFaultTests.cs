using System.Net.Http.Json;
using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A logical import into a real cluster whose primary dies in each phase.</summary>
public sealed class ImportFaultTests
{
    /// <summary>It stops a copy, an index build or a refresh on the cluster for as long as a role exists there.</summary>
    private const string Schema = $"""
        CREATE FUNCTION gate(role name) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS
          'BEGIN WHILE public.is_shut(role) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN true; END';
        CREATE FUNCTION is_shut(role name) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN role IN (SELECT rolname FROM pg_roles); END';
        CREATE TABLE slow (id int PRIMARY KEY CHECK (gate('copy_gate')));
        CREATE INDEX ON slow (gate('index_gate' || left(id::text, 0)));
        INSERT INTO slow SELECT generate_series(1, 1000);
        CREATE UNLOGGED TABLE last (id int CHECK (gate('pause_gate')));
        INSERT INTO last VALUES (1);
        {MovingWriter.Table}
        """;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_kill_or_a_failover_in_each_phase_loses_no_commit(bool failsOver)
    {
        await using var source = await SourceServer.StartAsync(15);
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, replicas: failsOver ? 1 : 0, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await source.ExecuteAsync(Schema, user: SourceServer.Admin);
        await cluster.ExecuteAsync("CREATE ROLE copy_gate; CREATE ROLE index_gate; CREATE ROLE pause_gate");
        await using var writer = new MovingWriter([() => source.ConnectionString(SourceServer.Admin), () => cluster.ConnectionString()]);
        var import = new ClusterImport(cluster, source.Uri());

        import.Ask(ImportGoal.Follow);
        await BreakAtAsync("copy_gate");
        await BreakAtAsync("index_gate");
        await import.UntilAsync("the copy", report => report.Phase == ImportPhases.Following);
        await BreakAsync();
        import.Change(order => order with { Reverse = true, ClusterAddress = $"127.0.0.1:{cluster.Supervisor.Host.Port}" });
        import.Ask(ImportGoal.Cutover);
        await BreakAtAsync("pause_gate");
        Assert.Null((await import.UntilAsync("the cutover", r => r.Phase == ImportPhases.Reversing || r.Refusal is not null)).Refusal);
        await writer.AdvancesAsync();
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM last"));
        await BreakAsync();
        await writer.AdvancesAsync();

        await writer.AssertAllInAsync(cluster.ConnectionString());
        var verification = await import.VerifyAsync();
        Assert.Equal((null, "", 2), (verification.Problem, string.Concat(verification.Differences), verification.Tables));
        await writer.AssertAllInAsync(source.ConnectionString());
        Assert.All(Directory.GetFiles(cluster.Paths.Logs), log =>
            Assert.DoesNotContain("s3cret", cluster.LogOf(Path.GetFileNameWithoutExtension(log)), StringComparison.Ordinal));

        async Task BreakAtAsync(string gate)
        {
            const string Waits = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')";
            string phase = gate switch
            {
                "copy_gate" => ImportPhases.Copying,
                "index_gate" => ImportPhases.Indexing,
                _ => ImportPhases.CuttingOver,
            };
            await import.UntilAsync(phase, report => report.Phase == phase || report.Refusal is not null);
            await Wait.UntilAsync(
                gate, () => cluster.QueryAsync<bool>(Waits, "template1"), describe: () => Task.FromResult(cluster.LogOf("compute")));
            await BreakAsync();
            await cluster.ExecuteAsync($"DROP ROLE {gate}", "template1");
        }

        async Task BreakAsync()
        {
            await cluster.WaitForAsync("the cluster", status => status.Phase == "Ready");
            await (failsOver ? cluster.Supervisor.Failover.RunAsync(null, isPlanned: false) : cluster.DrillAsync("wipe", "primary"));
        }
    }

    [Fact]
    public async Task The_error_of_a_worker_is_shown_and_the_subscription_holds_no_password()
    {
        await using var source = await SourceServer.StartAsync(15);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await source.ExecuteAsync("CREATE TABLE t (id int PRIMARY KEY)");
        var import = new ClusterImport(cluster, source.Uri());
        await import.FollowAsync();
        Assert.DoesNotContain(
            "s3cret", await cluster.QueryAsync<string>("SELECT subconninfo FROM pg_subscription"), StringComparison.Ordinal);

        await cluster.ExecuteAsync("BEGIN READ WRITE; INSERT INTO t VALUES (1); COMMIT");
        await source.ExecuteAsync("INSERT INTO t VALUES (1)");
        await import.UntilAsync("the error", r => r.Problem?.Contains("duplicate key value", StringComparison.Ordinal) == true);
        await cluster.ExecuteAsync("BEGIN READ WRITE; DELETE FROM t; COMMIT");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal(1, await cluster.QueryAsync<int>("SELECT id FROM t"));
        await StockImport.AssertCleanAsync(source);
    }

    private sealed class ClusterImport(TestCluster cluster, string uri) : OrderedImport
    {
        private static readonly HttpClient Http = new();

        protected override void Give(ImportOrder order) => new ImportFolder(cluster.Paths).Save(order, uri, ImportStatus.Of(order));

        protected override async Task<ImportReport?> ReadAsync()
        {
            try
            {
                string? metrics = (await cluster.StatusAsync()).Processes.FirstOrDefault(p => p.Role == ProcessRoles.Primary)?.Metrics;
                return metrics is null ? null
                    : (await Http.GetFromJsonAsync(new Uri(new Uri(metrics), "/status"), StatusJson.Compute))?.Import;
            }
            catch (HttpRequestException)
            {
                return null;
            }
        }
    }
}
