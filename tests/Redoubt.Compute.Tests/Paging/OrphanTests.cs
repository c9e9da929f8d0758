using Npgsql;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>An agent that is killed may have no successor to end what is left of PostgreSQL.</summary>
[Full]
public sealed class OrphanTests
{
    [Fact]
    public async Task A_backend_does_not_wait_for_pages_from_an_agent_that_has_died_with_its_postmaster()
    {
        var cancel = TestContext.Current.CancellationToken;
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var settings = new Dictionary<string, string> { ["REDOUBT_CACHE_WARMING"] = "0", ["REDOUBT_PAGE_TIMEOUT_MS"] = "600000" };
        var agent = await volume.StartAgentAsync("a", settings);
        await agent.ExecuteAsync("CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) AS n");
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("a", settings);

        // A backend that sleeps would notice its postmaster's death by itself.
        string signal = Path.Combine(agent.Folder, "pgdata", "go");
        await using var session = new NpgsqlConnection(agent.ConnectionString);
        await session.OpenAsync(cancel);
        int backend = session.ProcessID;
        const string Read = "DO $$ BEGIN WHILE pg_stat_file('go', true) IS NULL LOOP END LOOP; PERFORM sum(n) FROM t; END $$";
        await using var command = new NpgsqlCommand(Read, session) { CommandTimeout = 0 };
        var reading = command.ExecuteNonQueryAsync(cancel);
        string state = $"SELECT state FROM pg_stat_activity WHERE pid = {backend}";
        await Wait.UntilAsync("the statement's start", async () => await agent.QueryAsync(state) == "active");

        agent.Kill();
        await File.WriteAllTextAsync(signal, "", cancel);
        try
        {
            Wait.Until("the backend's end", () => !ProcessTree.IsAlive(backend));
        }
        finally
        {
            ProcessTree.WaitUntilGone(ProcessTree.BeginKillIn(agent.Folder));
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => reading);
        }
    }
}
