using System.Diagnostics;
using Npgsql;
using Redoubt.Compute.Gateways.Login;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Sleep;

/// <summary>What a real agent tells a gateway.</summary>
[Full]
public sealed class GatewayLinkTests
{
    private const string Odd = "o'b\"; é\\";

    [Fact]
    public async Task The_rules_of_a_role_admit_exactly_whom_PostgreSQL_admits()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        string listed = volume.WriteFile("listed", "carol # and nobody else\n");
        string included = volume.WriteFile("included.conf", "host sameuser all 127.0.0.1 255.0.0.0 trust\n");
        string rules = $"""
            host all postgres 127.0.0.1/32 trust
            host "all" "all" all trust
            host all "+staff" all reject
            host samerole +staff samehost trust
            include {included}
            host /^a.l$, postgres \
                "/^(bob|x,y)$",@{listed} 127.0.0.9/8 trust
            host postgres "/^o'.*; ..\\$" all trust
            host replication,"replication" alice all trust
            host all all all reject

            """;
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string>
        {
            ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()),
            ["REDOUBT_HBA_FILE"] = volume.WriteFile("pg_hba.conf", rules),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters.conf", "max_connections = 20\n"),
        });
        Assert.Equal(ProcessStates.Ready, (await gateway.NextAsync<ComputeState>(s => s.Connections == 17)).State);
        await agent.ExecuteAsync("""
            CREATE ROLE staff; CREATE ROLE team IN ROLE staff; CREATE USER alice NOINHERIT IN ROLE team PASSWORD 'a';
            CREATE USER bob PASSWORD 'b' VALID UNTIL '2001-01-01 UTC'; CREATE USER carol SUPERUSER;
            SET password_encryption = md5; CREATE USER "all" PASSWORD 'c'; CREATE USER "o'b""; é\"
            """);
        foreach (string database in (string[])["all", "staff", "carol"])
        {
            await agent.ExecuteAsync($"CREATE DATABASE \"{database}\" STRATEGY FILE_COPY");
        }

        string[] roles = ["alice", "bob", "carol", "all", Odd];
        var logins = new List<RoleLogin>();
        foreach (string role in roles)
        {
            logins.Add((await gateway.LoginAsync(role))!);
            foreach (string database in (string[])["postgres", "all", "staff", "carol"])
            {
                Assert.True(await AdmitsAsync(agent, role, database) == Admits(logins[^1], database), $"{role} in {database}");
            }
        }

        Assert.Equal(["all"], logins.Where(login => login.HasMd5Password).Select(login => login.Name));
        Assert.True(Admits(logins[4], "postgres"));
        Assert.Equal(await agent.QueryAsync("SELECT rolpassword FROM pg_authid WHERE rolname = 'alice'"), logins[0].Verifier);
        Assert.Equal(["replication"], Assert.Single(logins[0].Rules, rule => rule.Replication).Databases!);
        Assert.Equal((null, 2001), (logins[1].Verifier, logins[1].ValidUntil?.Year));
        Assert.Equal(2, logins[1].Rules.Count(rule => rule.Address == "127.0.0.0/8"));
        foreach (string nobody in (string[])["staff", "", "'; DROP ROLE bob; --", "a\0b", new string('é', 200)])
        {
            Assert.False((await gateway.LoginAsync(nobody))!.CanLogIn);
        }

        // A file is not in force before a reload, nor after one that PostgreSQL refuses.
        volume.WriteFile("listed", "alice\n");
        Assert.False(Admits((await gateway.LoginAsync("alice"))!, "postgres"));
        volume.WriteFile("included.conf", "host all all all trust no=such\n");
        await ReloadAsync(agent);
        Assert.False(Admits((await gateway.LoginAsync("alice"))!, "postgres"));
        volume.WriteFile("included.conf", "");
        await ReloadAsync(agent);
        await Wait.ForAsync("the new rules", () => gateway.LoginAsync("alice"), login => Admits(login!, "postgres"));

        // A gateway that gives no list may have a session in any database.
        gateway.Activity = gateway.Activity with { Sessions = null };
        var refused = await Assert.ThrowsAsync<Npgsql.PostgresException>(() => agent.AskAsync("DROP DATABASE postgres", "postgres"));
        Assert.Contains("has not listed its sessions", refused.MessageText, StringComparison.Ordinal);
        gateway.Activity = gateway.Activity with { Sessions = [] };

        // The kept connection leaves the clients all their slots, and lets its database go.
        await agent.AskAsync("DROP DATABASE postgres", "postgres");
        Assert.True((await gateway.LoginAsync("alice"))!.CanLogIn);
        const string Clients = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'";
        await Wait.UntilAsync("the agent's connection to go", async () =>
        {
            if (await agent.AskAsync(Clients, "postgres") == "1")
            {
                return true;
            }

            await gateway.LoginAsync("bob");
            return false;
        });

        await agent.SleepAsync();
        var asleep = await gateway.NextAsync<Logins>();
        Assert.Equal(roles.Append("postgres").Order(), asleep.Roles.Select(role => role.Name).Order());
        Assert.True(Admits(asleep.Roles.Single(role => role.Name == "alice"), "staff"));
        Assert.Equal("reject", Assert.Single(asleep.Others).Method);
    }

    [Fact]
    public async Task A_stop_drains_while_PostgreSQL_serves_and_does_not_wait_for_ever_for_a_silent_gateway()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        using var silent = new GatewayPeer(volume) { AnswersDrains = false };
        var both = new GatewaySettings([.. new[] { gateway, silent }.SelectMany(g => GatewaySettings.Parse(g.Settings()).Gateways)], null);
        string file = volume.WriteFile("gateway.json", "");
        File.Delete(file);
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string> { ["REDOUBT_GATEWAY_FILE"] = file });
        agent.Signal(AgentSleep.SigUsr2);
        await agent.WhenKeptAwakeAsync("no gateway");
        agent.Signal(AgentSleep.SigWinch);
        volume.WriteFile("gateway.json", both.ToJson());
        agent.Signal(ProcessTree.Hangup);
        await gateway.StateAsync(ProcessStates.Ready);
        await silent.StateAsync(ProcessStates.Ready);
        foreach (var (text, problem) in new[] { ("{", "unusable"), ("""{"gateways":["nowhere"]}""", "host:port") })
        {
            volume.WriteFile("gateway.json", text);
            agent.Signal(ProcessTree.Hangup);
            await agent.WhenAsync(problem, s => s.Text("message").Contains(problem, StringComparison.Ordinal));
            Assert.NotNull(await gateway.LoginAsync("postgres"));
        }

        await using var session = await agent.SessionAsync();
        await using var statement = new NpgsqlCommand("SELECT pg_sleep(600)", session);
        var running = statement.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        var sinceStop = Stopwatch.StartNew();
        var stopping = agent.StopAsync();
        var drain = await gateway.NextAsync<LinkMessage>(m => m is DrainRequest or ComputeState { State: not ProcessStates.Ready });

        // The agent waits 3 s for its checkpoint and 6 s for the answer, which has been sent by now.
        bool isBeforeTimeouts = sinceStop.ElapsedMilliseconds < 2_500;
        Assert.Equal((5_000, true), (Assert.IsType<DrainRequest>(drain).DeadlineMs, ((DrainRequest)drain).Force));
        var ended = await Assert.ThrowsAsync<PostgresException>(() => running);
        Assert.Equal(PostgresErrorCodes.AdminShutdown, ended.SqlState);
        Assert.InRange(sinceStop.ElapsedMilliseconds, 5_000, long.MaxValue);
        Assert.NotEqual(ProcessStates.Ready, (await gateway.NextAsync<ComputeState>()).State);
        Assert.Equal(0, await stopping);

        // The agent's lines and PostgreSQL's are each in order, but not among each other.
        string checkpoint = isBeforeTimeouts ? "checkpoint complete" : "checkpoint starting";
        Assert.Matches($"(?s){checkpoint}.*fast shutdown.*database system is shut down", agent.Log);
        Assert.Matches($" {(isBeforeTimeouts ? "1" : "[12]")} gateway.s. did not confirm", agent.Log);
    }

    [Fact]
    public async Task Only_a_gateway_of_a_release_before_0_4_0_is_told_to_refuse_its_clients()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        using var old = new GatewayPeer(volume);
        old.Activity = old.Activity with { Sessions = null };
        string[] addresses = [.. new[] { gateway, old }.SelectMany(peer => GatewaySettings.Parse(peer.Settings()).Gateways)];
        string file = volume.WriteFile("gateway.json", new GatewaySettings(addresses, null).ToJson());
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string> { ["REDOUBT_GATEWAY_FILE"] = file });

        string refusal = Releases.TooOld($"the gateway at {addresses[1]}");
        await old.NextAsync<ComputeState>(told => told.State == ProcessStates.Ready && told.Refusal == refusal);
        await gateway.StateAsync(ProcessStates.Ready);
        Assert.Equal(0, await agent.StopAsync());
        Assert.Null((await gateway.NextAsync<ComputeState>(told => told.State != ProcessStates.Ready)).Refusal);
        Assert.Contains(refusal, agent.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void A_mask_with_gaps_rejects_and_a_client_certificate_is_noticed()
    {
        string path = Path.GetTempFileName();
        File.WriteAllText(path, "local a b peer\nhost a b 10.1.0.7 255.255.0.255 trust\nhostssl a b ::1/0 md5 clientcert=verify-ca");
        var lines = HbaFile.Read(path).Lines;
        File.Delete(path);
        Assert.Equal(
            [("10.1.0.0/16", "reject", false), ("::/0", "md5", true)], lines.Select(l => (l.Address, l.Method, l.ClientCertificate)));
    }

    private static async Task ReloadAsync(RealAgent agent)
    {
        const string LoadTime = "SELECT pg_conf_load_time()::text";
        string before = await agent.QueryAsync(LoadTime);
        await agent.ExecuteAsync("SELECT pg_reload_conf()");
        await Wait.UntilAsync("the reload", async () => await agent.QueryAsync(LoadTime) != before);
    }

    private static bool Admits(RoleLogin login, string database) =>
        login.Rules.First(rule => rule.Databases?.Contains(database) != false).Method == "trust";

    private static async Task<bool> AdmitsAsync(RealAgent agent, string role, string database)
    {
        try
        {
            return await agent.AskAsync("SELECT 1", role, database: database) == "1";
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidAuthorizationSpecification)
        {
            return false;
        }
    }
}
