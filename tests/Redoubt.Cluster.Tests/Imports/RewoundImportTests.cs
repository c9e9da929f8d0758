using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The cluster's data, and the record in it, go back in time under an order that stays.</summary>
public sealed class RewoundImportTests
{
    private const string Comment = "SELECT quote_literal(description) FROM pg_shdescription WHERE description ~ 'stage'";

    [Fact]
    public async Task An_export_that_an_earlier_release_has_finished_does_not_run_again_after_a_rollback()
    {
        await using var other = await SourceServer.StartAsync(18);
        await using var clusters = new CommandClusters();
        await clusters.PlaceAsync("shop", postgres: 17);
        await clusters.OnAsync("shop", "up", "--port", FreePort(), "--detach");
        await clusters.SqlAsync("shop", "CREATE DATABASE shop");
        await clusters.SqlAsync("shop", "CREATE TABLE t (id int PRIMARY KEY)", "shop");
        await clusters.OnAsync("shop", "upgrade", "--postgres", "18");
        await clusters.OnAsync("shop", "export", "--to", other.Uri("postgres"), "--database", "shop");
        await clusters.OnAsync("shop", "import", "cutover");
        await other.ExecuteAsync("DROP DATABASE shop WITH (FORCE)");
        await StopAsync(clusters.Dir("shop"));
        var folder = new ImportFolder(new ClusterPaths(clusters.Dir("shop")));
        Assert.Equal(ImportMilestone.Complete, folder.Order!.Reached);
        folder.Save(folder.Order with { Reached = null }, folder.Uri, folder.Status! with { Reached = null });

        await clusters.OnAsync("shop", "upgrade", "--rollback", "--force");
        var status = await Wait.ForAsync(
            "the agent's answer", async () => (await clusters.StatusAsync("shop")).Import!,
            s => s.Phase != ImportPhases.Complete || s.WarningLines().Any(w => w.Contains("does not run again", StringComparison.Ordinal)));
        Assert.Equal(ImportPhases.Complete, status.Phase);
        await clusters.SqlAsync("shop", "INSERT INTO t VALUES (1)", "shop");
        await clusters.OnAsync("shop", "import", "cancel");
        Assert.Equal((null, null), (folder.Order, folder.Status!.Warnings));
        Assert.Equal(0, await other.QueryAsync<long>("SELECT count(*) FROM pg_database WHERE datname = 'shop'"));
    }

    [Theory]
    [InlineData(ImportDirection.Export, ImportPhases.Complete, ImportPhases.Complete, ImportPhases.Complete)]
    [InlineData(ImportDirection.Import, ImportPhases.Reversing, ImportPhases.Failed, ImportPhases.Cancelled)]
    public async Task A_record_from_before_the_cutover_repeats_nothing_and_its_cancel_drops_no_database(
        ImportDirection direction, string reached, string rewound, string cancelled)
    {
        await using var import = await StockImport.StartAsync(17);
        var (source, target) = direction == ImportDirection.Export ? (import.Cluster, import.Other) : (import.Other, import.Cluster);
        await source.ExecuteAsync("CREATE TABLE t (id int PRIMARY KEY)");
        import.Change(order => order with { Id = "moved", Direction = direction, Reverse = reached == ImportPhases.Reversing });
        await import.FollowAsync();
        string following = await import.Cluster.QueryAsync<string>(Comment, "template1");
        var status = ImportStatus.Of(import.Order).With(await import.ReachAsync(ImportGoal.Cutover, reached));
        await target.ExecuteAsync("INSERT INTO t VALUES (1)");

        await RewindAsync(import, following, import.Order with { Reached = status.Milestone });
        Assert.Equal(rewound, (await import.UntilAsync("the answer", _ => true)).Phase);

        await import.ReachAsync(ImportGoal.Cancel, cancelled);
        Assert.Equal(1, await target.QueryAsync<int>("SELECT id FROM t"));
        await StockImport.AssertCleanAsync(source);
        await StockImport.AssertCleanAsync(target);
    }

    [Fact]
    public async Task An_order_that_goes_back_with_the_data_drops_no_database_that_was_opened()
    {
        await using var export = await StockImport.StartAsync(17);
        await export.Cluster.ExecuteAsync("CREATE TABLE t (id int PRIMARY KEY)");
        export.Change(order => order with { Id = "moved", Direction = ImportDirection.Export });
        await export.FollowAsync();
        var (record, order) = (await export.Cluster.QueryAsync<string>(Comment, "template1"), export.Order);
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await export.Other.ExecuteAsync("INSERT INTO t VALUES (1)");

        await RewindAsync(export, record, order with { Goal = ImportGoal.Cancel });
        var status = ImportStatus.Of(order).With(await export.ReachAsync(ImportGoal.Cancel, ImportPhases.Cancelled));
        Assert.Equal(1, await export.Other.QueryAsync<int>("SELECT id FROM t"));
        Assert.Contains(status.WarningLines(), line => line.Contains("takes writes", StringComparison.Ordinal));
    }

    /// <summary>Under another order the runner forgets this one, as in a restart.</summary>
    private static async Task RewindAsync(StockImport import, string record, ImportOrder order)
    {
        import.Change(_ => new ImportOrder { Id = "idle", Goal = ImportGoal.Cancel });
        await import.UntilAsync("the other order", _ => true);
        await import.Cluster.ExecuteAsync($"BEGIN READ WRITE; COMMENT ON TABLESPACE pg_global IS {record}; COMMIT");
        import.Change(_ => order);
    }
}
