using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Control.Gateway;
using Redoubt.Control.Postgres;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>PostgreSQL's parameters about TLS versions and failed logins hold for the gateway's clients.</summary>
public sealed class LoginPolicyTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    [Theory]
    [InlineData("ssl_min_protocol_version = tlsv1.3", "Tls13", "Tls12")]
    [InlineData("ssl_max_protocol_version = TLSv1.2", "Tls12", "Tls13")]
    public async Task Handshake_offers_only_the_versions_of_PostgreSQL(string parameters, string allowed, string other)
    {
        await ApplyAsync(parameters);
        await Agent.SleepAsync();
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.StartTlsAsync();
        Assert.Equal(allowed, ((SslStream)client.Stream).SslProtocol.ToString());
        foreach (bool direct in (bool[])[false, true])
        {
            using var refused = await RawClient.ConnectAsync(Gateway.Port);
            var failure = await Record.ExceptionAsync(() => refused.StartTlsAsync(direct: direct, only: Enum.Parse<SslProtocols>(other)));
            Assert.True(failure is AuthenticationException or IOException, $"{failure}");
        }
    }

    [Fact]
    public async Task Ciphers_that_the_gateway_cannot_apply_admit_nobody()
    {
        await ApplyAsync("ssl_ciphers = HIGH");
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal(SqlStates.InvalidAuthorization, await client.LogInAsync(RawClient.Startup("app")));
        Assert.Contains("ssl_ciphers", MessageOf(client), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Handshake_that_came_before_the_policy_gets_no_login()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.StartTlsAsync(only: Enum.Parse<SslProtocols>("Tls12"));
        await ApplyAsync("ssl_min_protocol_version = TLSv1.3");
        Assert.Equal(SqlStates.InvalidAuthorization, await client.LogInAsync(RawClient.Startup("app")));
        Assert.Contains("ssl_min_protocol_version", MessageOf(client), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stranger", false)]
    [InlineData("intruder", true)]
    public async Task Preloaded_libraries_see_a_wrong_password(string role, bool tls)
    {
        await ApplyAsync("shared_preload_libraries = credcheck");
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await (tls ? client.StartTlsAsync() : Task.CompletedTask);
        Assert.Equal(SqlStates.InvalidPassword, await client.LogInAsync(RawClient.Startup(role), "wrong"));
        string logged = $"password authentication failed for user \"{role}\"";
        await Wait.UntilAsync("the log", () => File.ReadAllText(Database.Server.LogFile).Contains(logged, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Wrong_password_sends_nothing_to_a_PostgreSQL_that_trusts_the_gateway()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await ApplyAsync("shared_preload_libraries = credcheck");
        await Agent.SetAsync(Agent.State with { Port = ((IPEndPoint)server.LocalEndpoint).Port });
        var failing = TryLogInAsync("far", "wrong", LoginDatabase.Elsewhere);
        using var backend = await Wait.ForAsync("the gateway's connection", server.AcceptSocketAsync());
        Assert.Equal(0, await Wait.ForAsync("its end", backend.ReceiveAsync(new ArraySegment<byte>(new byte[1]))));
        Assert.Equal(SqlStates.InvalidPassword, await failing);
    }

    [Fact]
    public async Task Wrong_password_waits_for_auth_delay_and_wakes_nothing()
    {
        await ApplyAsync("shared_preload_libraries = '$libdir/auth_delay'\nauth_delay.milliseconds = 10min");
        await Agent.SleepAsync();
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        var failing = client.LogInAsync(RawClient.Startup("app"), "wrong");
        await Agent.GetActivityAsync();
        Assert.Equal(0, Agent.WakeRequests);

        Agent.OnWake = Agent.ReadyAsync;
        Assert.Null(await TryLogInAsync("app"));
        Assert.False(failing.IsCompleted);
    }

    [Fact]
    public void What_the_gateway_cannot_apply_gets_a_warning()
    {
        var parameters = ParametersFile.Read("ssl_ciphers = HIGH\nssl_min_protocol_version = TLSv1\nssl_max_protocol_version = TLSv1.3");
        Assert.Equal(
            ["ssl_ciphers", "ssl_min_protocol_version"], LoginPolicy.Warnings(parameters.Parameters).Select(w => w.Split(' ')[0]));
    }

    private Task ApplyAsync(string parameters) =>
        Agent.SetAsync(Agent.State with { Policy = LoginPolicy.Of(ParametersFile.Read(parameters).Parameters) });
}
