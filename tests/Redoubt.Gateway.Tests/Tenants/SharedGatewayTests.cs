using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Login;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Tenants;

/// <summary>Two clusters of one name, with the same roles and passwords, behind one gateway.</summary>
[Collection(nameof(LoginDatabase))]
public sealed class SharedGatewayTests(LoginDatabase shared) : IAsyncLifetime
{
    private static readonly TestTenant A = new("a"), B = new("b");
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-tenants-");
    private TestGateway _gateway = null!;
    private TestAgent _a = null!, _b = null!;

    public async ValueTask InitializeAsync()
    {
        _gateway = Start("first");
        await ListAsync(A.Listed, B.Listed);
        (_a, _b) = (await LinkAsync(A), await LinkAsync(B));
    }

    public async ValueTask DisposeAsync()
    {
        _a.Dispose();
        _b.Dispose();
        await _gateway.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("Shop-Gateway.A.svc.cluster.local.", "a/shop", null)]
    [InlineData("dev.shop-branches.a.db.example.com", "a/shop", "dev")]
    [InlineData("shop-gateway.api-gateway.svc", "api-gateway/shop", null)]
    [InlineData("new-gateway.shop-gateway.a.svc", "a/shop", "new-gateway")]
    [InlineData("new-gateway.shop-gateway.a.example.com", null, null)]
    [InlineData("x.dev.shop-gateway.a.svc", null, null)]
    public void A_server_name_has_one_meaning_or_none(string name, string? cluster, string? branch) =>
        Assert.Equal((cluster, branch), ClusterOption.NamedBy(name) ?? default);

    [Theory]
    [InlineData("shop-gateway.a.svc", "", 1, 0)]
    [InlineData("shop-gateway.b", "-c redoubt.cluster=b/shop", 0, 1)]
    [InlineData("pg-gateway.example.com", "-c work_mem=1MB --redoubt.cluster=b/shop", 0, 1)]
    [InlineData(null, "-c redoubt.cluster=a/shop", 1, 0)]
    [InlineData(null, "", 0, 0)]
    [InlineData("", "", 0, 0)]
    [InlineData("shop-gateway", "", 0, 0)]
    [InlineData("shop-gateway.c.svc", "", 0, 0)]
    [InlineData(null, "-c redoubt.cluster=shop", 0, 0)]
    [InlineData(null, "-c redoubt.cluster=a/shop -c redoubt.cluster=b/shop", 0, 0)]
    [InlineData("shop-gateway.a.svc", "-c redoubt.cluster=b/shop", 0, 0)]
    [InlineData("shop-gateway.a.svc", "-c redoubt.clustr=b/shop", 0, 0)]
    [InlineData("dev.shop-gateway.a.example.com", "-c redoubt.cluster=a/shop", 0, 0)]
    public async Task A_client_reaches_the_cluster_that_it_names_or_none(string? serverName, string options, int atA, int atB)
    {
        Of(A).TakeRoutes(new RouteList([]), "", nonce: null);
        byte[] startup = RawClient.Startup("app", RequestCodes.Protocol30, "options", options);
        using var client = await ConnectAsync(serverName);
        if (await client.LogInAsync(startup) is null)
        {
            Assert.Null(await client.ScalarAsync("select current_setting('redoubt.cluster', true)"));
        }
        else
        {
            using var retry = await ConnectAsync(null);
            Assert.NotNull(await retry.LogInAsync(startup));
        }

        Assert.Equal((atA, atB), (Of(A).Sessions.Count, Of(B).Sessions.Count));
    }

    [Theory]
    [InlineData("app.dev.shop.a", null, "app dev a/shop")]
    [InlineData("ada.byron.dev.shop.b", "dev", "ada.byron dev b/shop")]
    [InlineData("app.dev", null, "app dev ")]
    [InlineData("app.dev.shop.c", null, "app.dev.shop c ")]
    [InlineData("ada.byron", "dev", null)]
    [InlineData("app", null, null)]
    [InlineData("app.", null, null)]
    public void A_user_name_has_one_meaning_or_none(string user, string? named, string? expected) => Assert.Equal(
        expected,
        BranchUser.Read(user, named, _gateway.Clusters.Serves) is var (role, branch, cluster) ? $"{role} {branch} {cluster}" : null);

    [Theory]
    [InlineData("app.dev.shop.b", null, true)]
    [InlineData("app.dev.shop.b", "shop-branches.b.svc", true)]
    [InlineData("app.dev", "shop-branches.b.svc", true)]
    [InlineData("app.dev.shop.b", "shop-branches.a.svc", false)]
    [InlineData("app.dev.shop.a", null, false)]
    [InlineData("app.dev", null, false)]
    [InlineData("app", "shop-branches.b.svc", false)]
    public async Task A_user_name_selects_a_branch_with_and_without_a_server_name(string user, string? serverName, bool arrives)
    {
        var dev = new BranchRoute("dev", Guid.NewGuid().ToString());
        Of(A).TakeRoutes(new RouteList([]), "", nonce: null);
        Of(B).TakeRoutes(new RouteList([dev]), "", nonce: null);
        using var client = await RawClient.ConnectAsync(_gateway.Server.BranchAddress!.Port);
        await (serverName is null ? Task.CompletedTask : client.StartTlsAsync(serverName));

        var login = client.LogInAsync(RawClient.Startup(user));
        await Eventually.TrueAsync(() => login.IsCompleted || Of(B).Routes.Find("dev")!.IsWanted);
        Assert.Equal(arrives, !login.IsCompleted);
        Of(B).TakeRoutes(new RouteList([]), "", nonce: null);
        Assert.NotNull(await login);
    }

