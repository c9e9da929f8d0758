using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Children;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>Which agent is the primary, who wakes it, and what a client gets meanwhile.</summary>
public sealed class WaitingTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    [Fact]
    public async Task Only_a_client_that_has_passed_wakes_the_database()
    {
        await Agent.SleepAsync();
        Assert.Equal("28P01", await TryLogInAsync("app", "wrong"));
        Assert.Equal("28P01", await TryLogInAsync("nobody"));
        Assert.Equal("28P01", await TryLogInAsync("expired"));
        Assert.Equal("28000", await TryLogInAsync("barred"));
        Assert.Equal(0, Gateway.Metrics.Wakes.Value);

        var logins = Task.WhenAll(TryLogInAsync("app"), TryLogInAsync("trusting"));
        await Eventually.TrueAsync(() => Agent.WakeRequests > 0 && Gateway.Served.Routes.Cluster.Waiting == 2);
        Assert.Empty(Gateway.Served.Report().Wanted!);
        await Agent.ReadyAsync();
        Assert.All(await logins, Assert.Null);
        Assert.Equal((1, 1d, 1L), (Agent.WakeRequests, Gateway.Metrics.Wakes.Value, Gateway.Metrics.WakeSeconds.Count));
    }

    [Fact]
    public async Task Password_that_changed_during_the_sleep_is_refused_after_the_wake()
    {
        await Database.ExecuteAsync($"create role sleeper login password '{TestDatabase.Password}'");
        await Agent.SleepAsync();
        await Database.ExecuteAsync("alter role sleeper password 'another'");
        Agent.OnWake = Agent.ReadyAsync;
        Assert.Equal("28P01", await TryLogInAsync("sleeper"));
        Assert.Null(await TryLogInAsync("sleeper", "another"));
    }

    [Fact]
    public async Task Route_without_an_agent_is_wanted_while_a_client_waits()
    {
        await Agent.SleepAsync();
        await Agent.UnlinkAsync();
        var wanted = Gateway.Served.Routes.WhenWantedAsync(default);
        Assert.Equal("28P01", await TryLogInAsync("app", "wrong"));
        Assert.False(wanted.IsCompleted);

        var login = TryLogInAsync("app");
        await Wait.ForAsync("the route to be wanted", wanted);
        Assert.Equal([""], Gateway.Served.Report().Wanted!);
        using var successor = await TestAgent.LinkAsync(Gateway, Database, "successor", epoch: 2);
        Assert.Null(await login);
        Assert.Empty(Gateway.Served.Report().Wanted!);
    }

    [Fact]
    public async Task Upgraded_volume_takes_the_route_at_once_in_any_epoch_and_the_former_one_never_again()
    {
        await Agent.SetAsync(Agent.State with { Epoch = 9, LeaseMs = int.MaxValue });
        var upgraded = TestCertificates.ForAgent(Guid.NewGuid().ToString(), gatewayVolume: TestCertificates.Volume);
        using var successor = await TestAgent.LinkAsync(Gateway, Database, "successor", epoch: 1, credentials: upgraded);
        Assert.Equal("successor", Gateway.Served.Routes.Cluster.Primary!.State.Name);
        Assert.Null(await TryLogInAsync("app"));

        await successor.UnlinkAsync();
        await Agent.ReadyAsync();
        Assert.Null(Gateway.Served.Routes.Cluster.Primary);
    }

    [Fact]
    public async Task Lower_epoch_gets_no_client_even_when_its_successor_is_gone()
    {
        await RestartAsync(options => options with { WaitTimeout = TimeSpan.FromMilliseconds(50) });
        await Agent.SetAsync(Agent.State with { LeaseMs = int.MaxValue });
        var former = Gateway.Served.Routes.Cluster.Primary!;
        using var successor = await TestAgent.LinkAsync(Gateway, Database, "successor", epoch: 2);
        await successor.SetAsync(successor.State with { State = ProcessStates.Recovering, Message = "no read quorum" });
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal("57P03", await client.LogInAsync(RawClient.Startup("app")));
        Assert.EndsWith("successor is recovering: no read quorum", MessageOf(client), StringComparison.Ordinal);

        await successor.UnlinkAsync();
        Assert.Equal("57P03", await TryLogInAsync("app"));
        Assert.True(Gateway.Served.Routes.Cluster.IsSuperseded(former));
    }

    [Theory]
    [InlineData(ProcessStates.Ready)]
    [InlineData(ProcessStates.Sleeping)]
    public async Task Lower_epoch_is_the_primary_once_the_higher_has_had_no_link_for_a_lease(string state)
    {
        var route = Gateway.Served.Routes.Cluster;
        await Agent.SetAsync(Agent.State with { Epoch = 9 });
        var former = route.Primary!;
        using var isolated = await TestAgent.LinkAsync(Gateway, Database, "isolated", epoch: 8);
        await isolated.SetAsync(isolated.State with { State = ProcessStates.Isolated, LeaseMs = 1 });
        using var restored = await TestAgent.LinkAsync(Gateway, Database, "restored", epoch: 2);
        restored.OnWake = restored.ReadyAsync;
        await restored.SetAsync(restored.State with { State = state, LeaseMs = 100 });
        Assert.Equal("compute", route.Primary!.State.Name);

        await Agent.UnlinkAsync();
        Assert.Null(await TryLogInAsync("app"));
        Assert.Equal(("restored", true), (route.Primary!.State.Name, route.IsSuperseded(former)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Drain_holds_logins_and_a_login_calls_a_sleep_off(bool force)
    {
        Assert.Equal(0, (await Agent.DrainAsync(force)).Remaining);
        var login = TryLogInAsync("app");
        await Eventually.TrueAsync(() => Gateway.Served.Routes.Cluster.Waiting == 1 && (force || Agent.WakeRequests == 1));
        Assert.Equal(1, (await Agent.GetActivityAsync()).Busy);
        Assert.Equal(force ? 0 : 1, Agent.WakeRequests);
        await Agent.ReadyAsync();
        Assert.Null(await login);
    }

    [Fact]
    public async Task Stop_waits_for_a_login_until_its_refusal_is_sent()
    {
        await Agent.DrainAsync();
        var login = TryLogInAsync("app");
        await Eventually.TrueAsync(() => Gateway.Served.Routes.Cluster.Waiting == 1);

        // The line is logged before the error is written.
        int? awaited = null;
        Gateway.OnLog = text =>
        {
            if (text.StartsWith("Refused a client", StringComparison.Ordinal))
            {
                awaited = Gateway.Served.Logins.Count;
            }
        };
        await Gateway.Server.StopAsync();
        Assert.Equal("57P03", await login);
        Assert.Equal(1, awaited);
    }

    [Fact]
    public async Task Login_outlasts_a_primary_whose_port_is_closed()
    {
        await Agent.SetAsync(Agent.State with { Port = FreePorts.Take(1)[0] });
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        var login = client.LogInAsync(RawClient.Startup("trusting"));
        await Eventually.TrueAsync(() => Gateway.Served.Routes.Cluster.LoggingIn > 0);
        using var successor = await TestAgent.LinkAsync(Gateway, Database, "successor", epoch: 2);
        Assert.Null(await login);
    }

    [Fact]
    public async Task Pooled_backend_of_a_release_before_0_4_0_is_refused_by_name()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await Agent.SetAsync(Agent.State with { Port = ((IPEndPoint)server.LocalEndpoint).Port, Pool = new PoolPolicy(1, 1, 1000) });
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        var login = client.LogInAsync(RawClient.Startup("trusting"));

        // Its first report begins with the section of its identity.
        using var backend = await Wait.ForAsync("the gateway's login", server.AcceptSocketAsync());
        byte[] greeting =
        [
            .. new MessageBuilder('R').Int32(0).ToArray(),
            .. new MessageBuilder('K').Int32(1).Int32(2).ToArray(),
            .. new MessageBuilder('y').Bytes([(byte)'I', 8, 0, 0, 0, .. new byte[8]]).ToArray(),
            .. new MessageBuilder('Z').Byte('I').ToArray(),
        ];
        await backend.SendAsync(greeting);
        Assert.Equal("08004", await login);
        Assert.Equal(Releases.TooOld("compute"), MessageOf(client));
    }

    [Fact]
    public async Task Peer_without_a_certificate_cannot_link()
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(Gateway.Server.LinkAddress);
        var tls = new SslStream(socket.GetStream());
        using var link = new GatewayLink(tls);
        await Record.ExceptionAsync(async () =>
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "",
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            });
            await link.SendAsync(new ComputeState("stranger", 99, ProcessStates.Ready, Database.Server.Port), default);
        });
        await Eventually.TrueAsync(() => Gateway.Lines.Any(line => line.Text.StartsWith("Refused a link", StringComparison.Ordinal)));
        Assert.Equal("compute", Gateway.Served.Report().Primary);
    }
}
