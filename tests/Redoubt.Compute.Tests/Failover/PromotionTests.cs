using System.Net;
using System.Net.Http.Json;
using Npgsql;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>Real agents, configured as the operator does it: orders, turns, and what clients are told meanwhile.</summary>
[Full]
public sealed class PromotionTests
{
    private const string Password = "first";
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_an_order_that_the_CA_signed_for_this_process_promotes_and_no_writer_meets_a_standby_after_it()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await volume.StartAgentAsync("one", Pod(volume, "one", "compute", "1"));
        var replica = await volume.StartAgentAsync("two", Pod(volume, "two", "replica", ""));
        await primary.AskAsync("CREATE TABLE t AS SELECT generate_series(1, 100000) AS n", "postgres", Password);
        string nonce = (await replica.StatusAsync()).GetProperty("orderNonce").GetString()!;
        var promote = new AgentOrder(AgentOrder.Promote, 3);
        var prepare = new AgentOrder(AgentOrder.Prepare);
        using var authority = volume.Authority();
        var other = CertificateAuthority.Create("other", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        using var stranger = CertificateAuthority.Load(other.Certificate, other.Key);
        string[] wrong =
        [
            "",
            "no base64",
            "AAAA",
            Sign(stranger, promote, nonce),
            Sign(authority, promote, "of another process"),
            Sign(authority, prepare, nonce),
            Sign(authority, promote with { Turn = 4 }, nonce),
        ];
        foreach (string signature in wrong)
        {
            Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(replica, promote.Path, signature));
        }

        Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(replica, "/orders/promote?turn=x", Sign(authority, promote, nonce)));
        Assert.False((await replica.StatusAsync()).TryGetProperty("promotion", out _));

        // Preparing makes a restartpoint behind the table, and the primary goes on.
        string written = await primary.AskAsync("SELECT pg_current_wal_flush_lsn()::text", "postgres", Password);
        string hasReplayed = $"SELECT pg_last_wal_replay_lsn() >= '{written}'";
        await Wait.UntilAsync("the table's replay", async () => await replica.AskAsync(hasReplayed, "postgres", Password) == "True");
        Assert.Equal(HttpStatusCode.OK, await SendAsync(replica, prepare.Path, Sign(authority, prepare, nonce)));
        await replica.WhenAsync("preparation", s => s.TryGetProperty("promotion", out var p) && p.GetString() == PromotionStates.Prepared);
        await primary.AskAsync("INSERT INTO t VALUES (0)", "postgres", Password);
        Assert.Equal("True", await replica.AskAsync("SELECT pg_is_in_recovery()", "postgres", Password));
        Assert.Equal("True", await replica.AskAsync($"SELECT redo_lsn >= '{written}' FROM pg_control_checkpoint()", "postgres", Password));

        Assert.Equal(HttpStatusCode.OK, await SendAsync(replica, promote.Path, Sign(authority, promote, nonce)));
        const string Write = "INSERT INTO t VALUES (-1); SELECT count(*) FROM t WHERE n >= 0";
        Assert.Equal("100001", await FirstAnswerAsync(() => replica.AskAsync(Write, "postgres", Password)));
        await AssertFencedAsync(primary);
        await volume.WhenStorageAsync(0, 0, "the turn", s => s.Writer == "two#3@cluster");
    }

    [Fact]
    public async Task A_promotion_takes_one_epoch_in_which_the_new_primary_commits_to_all_groups_and_is_fenced_like_any_other()
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(1, groups: 2));
        var primary = await volume.StartAgentAsync("one", Pod(volume, "one", "compute", "1"));
        var replica = await volume.StartAgentAsync("two", Pod(volume, "two", "replica", ""));
        await primary.AskAsync("CREATE TABLE t AS SELECT generate_series(1, 100000) AS n", "postgres", Password);
        long before = (await SegmentAsync(volume)).Epoch;

        Pod(volume, "two", "compute", "2");
        await AssertFencedAsync(primary);
        await Wait.UntilAsync("the new primary", () => replica.Log.Contains("Ready: postgres", StringComparison.Ordinal));
        await replica.AskAsync("INSERT INTO t SELECT n FROM t", "postgres", Password);

        // A replica that is held up for two seconds gives up its files, and opens the volume again.
        bool isWarm = replica.Log.Contains("Reusing the data directory", StringComparison.Ordinal);
        Assert.Equal(before + (isWarm ? 1 : 2), (await SegmentAsync(volume)).Epoch);

        var next = await volume.StartAgentAsync("three", Pod(volume, "three", "compute", "3"));
        await AssertFencedAsync(replica);
        Assert.Equal("200000", await next.AskAsync("SELECT count(*) FROM t", "postgres", Password));
    }

    [Fact]
    public async Task A_promoted_replica_has_the_tables_that_it_never_opened_and_all_unlogged_ones()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await volume.StartAgentAsync("one", Pod(volume, "one", "compute", "1"));
        await primary.AskAsync("CREATE TABLE t AS SELECT 1; CREATE UNLOGGED TABLE early (i int UNIQUE); CHECKPOINT", "postgres", Password);
        var replica = await volume.StartAgentAsync("two", Pod(volume, "two", "replica", ""));
        await primary.AskAsync("CREATE UNLOGGED TABLE late (i serial UNIQUE)", "postgres", Password);
        await primary.AskAsync("CREATE DATABASE copied STRATEGY file_copy", "postgres", Password);
        await primary.AskAsync("CREATE DATABASE logged STRATEGY wal_log", "postgres", Password);

        Pod(volume, "two", "compute", "2");
        await replica.WhenLoggedAsync("Ready: postgres");
        const string Use = "INSERT INTO early TABLE t; INSERT INTO late DEFAULT VALUES; SELECT count(*) FROM early NATURAL JOIN late";
        foreach (string database in new[] { "template1", "copied", "logged" })
        {
            Assert.Equal("1", await replica.AskAsync(Use, "postgres", Password, database));
        }
    }

    [Fact]
    public async Task A_promotion_that_gives_up_its_files_does_not_take_the_volume_back_from_a_newer_writer()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await volume.StartAgentAsync("one", Pod(volume, "one", "compute", "1"));
        var replica = await volume.StartAgentAsync("two", Pod(volume, "two", "replica", ""));

        // It cannot replay its own checkpoint now.
        ProcessTree.Pause((await replica.StatusAsync()).GetProperty("postgresPid").GetInt32());
        long before = (await SegmentAsync(volume)).Epoch;
        Pod(volume, "two", "compute", "2");
        await replica.WhenAsync("its own epoch", s => s.GetProperty("epoch").GetInt64() > before);
        await AssertFencedAsync(primary);
        await RealVolume.FreezeAsync(replica.Process);

        // Turns do not order the writers of two clusters, so only the epoch tells which is newer.
        var next = await volume.StartAgentAsync("next", new Dictionary<string, string>(Pod(volume, "next", "compute", "1"))
        {
            ["REDOUBT_CLUSTER_UID"] = "next",
        });
        long epoch = (await SegmentAsync(volume)).Epoch;
        ProcessTree.Resume(replica.Process.Id);
        await Wait.ForAsync("one of them to yield", () => SegmentAsync(volume), s => replica.Process.HasExited || s.Epoch != epoch);

        Assert.Equal(epoch, (await SegmentAsync(volume)).Epoch);
        await AssertFencedAsync(replica);
        await next.AskAsync("CREATE TABLE t ()", "postgres", Password);
    }

    [Fact]
    public async Task A_replica_is_prepared_for_a_switchover_only_while_it_reaches_a_write_quorum()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(3));
        await volume.StartAgentAsync("one", Pod(volume, "one", "compute", "1"));
        await using Link second = new(volume.Ports[1]), third = new(volume.Ports[2]);
        int[] ports = [volume.Ports[0], second.Port, third.Port];
        var settings = Pod(volume, "two", "replica", "");
        settings["REDOUBT_SEGMENTS"] = string.Join(',', ports.Select((port, i) => $"storage-{i}=https://127.0.0.1:{port}"));
        var replica = await volume.StartAgentAsync("two", settings);
        using var authority = volume.Authority();
        var prepare = new AgentOrder(AgentOrder.Prepare);
        string signature = Sign(authority, prepare, (await replica.StatusAsync()).GetProperty("orderNonce").GetString()!);

        // The order comes before the replica has noticed that the copies are silent.
        second.Cut();
        third.Cut();
        await PrepareUntilAsync(null, mayBePrepared: false);

        second.Mend();
        await PrepareUntilAsync(PromotionStates.Prepared);

        second.Cut();
        await PrepareUntilAsync(null);

        third.Mend();
        await PrepareUntilAsync(PromotionStates.Prepared);

        // The operator repeats its order in the same way.
        Task PrepareUntilAsync(string? wanted, bool mayBePrepared = true) => Wait.UntilAsync(
            $"the promotion state '{wanted}'",
            async () =>
            {
                Assert.Equal(HttpStatusCode.OK, await SendAsync(replica, prepare.Path, signature));
                string? state = (await replica.StatusAsync()).TryGetProperty("promotion", out var said) ? said.GetString() : null;
                Assert.True(mayBePrepared || state != PromotionStates.Prepared, "it is prepared without a write quorum");
                return state == wanted;
            },
            patience: wanted is null ? TimeSpan.FromSeconds(25) : null,
            describe: () => Task.FromResult(replica.Log));
    }

    [Fact]
    public async Task A_primary_that_comes_after_its_successor_yields_and_storage_tells_how_long_it_has_not_heard_the_writer()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var successor = await volume.StartAgentAsync("five", Pod(volume, "five", "compute", "5"));
        long epoch = (await SegmentAsync(volume)).Epoch;
        await AssertFencedAsync(await volume.StartAgentAsync("four", Pod(volume, "four", "compute", "4"), untilReady: false));

        // A replica that sees its label late.
        var late = await volume.StartAgentAsync("two", Pod(volume, "two", "replica", ""));
        Pod(volume, "two", "compute", "3");
        await AssertFencedAsync(late);
        var segment = await SegmentAsync(volume);
        Assert.Equal((epoch, new WriterId("five", 5, "cluster")), (segment.Epoch, WriterId.Parse(segment.Writer!)));
        await successor.AskAsync("CREATE TABLE t ()", "postgres", Password);

        successor.Kill();
        await Wait.ForAsync("a silent writer", () => SegmentAsync(volume), s => s.WriterSilentMs > 2_000);

        // A cluster that takes up the retained volumes counts from 1.
        await volume.StartAgentAsync("one", new Dictionary<string, string>(Pod(volume, "one", "compute", "1"))
        {
            ["REDOUBT_CLUSTER_UID"] = "next",
        });
        await Wait.ForAsync("the next writer", () => SegmentAsync(volume), s => s is { WriterSilentMs: < 2_000, Writer: "one#1@next" });
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Until_the_passwords_are_in_force_a_client_is_told_57P03_whichever_it_has(int version)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), version);
        var settings = Pod(volume, "one", "compute", "1");
        settings["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters.conf", "max_prepared_transactions = '1'\n");
        var agent = await volume.StartAgentAsync("one", settings);

        // The next start cannot set the new password while this transaction holds the role's row.
        await agent.AskAsync("BEGIN; ALTER ROLE postgres CONNECTION LIMIT 9; PREPARE TRANSACTION 'held'", "postgres", Password);
        agent.Kill();
        volume.WriteFile("password", "second");
        agent = await volume.StartAgentAsync("one", settings, untilReady: false);
        await FirstAnswerAsync(() => OverSocketAsync(agent, "SELECT 1"));
        foreach (string password in (string[])[Password, "second"])
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => agent.AskAsync("SELECT 1", "postgres", password));
            Assert.Equal(PostgresErrorCodes.CannotConnectNow, refusal.SqlState);
        }

        await OverSocketAsync(agent, "ROLLBACK PREPARED 'held'");
        await agent.WhenReadyAsync();
        Assert.Equal("1", await agent.AskAsync("SELECT 1", "postgres", "second"));
    }

    /// <summary>Writes the files that the kubelet would, and returns the pod's variables.</summary>
    private static Dictionary<string, string> Pod(RealVolume volume, string name, string role, string turn) => new()
    {
        ["REDOUBT_TURN_FILE"] = volume.WriteFile($"{name}-pod/turn", turn),
        ["REDOUBT_ROLE_FILE"] = volume.WriteFile($"{name}-pod/role", role),
        ["REDOUBT_CLUSTER_UID"] = "cluster",
        ["REDOUBT_HBA_FILE"] = volume.WriteFile("pg_hba.conf", "host all all 127.0.0.1/32 scram-sha-256\n"),
        ["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("password", Password),
    };

    private static string Sign(CertificateAuthority authority, AgentOrder order, string nonce) =>
        Convert.ToBase64String(authority.Sign(order.SignedBytes(nonce)));

    private static async Task<HttpStatusCode> SendAsync(RealAgent agent, string path, string signature)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{agent.HttpPort}{path}");
        request.Headers.Add(AgentOrder.SignatureHeader, signature);
        using var response = await Http.SendAsync(request, Cancel);
        return response.StatusCode;
    }

    /// <summary>Retries as a pool does: after 57P03 and when there is no connection, and after nothing else.</summary>
    private static Task<string> FirstAnswerAsync(Func<Task<string>> ask) =>
        FirstAnswer.OfAsync(ask, e => e is not PostgresException { SqlState: not PostgresErrorCodes.CannotConnectNow });

    private static async Task<string> OverSocketAsync(RealAgent agent, string sql)
    {
        var socket = new NpgsqlConnectionStringBuilder(agent.ConnectionString)
        {
            Host = Path.Combine(agent.Folder, "run"),
            Database = "template1",
        };
        await using var connection = new NpgsqlConnection(socket.ConnectionString);
        await connection.OpenAsync(Cancel);
        await using var command = new NpgsqlCommand(sql, connection);
        return $"{await command.ExecuteScalarAsync(Cancel)}";
    }

    private static async Task AssertFencedAsync(RealAgent agent) => Assert.True(await agent.WhenEndedAsync() == 3, agent.Log);

    private static async Task<SegmentReport> SegmentAsync(RealVolume volume) =>
        (await Http.GetFromJsonAsync($"http://127.0.0.1:{volume.HttpPorts[0]}/status", StatusJson.Storage, Cancel))!.Segments[0];
}