    [Fact]
    public async Task A_cluster_can_neither_serve_another_nor_send_a_list()
    {
        Assert.Null(await AskAsync(A.Agent(of: B), new ComputeState("other", 99, ProcessStates.Ready, 1)));
        Assert.Null(await AskAsync(A.Agent(), new TenantList([])));
        Assert.Equal(B.Listed.Name, Of(B).Report().Primary);
    }

    [Fact]
    public async Task A_cancel_request_needs_no_name()
    {
        using var client = await LogInAsync(B);
        await client.SendAsync(new MessageBuilder('Q').Text("select pg_sleep(601)").ToArray());
        await Eventually.TrueAsync(async () => await shared.Database.ScalarAsync(
            "select count(*) from pg_stat_activity where wait_event = 'PgSleep' and query like '%601%'") == "1");
        using var other = await ConnectAsync(null);
        await other.SendAsync(new MessageBuilder().Int32(RequestCodes.Cancel).Bytes(client.Key).ToArray());
        Assert.Equal("57014", RawClient.ErrorOf(await client.ReadUntilReadyAsync()));
    }

    [Fact]
    public async Task A_bad_certificate_ends_no_session_and_another_volume_only_those_of_its_cluster()
    {
        using RawClient first = await LogInAsync(A), second = await LogInAsync(B);
        var bad = A.Listed with { Hash = "2", Order = A.Listed.Order! with { Given = new("no", "key") } };
        Assert.NotNull((await ListAsync(bad, B.Listed))[bad.Name].Problem);
        using var later = await LogInAsync(A);
        Assert.Equal("1", await first.ScalarAsync("select 1"));

        await ListAsync(new TestTenant("a").Listed, B.Listed with { Hash = null, Order = null });
        Assert.Equal(SqlStates.AdminShutdown, RawClient.ErrorOf(await first.ReadUntilReadyAsync()));
        Assert.Null(await AskAsync(A.Agent(), _a.State));
        Assert.Equal("1", await second.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_transaction_may_finish_when_its_cluster_leaves()
    {
        using var client = await LogInAsync(A);
        await client.ScalarAsync("begin");
        await ListAsync(B.Listed);
        await client.ScalarAsync("commit");
        Assert.Equal(SqlStates.AdminShutdown, RawClient.ErrorOf(await client.ReadUntilReadyAsync()));
    }

    [Fact]
    public async Task A_new_gateway_and_its_restart_wake_a_sleeper_only_for_the_right_password()
    {
        await _a.SleepAsync();
        Assert.Null(await LoginsAsync(epoch: 2));
        var order = A.Listed.Order! with { Logins = await LoginsAsync(epoch: 1), Given = new("", "") };
        await _gateway.DisposeAsync();
        _gateway = Start("second");
        await ListAsync(A.Listed with { Order = null });
        Assert.Equal(ProcessStates.Starting, _gateway.Server.State);
        await ListAsync(A.Listed with { Order = order });
        await _gateway.DisposeAsync();
        _gateway = Start("second");
        Assert.Equal(ProcessStates.Ready, _gateway.Server.State);

        using var wrong = await ConnectAsync(A.Host);
        Assert.Equal(SqlStates.InvalidPassword, await wrong.LogInAsync(RawClient.Startup("app"), "wrong"));
        Assert.Equal(0, Of(A).Metrics.Wakes.Value);
        var login = LogInAsync(A);
        await Eventually.TrueAsync(() => Of(A).Routes.Cluster.IsWanted);
        await ListAsync(A.Listed with { Hash = "2" });
        Assert.Null(Of(A).Routes.Cluster.FindSleepingLogin("app"));
        using var agent = await LinkAsync(A);
        using var client = await login;

        async Task<byte[]?> LoginsAsync(long epoch) =>
            (await ListAsync(A.Listed with { WantedLogins = ListedTenant.SleepId(_a.State.Name, epoch) }))[A.Listed.Name].Logins;
    }

    private TestGateway Start(string pod) => new(options => options with
    {
        TenantsDir = Path.Combine(_folder.FullName, pod),
        BranchListen = new(System.Net.IPAddress.Loopback, 0),
    });

    private ClusterGateway Of(TestTenant tenant) => _gateway.Clusters.OfAgent(tenant.Listed.Volume)!;

    private Task<TestAgent> LinkAsync(TestTenant tenant) =>
        TestAgent.LinkAsync(_gateway, shared.Database, tenant.Listed.Name, credentials: tenant.Agent());

    private async Task<IReadOnlyDictionary<string, ServedTenant>> ListAsync(params ListedTenant[] tenants) =>
        Assert.IsType<TenantListAnswer>(await AskAsync(TestCertificates.ForAgent(), new TenantList(tenants))).Tenants;

    private async Task<LinkMessage?> AskAsync(TlsCredentials credentials, LinkMessage message)
    {
        try
        {
            using var link = await TestAgent.ConnectAsync(_gateway, credentials);
            await link.SendAsync(message, default);
            return await Wait.ForAsync("an answer, or the end of the link", link.ReceiveAsync(default));
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return null;
        }
    }

    private async Task<RawClient> ConnectAsync(string? serverName)
    {
        var client = await RawClient.ConnectAsync(_gateway.Port);
        await (serverName is null ? Task.CompletedTask : client.StartTlsAsync(serverName));
        return client;
    }

    private async Task<RawClient> LogInAsync(TestTenant tenant)
    {
        var client = await ConnectAsync(tenant.Host);
        Assert.True(((X509Certificate2)client.Certificate!).MatchesHostname(tenant.Host));
        Assert.Null(await client.LogInAsync(RawClient.Startup("app")));
        return client;
    }
}
