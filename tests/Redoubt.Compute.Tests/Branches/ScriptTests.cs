using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Tests.Sleep;
using Redoubt.Control.Branches;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Branches;

/// <summary>A branch's scripts. The agent cannot tell a branch's volume from another, so each new agent here stands for a child.</summary>
[Full]
public sealed class ScriptTests
{
    private const string Runs = "SELECT string_agg(name, ' ' ORDER BY n) FROM runs";

    [Fact]
    public async Task Each_script_commits_once_in_order_behind_closed_doors_despite_crashes_and_errors()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), 18);
        using var gateway = new GatewayPeer(volume);
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "max_prepared_transactions = 2\n"),
        };
        var parent = await volume.StartAgentAsync("parent", settings);
        await parent.ExecuteAsync("CREATE TABLE runs (n serial, name text); CREATE TABLE people AS SELECT 'alice' AS name");
        await parent.ExecuteAsync("BEGIN; INSERT INTO people VALUES ('bob'); PREPARE TRANSACTION 'unmasked'");
        await parent.ExecuteAsync("ALTER ROLE postgres NOLOGIN");
        parent.Kill();

        string gate = Path.Combine(Path.GetDirectoryName(parent.Folder)!, "gate");
        var first = Script(
            "\uFEFFBEGIN;\r\nCOPY runs (name) FROM stdin;\r\nfirst\r\n\\.\r\nSELECT repeat('x', 3000000);\r\n"
            + "INSERT INTO runs (name) SELECT backend_type FROM pg_stat_activity WHERE backend_type LIKE '%launcher';\r\n"
            + "INSERT INTO runs (name) SELECT current_setting('max_worker_processes');\r\nCOMMIT;\r\n");
        var second = Script($"""
            INSERT INTO runs (name) VALUES ('second');
            UPDATE people SET name = 'masked';
            ALTER ROLE postgres PASSWORD 'of the script';
            DO $$ BEGIN
                PERFORM pg_logical_emit_message(false, 'test', '', flush => true);
                RAISE WARNING 'half way';
                WHILE pg_stat_file('{gate}', true) IS NULL LOOP PERFORM pg_sleep(0.02); END LOOP;
            END $$
            """);
        volume.WriteFile("parameters", "synchronous_standby_names = 'of_the_parent'\n");
        settings["REDOUBT_BRANCH"] = "dev";
        settings["REDOUBT_BRANCH_SCRIPTS_FILE"] = Write(first, second);
        settings["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings());
        settings["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("password", "own");
        settings["REDOUBT_HBA_FILE"] = volume.WriteFile("hba", "host all all all scram-sha-256\n");
        var crashing = await volume.StartAgentAsync("crashing", settings, untilReady: false);
        await crashing.WhenLoggedAsync("half way");
        await AssertClosedAsync(crashing);
        await gateway.NextAsync<ComputeState>();
        Assert.Null(await gateway.LoginAsync("postgres"));
        crashing.Kill();

        volume.WriteFile("gate", "");
        var third = Script("INSERT INTO runs (name) VALUES ('third');\nSELECT 1,\n  'secret'::int");
        Write(first, second, third);
        var child = await volume.StartAgentAsync("child", settings, untilReady: false);
        var told = await gateway.StateAsync(ProcessStates.Failed);
        Assert.Equal("dev", told.Route);
        Assert.Equal(("its script has failed, and its status says why", "its status says why"), (told.Refusal, told.Message));
        Assert.EndsWith(
            "at line 3: invalid input syntax for type integer: \"…\" (SQLSTATE 22P02)", (await child.StatusAsync()).Text("scriptError"),
            StringComparison.Ordinal);
        await AssertClosedAsync(child);

        Write(first, second, third with { Database = "missing" });
        await child.WhenAsync("another error", s => s.Text("scriptError").Contains("\"missing\" does not exist", StringComparison.Ordinal));
        Write(first, second, third with { Sql = "INSERT INTO runs (name) VALUES ('third')" });
        Assert.Null((await gateway.StateAsync(ProcessStates.Ready)).Refusal);
        Assert.Equal("first 0 second third", await AskAsync(child, Runs));
        Assert.Equal("masked 0", await AskAsync(child, "SELECT name || ' ' || (SELECT count(*) FROM pg_prepared_xacts) FROM people"));
        Assert.NotEqual("0", await AskAsync(child, "SHOW max_worker_processes"));

        // The volume's record alone is enough, and costs no second start.
        await AskAsync(child, "DELETE FROM pg_shseclabel");
        long epoch = (await child.StatusAsync()).GetProperty("epoch").GetInt64();
        child.Kill();
        var grandchild = await volume.StartAgentAsync("grandchild", settings);
        Assert.Equal("first 0 second third", await AskAsync(grandchild, Runs));
        Assert.Equal(epoch + 1, (await grandchild.StatusAsync()).GetProperty("epoch").GetInt64());

        string Write(params BranchScript[] scripts) => volume.WriteFile("scripts.json", new BranchScripts(scripts).ToJson());
    }

    [Fact]
    public async Task Branch_never_starts_empty_or_with_settings_that_it_would_ignore()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        await AssertEndsAsync("never starts empty", new() { ["REDOUBT_BRANCH"] = "dev" });
        await AssertEndsAsync("lower-case letters", new() { ["REDOUBT_BRANCH"] = "Dev" });
        await AssertEndsAsync("has only a primary", new() { ["REDOUBT_BRANCH"] = "dev", ["REDOUBT_ROLE"] = "replica" });
        await AssertEndsAsync("only a branch runs scripts", new() { ["REDOUBT_BRANCH_SCRIPTS_FILE"] = volume.WriteFile("scripts", "") });

        async Task AssertEndsAsync(string words, Dictionary<string, string> settings)
        {
            var agent = await volume.StartAgentAsync($"agent-{words.Length}", settings, untilReady: false);
            Assert.Equal(2, await agent.WhenEndedAsync());
            Assert.Contains(words, agent.Log, StringComparison.Ordinal);
        }
    }

    private static BranchScript Script(string sql) => new(Guid.NewGuid().ToString(), "postgres", sql);

    private static Task<string> AskAsync(RealAgent agent, string sql) => agent.AskAsync(sql, "postgres", "own", "postgres");

    private static async Task AssertClosedAsync(RealAgent agent)
    {
        var refusal = await Assert.ThrowsAsync<NpgsqlException>(() => AskAsync(agent, "SELECT 1"));
        Assert.Equal(SocketError.ConnectionRefused, Assert.IsType<SocketException>(refusal.InnerException).SocketErrorCode);
    }
}
