using System.Net;
using System.Text;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Wire;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>The gateway lets in whom PostgreSQL would, and nobody else.</summary>
public sealed class AuthenticationTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    [Theory]
    [InlineData("app")]
    [InlineData("nobody")]
    [InlineData("blank")]
    [InlineData("expired")]
    [InlineData("limited")]
    [InlineData("trusting")]
    [InlineData("near")]
    [InlineData("far")]
    [InlineData("clear")]
    [InlineData("mixed")]
    [InlineData("secure")]
    [InlineData("barred")]
    public async Task Login_ends_as_it_does_at_PostgreSQL_itself(string user)
    {
        foreach (var (password, tls) in new[] { (TestDatabase.Password, false), (TestDatabase.Password, true), ("wrong", false) })
        {
            Assert.Equal(await OutcomeAsync(Database.Server.Port, password, tls), await OutcomeAsync(Gateway.Port, password, tls));
        }

        async Task<string?> OutcomeAsync(int port, string password, bool tls)
        {
            using var client = await RawClient.ConnectAsync(port, LoginDatabase.Elsewhere);
            await (tls ? client.StartTlsAsync() : Task.CompletedTask);
            return await client.LogInAsync(RawClient.Startup(user), password) is { } sqlState
                ? $"{sqlState} {MessageOf(client)}"
                : await client.ScalarAsync("select current_user || ssl from pg_stat_ssl where pid = pg_backend_pid()");
        }
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData("direct")]
    public async Task Psql_binds_to_the_verified_certificate(string negotiation)
    {
        string target = $"host=127.0.0.1 port={Gateway.Port} user=app password={TestDatabase.Password} dbname=postgres sslmode=verify-full "
            + $"sslrootcert={Gateway.ServerTlsFolder}/ca.crt channel_binding=require sslnegotiation={negotiation} gssencmode=disable";
        var result = await Tool.RunAsync(PostgresBinaries.RequireClient("psql"), ["-XAtc", "select system_user", target]);
        Assert.Equal(("scram-sha-256:app\n", ""), (result.Output, result.Error));
    }

    [Theory]
    [InlineData("app", "SSL Mode=Require;Channel Binding=Require")]
    [InlineData("hashed", "")]
    [InlineData("clear", "")]
    public async Task Npgsql_logs_in(string user, string settings)
    {
        await using var connection = await Gateway.OpenAsync(user, settings);
        await using var command = new Npgsql.NpgsqlCommand("select pg_backend_pid()", connection);
        Assert.Equal(connection.ProcessID, await command.ExecuteScalarAsync());
    }

    [Fact]
    public async Task Client_that_its_own_rule_trusts_still_meets_the_rule_for_the_gateway()
    {
        Assert.Equal("28P01", await TryLogInAsync("lazy", "wrong", LoginDatabase.Elsewhere));
        Assert.Null(await TryLogInAsync("lazy", from: LoginDatabase.Elsewhere));
    }

    [Fact]
    public async Task Relayed_method_is_refused_when_PostgreSQL_would_trust_the_gateway() =>
        Assert.Equal("28000", await TryLogInAsync("skewed", "wrong", LoginDatabase.Elsewhere));

    [Fact]
    public async Task Method_that_cannot_be_passed_on_names_the_direct_address()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal("28000", await client.LogInAsync(RawClient.Startup("identified")));
        Assert.Contains("-rw", MessageOf(client), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_that_was_not_shown_the_offer_of_binding_is_refused()
    {
        using var tls = await RawClient.ConnectAsync(Gateway.Port);
        await tls.StartTlsAsync();
        Assert.Equal("28000", await tls.LogInAsync(RawClient.Startup("app"), gs2Header: "y,,"));
        using var plain = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Null(await plain.LogInAsync(RawClient.Startup("app"), gs2Header: "y,,"));
    }

    [Fact]
    public async Task Unknown_role_has_a_stable_salt_of_its_own()
    {
        string first = await SaltAsync("nobody");
        await RestartAsync(options => options);
        Assert.Equal(first, await SaltAsync("nobody"));
        Assert.NotEqual(first, await SaltAsync("somebody"));
        Assert.Equal((await SaltAsync("app")).Length, first.Length);

        async Task<string> SaltAsync(string user)
        {
            using var client = await RawClient.ConnectAsync(Gateway.Port);
            await client.LogInAsync(RawClient.Startup(user), "wrong");
            return Encoding.ASCII.GetString(client.Greeting[1].Body).Split(',', 2)[1];
        }
    }

    [Fact]
    public async Task Names_are_truncated_to_63_bytes() => Assert.Null(await TryLogInAsync(LoginDatabase.LongName + "more"));

    [Fact]
    public async Task Error_of_PostgreSQL_comes_without_AuthenticationOk()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal("3D000", await client.LogInAsync(RawClient.Startup("trusting", RequestCodes.Protocol30, "database", "missing")));
        Assert.Equal('E', Assert.Single(client.Greeting).Type);
    }

    [Theory]
    [InlineData("streamer", "on", null)]
    [InlineData("streamer", "database", null)]
    [InlineData("app", "true", "28000")]
    public async Task Replication_has_its_own_rules(string user, string mode, string? sqlState)
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal(sqlState, await client.LogInAsync(RawClient.Startup(user, RequestCodes.Protocol30, "replication", mode)));
        if (sqlState is null)
        {
            Assert.Equal(
                await Database.ScalarAsync("select system_identifier from pg_control_system()"),
                await client.ScalarAsync("IDENTIFY_SYSTEM"));
        }
    }

    [Fact]
    public async Task Next_backend_needs_the_present_password_even_when_PostgreSQL_trusts_the_gateway()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = await RawClient.ConnectAsync(((IPEndPoint)listener.LocalEndpoint).Port);
        using var connection = new Connection(new WireStream(await listener.AcceptSocketAsync()), null);
        var options = new GatewayOptions { Volume = "v", Listen = new(0, 0), LinkListen = new(0, 0), HttpListen = new(0, 0) };
        var route = Gateway.Served.Routes.Cluster;
        var startup = StartupPacket.Parse(RequestCodes.Protocol30, RawClient.Startup("rotating").AsSpan(8));
        var request = new HbaRequest(IPAddress.Parse(LoginDatabase.Elsewhere), Tls: false, "postgres");
        var connector = new BackendConnector(route, startup, request, Gateway.Served.Sessions, options);
        var answering = client.LogInAsync([]);
        (await connector.LogInAsync(new ClientPrompt(connection, null, options, default), () => { }, default)).Dispose();
        route.EndLogin();
        await connection.WriteAsync(new MessageBuilder('Z').Byte('I').ToArray(), default);
        await answering;

        (await connector.OpenAsync(default)).Dispose();
        await Database.ExecuteAsync("alter role rotating password 'another'");
        Assert.Equal("28P01", (await Assert.ThrowsAsync<RefusedException>(() => connector.OpenAsync(default))).SqlState);
    }
}
