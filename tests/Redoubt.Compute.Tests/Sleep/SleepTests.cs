using System.Globalization;
using System.Net;
using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Sleep;

/// <summary>A real primary that sleeps and wakes.</summary>
[Full]
public sealed class SleepTests
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_idle_primary_sleeps_only_when_nobody_needs_it_and_wakes_for_changed_files()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string>
        {
            ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()),
            ["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("password", "first"),
            ["REDOUBT_SERVER_TLS_DIR"] = volume.MakeCertificates("server"),
        });
        var idle = gateway.Activity;
        await using (var direct = await agent.SessionAsync("CREATE UNLOGGED TABLE scratch AS SELECT 7 AS n"))
        {
            Configure(gateway.Settings(sleepAfterMs: 200));
            await agent.WhenKeptAwakeAsync("role 'postgres' has a direct session from 127.0.0.1");
            gateway.Activity = idle with { Busy = 1 };
            await agent.WhenKeptAwakeAsync("a session of the gateway");

            // A backend that outlives the drain, as a direct client's that came just before it, calls the sleep off.
            gateway.Activity = idle with { Backends = [direct.ProcessID] };
            Assert.False((await gateway.NextAsync<DrainRequest>()).Force);
            Assert.Equal(ProcessStates.Ready, (await gateway.NextAsync<ComputeState>()).State);
            gateway.Activity = idle;
            await using var subscribe = new NpgsqlCommand(
                "CREATE SUBSCRIPTION feed CONNECTION 'host=/nonexistent' PUBLICATION p WITH (connect = false); "
                + "ALTER SUBSCRIPTION feed ENABLE",
                direct);
            await subscribe.ExecuteNonQueryAsync(Cancel);
        }

        await agent.WhenKeptAwakeAsync("subscription 'feed'");
        gateway.Activity = idle with { Busy = 1 };
        await agent.WhenKeptAwakeAsync("a session of the gateway");
        await agent.ExecuteAsync("ALTER SUBSCRIPTION feed DISABLE");
        await gateway.LoginAsync("postgres");

        // So do a session that remains, and a client that comes during the drain.
        (gateway.AnswersDrains, gateway.Activity) = (false, idle);
        await gateway.SendAsync(new DrainAnswer((await gateway.NextAsync<DrainRequest>()).Id, Remaining: 1));
        Assert.Equal(ProcessStates.Ready, (await gateway.NextAsync<ComputeState>()).State);
        await gateway.NextAsync<DrainRequest>();
        await gateway.SendAsync(new WakeRequest());
        Assert.Equal(ProcessStates.Ready, (await gateway.NextAsync<ComputeState>()).State);
        gateway.AnswersDrains = true;

        string? verifier = (await gateway.NextAsync<Logins>()).Roles.Single().Verifier;
        Assert.Equal(ProcessStates.Sleeping, (await gateway.NextAsync<ComputeState>()).State);
        var asleep = await agent.WhenStateAsync(ProcessStates.Sleeping);
        Assert.NotEqual("0/0", asleep.Text("vdl"));
        Assert.Equal("0", asleep.Text("postgresPid"));
        Assert.Equal("ready\n", await Http.GetStringAsync($"http://127.0.0.1:{agent.HttpPort}/readyz", Cancel));
        string metrics = await agent.MetricsAsync();
        Assert.Contains("\nredoubt_compute_sleeping 1\n", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain("redoubt_segment_connected{", metrics, StringComparison.Ordinal);
        foreach (string tls in (string[])["SSL Mode=Disable", "SSL Mode=Require", "SSL Mode=Require;SSL Negotiation=Direct"])
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => agent.SessionAsync(more: tls));
            Assert.Equal(PostgresErrorCodes.CannotConnectNow, refusal.SqlState);
            Assert.Contains("gateway at db.example:5432", refusal.MessageText, StringComparison.Ordinal);
        }

        gateway.Drop();
        Assert.Equal(verifier, Assert.IsType<Logins>(await gateway.NextAsync<LinkMessage>()).Roles.Single().Verifier);
        Assert.Equal(asleep.Text("epoch"), $"{(await gateway.StateAsync(ProcessStates.Sleeping)).Epoch}");

        volume.WriteFile("password", "second");
        agent.Signal(ProcessTree.Hangup);
        Assert.NotEqual(verifier, (await gateway.NextAsync<Logins>()).Roles.Single().Verifier);
        await agent.WhenStateAsync(ProcessStates.Sleeping);
        Configure("""{"gateways":[]}""");
        await agent.WhenStateAsync(ProcessStates.Ready);
        Assert.Equal("7", await agent.QueryAsync("SELECT n FROM scratch"));

        void Configure(string settings)
        {
            volume.WriteFile("gateway.json", settings);
            agent.Signal(ProcessTree.Hangup);
        }
    }

    [Fact]
    public async Task Brief_wakes_get_tables_vacuumed_and_leave_nothing_growing()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), version: 18);
        using var gateway = new GatewayPeer(volume);
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string>
        {
            ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters.conf", "autovacuum_naptime = 1d\n"),
        });
        await agent.ExecuteAsync("""
            CREATE TABLE "Due ;" AS SELECT generate_series(1, 500) AS n; DELETE FROM "Due ;" WHERE n > 100;
            CREATE TABLE exempt WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 5000) AS n;
            CREATE TABLE old (n int) WITH (autovacuum_enabled = off, autovacuum_freeze_max_age = 100000);
            CREATE TABLE small AS SELECT 1 AS n
            """);
        await agent.ExecuteAsync("DO $$ BEGIN FOR i IN 1..100100 LOOP PERFORM pg_current_xact_id(); ROLLBACK; END LOOP; END $$");
        await agent.SleepAsync();
        await gateway.SendAsync(new WakeRequest());
        await agent.WhenStateAsync(ProcessStates.Ready);
        const string Counts = "SELECT string_agg(concat_ws(' ', relname, vacuum_count, analyze_count), ', ' ORDER BY relname) "
            + "FROM pg_stat_user_tables";
        Assert.Equal("Due ; 1 1, exempt 0 0, old 1 0, small 0 0", await agent.QueryAsync(Counts));
        Assert.Equal("True", await agent.QueryAsync("SELECT age(relfrozenxid) < 100000 FROM pg_class WHERE relname = 'old'"));

        int wakes = Tier.IsSoak ? 200 : 4;
        await agent.SleepAsync();
        var (descriptors, files, lines) = Use();
        for (int i = 0; i < wakes; i++)
        {
            await agent.WakeAsync();
            await agent.ExecuteAsync("INSERT INTO exempt VALUES (0)");
            await agent.SleepAsync();
        }

        await Wait.UntilAsync("descriptors and files to go", () => Use().Descriptors < descriptors + 4 && Use().Files < files + 4);

        // The last line before the count may have come late, and so may the end of the first warming.
        Assert.True(Use().Lines - lines <= (2 * wakes) + 2, agent.Log);
        Assert.Contains($"\nredoubt_compute_wakes_total {wakes + 1}\n", await agent.MetricsAsync(), StringComparison.Ordinal);

        // Sessions that begin and end between two looks restart the idle time.
        await agent.WakeAsync();
        volume.WriteFile("gateway.json", gateway.Settings(sleepAfterMs: 3_600_000));
        agent.Signal(ProcessTree.Hangup);
        await Wait.UntilAsync("a session to be noticed", async () =>
        {
            if ((await agent.StatusAsync()).Text("keptAwakeBy") == "a client connected recently")
            {
                return true;
            }

            Assert.Equal($"{5000 + wakes}", await agent.QueryAsync("SELECT count(*) FROM exempt"));
            agent.Signal(ProcessTree.Hangup);
            return false;
        });

        await agent.SleepAsync();
        Assert.Equal(0, await agent.StopAsync());

        (int Descriptors, int Files, int Lines) Use() => (
            Directory.GetFileSystemEntries(string.Create(CultureInfo.InvariantCulture, $"/proc/{agent.Process.Id}/fd")).Length,
            Directory.GetFiles(agent.Folder, "*", SearchOption.AllDirectories).Length,
            agent.Log.Split('\n').Count(line => !line.Contains("checkpoint", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Replicas_keep_their_rows_through_a_sleep_and_a_sleeping_primary_yields_to_a_promoted_one()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        var primary = await volume.StartAgentAsync("one", Pod("one", "compute"));
        await primary.ExecuteAsync("CREATE TABLE t AS SELECT generate_series(1, 10) AS n");
        var replica = await volume.StartAgentAsync("two", Pod("two", "replica"));
        replica.Signal(AgentSleep.SigUsr2);
        await using (var reader = await replica.SessionAsync("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t"))
        {
            await volume.WhenStorageAsync(0, 0, "the replica's xmin", s => s.ReplicasXmin != 0);
            Assert.Equal(HttpStatusCode.Forbidden, await OrderAsync(primary, AgentOrder.Sleep, signedAs: AgentOrder.Wake));
            Assert.Equal(HttpStatusCode.Conflict, await OrderAsync(replica, AgentOrder.Sleep));

            // An order lapses, so the operator repeats it too.
            await Wait.UntilAsync("the primary to sleep", async () =>
            {
                if ((await primary.StatusAsync()).Text("state") == ProcessStates.Sleeping)
                {
                    return true;
                }

                Assert.Equal(HttpStatusCode.OK, await OrderAsync(primary, AgentOrder.Sleep));
                return false;
            });

            Assert.Equal(HttpStatusCode.OK, await OrderAsync(primary, AgentOrder.Wake));
            await primary.WhenStateAsync(ProcessStates.Ready);
            await primary.ExecuteAsync("CREATE EXTENSION pageinspect; DELETE FROM t WHERE n > 1");
            await primary.ExecuteAsync("VACUUM t");
            Assert.Equal("10", await primary.QueryAsync("SELECT count(t_xmin) FROM heap_page_items(get_raw_page('t', 0))"));
        }

        await primary.SleepAsync();
        replica.Signal(AgentSleep.SigUsr1);
        long epoch = (await gateway.NextAsync<ComputeState>(s => s is { Name: "two", State: ProcessStates.Ready })).Epoch;
        Assert.Equal(3, await primary.WhenEndedAsync());
        Assert.Equal("1", await replica.QueryAsync("INSERT INTO t VALUES (0); SELECT count(*) FROM t WHERE n > 0"));
        Assert.Equal($"{epoch}", (await replica.StatusAsync()).Text("epoch"));

        Dictionary<string, string> Pod(string name, string role) => new()
        {
            ["REDOUBT_ROLE_FILE"] = volume.WriteFile($"{name}-pod/role", role),
            ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters.conf", "hot_standby_feedback = on\n"),
        };

        async Task<HttpStatusCode> OrderAsync(RealAgent agent, string action, string? signedAs = null)
        {
            using var authority = volume.Authority();
            string nonce = (await agent.StatusAsync()).Text("orderNonce");
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{agent.HttpPort}{new AgentOrder(action).Path}");
            byte[] signature = authority.Sign(new AgentOrder(signedAs ?? action).SignedBytes(nonce));
            request.Headers.Add(AgentOrder.SignatureHeader, Convert.ToBase64String(signature));
            using var response = await Http.SendAsync(request, Cancel);
            return response.StatusCode;
        }
    }
}
