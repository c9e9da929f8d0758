using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Tables whose changes a worker would refuse, or skip without an error.</summary>
public sealed class GuardedTableTests
{
    private const string Database = "shop";

    private const string Schema = """
        CREATE TABLE secrets (id int PRIMARY KEY, body text);
        INSERT INTO secrets VALUES (1, 'old');
        ALTER TABLE secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE TABLE events (n int, what text);
        ALTER TABLE events REPLICA IDENTITY FULL;
        CREATE INDEX ON events (n);
        """;

    [Fact]
    public async Task An_export_waits_for_a_named_transaction_and_carries_forced_policies_and_keyless_rows()
    {
        await using var export = new StockImport(await StartAsync(17, "log_statement=ddl"), await StartAsync(), Admin);
        var (source, target) = (export.Cluster, export.Other);
        await target.ExecuteAsync($"ALTER ROLE {Admin} NOBYPASSRLS");
        await source.ExecuteAsync($"CREATE DATABASE {Database} OWNER {Admin}");
        await source.ExecuteAsync(Schema, Database, Admin);
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export, Databases = [Database] });
        export.Skip($"attribute BYPASSRLS of role {Admin}");
        await using (var open = await source.OpenAsync(Database))
        {
            await open.ExecuteAsync("BEGIN; INSERT INTO events VALUES (1, 'old')", default);
            string cause = $"the transaction of process {open.ProcessID} ";
            export.Ask(ImportGoal.Follow);
            await export.UntilAsync("the cause", r => r.Message?.Contains(cause, StringComparison.Ordinal) == true);
            await open.ExecuteAsync("COMMIT", default);
        }

        await export.FollowAsync();
        await target.ExecuteAsync("BEGIN READ WRITE; DELETE FROM events; COMMIT", Database);
        await source.ExecuteAsync("UPDATE secrets SET body = 'new'; UPDATE events SET what = 'new'", Database);
        Assert.Contains("row (1,new) is missing", await export.RefusalAsync(), StringComparison.Ordinal);
        await target.ExecuteAsync("BEGIN READ WRITE; INSERT INTO events VALUES (1, 'new'); COMMIT", Database);
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        Assert.Equal("new", await target.QueryAsync<string>("SELECT body FROM secrets", Database));
        await using var owner = await target.OpenAsync(Database, Admin);
        Assert.Equal(0, await owner.ScalarAsync<long>("SELECT count(*) FROM secrets", default));

        // The index is built plainly, before any change is applied.
        Assert.Matches("(?s)CREATE INDEX .events_n_idx. .*CREATE SUBSCRIPTION", await File.ReadAllTextAsync(target.Postgres.LogFile));
    }
}
