using System.Buffers.Binary;
using System.Text;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>Encryption, protocol versions, routes and cancel requests.</summary>
public sealed class NegotiationTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    [Fact]
    public async Task Gss_encryption_is_declined_and_TLS_may_follow()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal('N', await client.RequestAsync(RequestCodes.GssEncryption));
        await client.StartTlsAsync(alpn: false);
        Assert.Null(await client.LogInAsync(RawClient.Startup("secure")));
    }

    [Fact]
    public async Task Gateway_without_a_certificate_declines_TLS()
    {
        await RestartAsync(options => options with { ServerTls = null });
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal('N', await client.RequestAsync(RequestCodes.Ssl));
        Assert.Null(await client.LogInAsync(RawClient.Startup("app")));
    }

    [Fact]
    public async Task Plaintext_behind_an_SSLRequest_is_refused()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.SendAsync(new MessageBuilder().Int32(RequestCodes.Ssl).ToArray(), RawClient.Startup("trusting"));
        Assert.Equal("08P01", RawClient.ErrorOf(await client.ReadUntilReadyAsync()));
    }

    [Fact]
    public async Task Direct_TLS_needs_ALPN()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.StartTlsAsync(direct: true, alpn: false);
        await Assert.ThrowsAnyAsync<IOException>(() => client.LogInAsync(RawClient.Startup("trusting")));
    }

    [Fact]
    public async Task Renewed_certificate_is_used_and_a_broken_one_is_not()
    {
        string first = await ThumbprintAsync();
        await File.WriteAllTextAsync(Path.Combine(Gateway.ServerTlsFolder, "tls.crt"), "broken");
        await Eventually.TrueAsync(async () => await ThumbprintAsync() == first && Gateway.Served.Report().Message != "");
        TestCertificates.WriteServer(Gateway.ServerTlsFolder);
        await Eventually.TrueAsync(async () => await ThumbprintAsync() != first);
        Assert.Equal("", Gateway.Served.Report().Message);

        async Task<string> ThumbprintAsync()
        {
            using var client = await RawClient.ConnectAsync(Gateway.Port);
            await client.StartTlsAsync();
            return client.Certificate!.GetCertHashString();
        }
    }

    [Fact]
    public async Task Protocol_2_is_refused_in_its_own_format()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.SendAsync(RawClient.Startup("app", 2 << 16));
        using var reader = new StreamReader(client.Stream);
        Assert.StartsWith("EFATAL:  unsupported frontend protocol 2.0", await reader.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Newer_protocol_and_its_options_are_negotiated_as_PostgreSQL_18_does()
    {
        await using var newer = await TestDatabase.CreateAsync(18);
        using var agent = await TestAgent.LinkAsync(Gateway, newer, "newer", epoch: 2);
        foreach (int minor in new[] { 0, 2, 9 })
        {
            Assert.Equal(await GreetingAsync(newer.Server.Port, minor), await GreetingAsync(Gateway.Port, minor));
        }

        await AssertCancelsAsync(Gateway, newer, RequestCodes.Protocol32, tls: true);

        static async Task<string[]> GreetingAsync(int port, int minor)
        {
            using var client = await RawClient.ConnectAsync(port);
            Assert.Null(await client.LogInAsync(RawClient.Startup("app", RequestCodes.Protocol30 | minor, "_pq_.future", "1")));
            return [.. client.Greeting.Select(m => m.Type is 'R' or 'K' ? $"{m.Type}{m.Bytes.Length}" :
                Encoding.Latin1.GetString(m.Bytes))];
        }
    }

    [Theory]
    [InlineData(RequestCodes.Protocol30, false)]
    [InlineData(RequestCodes.Protocol32, true)]
    public Task Cancel_request_ends_the_statement(int protocol, bool tls) => AssertCancelsAsync(Gateway, Database, protocol, tls);

    [Fact]
    public async Task Cancel_request_is_forwarded_to_the_other_gateway_once()
    {
        int port = FreePorts.Take(1)[0];
        await RestartAsync(options => options with { Peers = [new("127.0.0.1", port)] });
        await using var other = new TestGateway(options => options with
        {
            Listen = new(System.Net.IPAddress.Loopback, port),
            Peers = [new("127.0.0.1", Gateway.Port), new("127.0.0.1", port)],
        });
        await AssertCancelsAsync(other, Database, RequestCodes.Protocol32, tls: false);

        // The wrong key and the right one have each reached each gateway once.
        await Eventually.TrueAsync(() => Count(other, "unknown") == 2);
        Assert.Equal((2, 0, 1, 1),
            (Count(other, "forwarded"), Count(Gateway, "forwarded"), Count(Gateway, "unknown"), Count(Gateway, "matched")));

        static int Count(TestGateway gateway, string result) => (int)gateway.Metrics.Cancels.WithLabels(result).Value;
    }

    [Theory]
    [InlineData("dev.db.test", "-c work_mem=7MB", null)]
    [InlineData("", @"-c search_path=a,\ b --Redoubt.Branch=dev -c work_mem=7MB", null)]
    [InlineData("DEV.db.test", "-c work_mem=7MB -credoubt.branch=dev", null)]
    [InlineData("dev.db.test", "-c redoubt.branch=test", "22023")]
    [InlineData("test.db.test", "", "08004")]
    [InlineData("db.test", "", "57P03")]
    [InlineData("dev.elsewhere.test", "", "57P03")]
    public async Task Route_is_selected_by_server_name_or_option(string serverName, string switches, string? sqlState)
    {
        await RestartAsync(options => options with
        {
            Domains = ["db.test"],
            WaitTimeout = sqlState is null ? options.WaitTimeout : TimeSpan.FromMilliseconds(1),
        });
        await Agent.UnlinkAsync();
        var dev = new Control.Gateway.BranchRoute("dev", Guid.NewGuid().ToString());
        Gateway.List(dev);
        using var branch = await TestAgent.LinkAsync(Gateway, Database, route: dev);
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.StartTlsAsync(serverName);
        Assert.Equal(sqlState, await client.LogInAsync(RawClient.Startup("app", RequestCodes.Protocol30, "options", switches)));
        if (sqlState is null)
        {
            Assert.Equal("7MB", await client.ScalarAsync(
                "select concat(current_setting('work_mem'), current_setting('redoubt.branch', true))"));
        }
    }

    [Theory]
    [InlineData("dve", "does not exist")]
    [InlineData("dev", "password authentication failed")]
    public async Task A_client_that_a_branch_refuses_does_not_get_to_the_cluster_without_TLS(string name, string error)
    {
        await RestartAsync(options => options with { Domains = ["db.test"] });
        await using var other = await TestDatabase.CreateAsync(17);
        await other.ExecuteAsync("alter role app password 'another'");
        var dev = new Control.Gateway.BranchRoute("dev", Guid.NewGuid().ToString());
        Gateway.List(dev);
        using var branch = await TestAgent.LinkAsync(Gateway, other, route: dev);

        string target = $"host={name}.db.test hostaddr=127.0.0.1 port={Gateway.Port} user=app password={TestDatabase.Password} "
            + "dbname=postgres sslmode=prefer gssencmode=disable";
        var result = await Tool.RunAsync(PostgresBinaries.RequireClient("psql"), ["-XAtc", "select 1", target]);
        Assert.Equal("", result.Output);
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
        Assert.Null(await TryLogInAsync("app"));
    }

    [Theory]
    [InlineData("sslmode=prefer", true)]
    [InlineData("sslmode=disable options=-credoubt.branch=dev", true)]
    [InlineData("sslmode=allow", true)]
    [InlineData("sslmode=disable", false)]
    [InlineData("sslmode=require sslsni=0", false)]
    [InlineData("sslmode=require host=dev.elsewhere.test", false)]
    public async Task The_port_of_branches_gives_a_client_its_branch_or_an_error(string settings, bool isServed)
    {
        await RestartAsync(options => options with { Domains = ["db.test"], BranchListen = new(System.Net.IPAddress.Loopback, 0) });
        await using var other = await TestDatabase.CreateAsync(17);
        await other.ExecuteAsync("alter role app set work_mem = '7MB'");
        var dev = new Control.Gateway.BranchRoute("dev", Guid.NewGuid().ToString());
        Gateway.List(dev);
        using var branch = await TestAgent.LinkAsync(Gateway, other, route: dev);

        string target = $"host=dev.db.test hostaddr=127.0.0.1 port={Gateway.Server.BranchAddress!.Port} user=app "
            + $"password={TestDatabase.Password} dbname=postgres gssencmode=disable {settings}";
        var result = await Tool.RunAsync(PostgresBinaries.RequireClient("psql"), ["-XAtc", "show work_mem", target]);
        Assert.Equal(isServed ? "7MB" : "", result.Output.Trim());
        Assert.Equal(!isServed, result.Error.Contains("serves only branches", StringComparison.Ordinal));
        Assert.Null(await TryLogInAsync("app"));
    }

    [Theory]
    [InlineData("127.0.0.1", "08004")]
    [InlineData("127.0.0.2", null)]
    public async Task A_retry_without_TLS_is_refused_once_if_a_peer_has_refused_the_branch(string peer, string? sqlState)
    {
        await RestartAsync(options => options with { Peers = [new(peer, 1)] });
        await using var first = new TestGateway(options => options with
        {
            Domains = ["db.test"],
            Peers = [new("127.0.0.1", Gateway.Port)],
            WaitTimeout = TimeSpan.FromMilliseconds(1),
        });
        first.List(new Control.Gateway.BranchRoute("dev", Guid.NewGuid().ToString()));
        using var client = await RawClient.ConnectAsync(first.Port);
        await client.StartTlsAsync("dev.db.test");
        Assert.Equal("57P03", await client.LogInAsync(RawClient.Startup("app", RequestCodes.Protocol30)));

        foreach (string? expected in new[] { sqlState, null })
        {
            using var retry = await RawClient.ConnectAsync(Gateway.Port);
            Assert.Equal(expected, await retry.LogInAsync(RawClient.Startup("app", RequestCodes.Protocol30)));
        }
    }

    /// <summary>
    /// Logs in at <see cref="LinkedGatewayTest.Gateway"/>, and cancels through a gateway with a wrong key and the right one.
    /// </summary>
    private async Task AssertCancelsAsync(TestGateway through, TestDatabase database, int protocol, bool tls)
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await (tls ? client.StartTlsAsync() : Task.CompletedTask);
        Assert.Null(await client.LogInAsync(RawClient.Startup("app", protocol)));
        Assert.Equal(protocol == RequestCodes.Protocol32 ? 36 : 8, client.Key.Length);
        await client.SendAsync(new MessageBuilder('Q').Text("select pg_sleep(600)").ToArray());
        string sleeping = $"select wait_event from pg_stat_activity where pid = {BinaryPrimitives.ReadInt32BigEndian(client.Key)}";
        await Eventually.TrueAsync(async () => await database.ScalarAsync(sleeping) == "PgSleep");

        await CancelAsync([.. client.Key[..^1], (byte)~client.Key[^1]]);
        Assert.Equal("PgSleep", await database.ScalarAsync(sleeping));
        await CancelAsync(client.Key);
        Assert.Equal("57014", RawClient.ErrorOf(await client.ReadUntilReadyAsync()));

        async Task CancelAsync(byte[] key)
        {
            using var canceller = await RawClient.ConnectAsync(through.Port);
            await (tls ? canceller.StartTlsAsync() : Task.CompletedTask);
            await canceller.SendAsync(new MessageBuilder().Int32(RequestCodes.Cancel).Bytes(key).ToArray());
            Assert.Null(await canceller.ReadAsync());
        }
    }
}
