using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Login;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Branches;

/// <summary>Who serves a branch's route, and what its clients get when the list changes.</summary>
public sealed class RouteTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    private static readonly BranchRoute Dev = new("dev", Guid.NewGuid().ToString());
    private static readonly BranchRoute Test = new("test", Guid.NewGuid().ToString());

    [Theory]
    [InlineData(null, "dev")]
    [InlineData("", "dev")]
    [InlineData("test", "dev")]
    [InlineData("unlisted", "dev")]
    [InlineData("dev", "cluster")]
    [InlineData("dev", "branch of another cluster")]
    public async Task Agent_serves_only_the_route_of_its_certificate(string? route, string holder)
    {
        Gateway.List(Dev, Test);
        var credentials = holder == "cluster" ? TestCertificates.ForAgent()
            : TestCertificates.ForBranch(Dev.Volume, holder == "dev" ? TestCertificates.Volume : Guid.NewGuid().ToString());
        string claimed = route switch { "dev" => Dev.Volume, "test" => Test.Volume, _ => TestCertificates.Volume };
        var failure = await Record.ExceptionAsync(async () =>
        {
            using var link = await TestAgent.ConnectAsync(Gateway, credentials);
            await link.SendAsync(new Logins([], []), default);
            await link.SendAsync(new ComputeState("other", 99, ProcessStates.Sleeping, 1) { Route = route, Volume = claimed }, default);
            await link.SendAsync(new DrainRequest(1, 0, Force: true), default);
            Assert.Null(await Wait.ForAsync("the link to end", link.ReceiveAsync(default)));
        });
        Assert.True(failure is null or IOException or System.Security.Authentication.AuthenticationException, failure?.ToString());
        Assert.Null(Gateway.Served.Routes.Find("unlisted"));
        Assert.All(Gateway.Served.Routes.Branches, each => Assert.Equal((null, null), (each.Primary, each.FindSleepingLogin("app"))));
        Assert.Equal("compute", Gateway.Served.Report().Primary);
        Assert.Null(await TryLogInAsync("app"));
    }

    [Fact]
    public async Task Branch_is_not_the_cluster_in_status_readiness_or_drains()
    {
        await using var gateway = new TestGateway(options => options with { StartTimeout = TimeSpan.FromDays(1) });
        gateway.List(Dev);
        using var branch = await TestAgent.LinkAsync(gateway, Database, "branch", epoch: 99, Dev);
        Assert.Equal((ProcessStates.Starting, null), (gateway.Server.State, gateway.Served.Report().Primary));
        Assert.Equal((0, 1), (gateway.Metrics.Links.Value, gateway.Metrics.BranchLinks.Value));

        using var cluster = await TestAgent.LinkAsync(gateway, Database);
        await using var session = await gateway.OpenAsync();
        await branch.SetAsync(branch.State with { Route = null });
        await branch.DrainAsync();
        Assert.Equal("compute", gateway.Served.Report().Primary);
        Assert.True(gateway.Served.Routes.Cluster.IsReady);
        Assert.Equal([session.ProcessID], (await cluster.GetActivityAsync()).Backends);
    }

    [Fact]
    public async Task Clients_wait_for_the_first_list_without_making_routes()
    {
        var (listed, unlisted) = (LogInAsync("dev"), LogInAsync("typo"));
        Assert.Equal("08004", (await LogInAsync("No_Name")).SqlState);
        await Eventually.TrueAsync(() => Gateway.Served.Logins.Count == 2);
        Assert.Empty(Gateway.Served.Routes.Branches);
        Assert.Empty(Gateway.Served.Report().Wanted!);

        Gateway.List(Dev);
        Assert.Equal("08004", (await unlisted).SqlState);
        await Eventually.TrueAsync(() => Gateway.Served.Report().Wanted is ["dev"]);
        using var branch = await TestAgent.LinkAsync(Gateway, Database, route: Dev);
        Assert.Null((await listed).SqlState);
    }

    [Theory]
    [InlineData(true, "was reset")]
    [InlineData(false, "was deleted")]
    public async Task Route_that_is_reset_or_deleted_ends_its_sessions_and_forgets_its_agent(bool reset, string words)
    {
        Gateway.List(Dev, Test);
        using var old = await TestAgent.LinkAsync(Gateway, Database, epoch: 7, route: Dev);
        using var other = await TestAgent.LinkAsync(Gateway, Database, route: Test);
        using var bystander = await OpenAsync("test");
        using var session = await OpenAsync("dev");
        await old.SleepAsync();
        var waiting = LogInAsync("dev");
        await Eventually.TrueAsync(() => old.WakeRequests == 1);

        var renewed = Dev with { Volume = Guid.NewGuid().ToString() };
        Gateway.List(reset ? [renewed, Test] : [Test]);
        var error = (await session.ReadUntilReadyAsync()).Single();
        Assert.Equal("57P01", ErrorResponse.Field(error.Body, 'C'));
        Assert.Contains(words, ErrorResponse.Field(error.Body, 'M'), StringComparison.Ordinal);
        Assert.Equal("57P01", (await waiting).SqlState);
        Assert.Equal("1", await bystander.ScalarAsync("select 1"));
        await Eventually.TrueAsync(() => Gateway.Metrics.BranchLinks.Value == 1);

        Gateway.List(renewed, Test);
        Assert.Null(Gateway.Served.Routes.Find("dev")!.FindSleepingLogin("app"));
        using var fresh = await TestAgent.LinkAsync(Gateway, Database, epoch: 1, route: renewed);
        Assert.Null((await LogInAsync("dev")).SqlState);
    }

    [Fact]
    public async Task Refusal_of_the_list_or_the_agent_answers_waiting_and_new_clients()
    {
        Gateway.List(Dev);
        var waiting = LogInAsync("dev");
        await Eventually.TrueAsync(() => Gateway.Served.Report().Wanted is ["dev"]);
        Gateway.List(Dev with { Refusal = "it is being detached" });
        Assert.Empty(Gateway.Served.Report().Wanted!);
        Assert.Equal(("57P03", "the database is not accepting connections: it is being detached"), await waiting);
        Assert.Equal(await waiting, await LogInAsync("dev"));

        Gateway.List(Dev);
        using var branch = await TestAgent.LinkAsync(Gateway, Database, route: Dev);
        await branch.SetAsync(branch.State with { State = ProcessStates.Recovering });
        waiting = LogInAsync("dev");
        await Eventually.TrueAsync(() => Gateway.Served.Routes.Find("dev")!.Waiting == 1);
        await branch.SetAsync(branch.State with { State = ProcessStates.Failed, Refusal = "line 3" });
        Assert.EndsWith("line 3", (await waiting).Message, StringComparison.Ordinal);
        await branch.SetAsync(branch.State with { State = ProcessStates.Ready, Refusal = null });
        await using var session = await Gateway.OpenAsync(settings: "Options=-c redoubt.branch=dev");
        Assert.Equal(1, await new NpgsqlCommand("select 1", session).ExecuteScalarAsync());
    }

    private static byte[] Startup(string branch) => RawClient.Startup("app", RequestCodes.Protocol30, "redoubt.branch", branch);

    private async Task<RawClient> OpenAsync(string branch)
    {
        var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Null(await client.LogInAsync(Startup(branch)));
        return client;
    }

    private async Task<(string? SqlState, string? Message)> LogInAsync(string branch)
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        return await client.LogInAsync(Startup(branch)) is { } sqlState ? (sqlState, MessageOf(client)) : (null, null);
    }
}
