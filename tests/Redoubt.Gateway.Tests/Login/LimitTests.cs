using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Parsing;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>Silent, oversized and malformed input on the client port.</summary>
public sealed class LimitTests(LoginDatabase shared) : LinkedGatewayTest(shared)
{
    [Fact]
    public async Task Silent_sockets_displace_each_other_and_no_client()
    {
        await RestartAsync(options => options with { MaxLogins = 4 });
        using var authenticating = await RawClient.ConnectAsync(Gateway.Port);
        await authenticating.SendAsync(RawClient.Startup("clear"));
        Assert.Equal('R', (await authenticating.ReadAsync())?.Type);
        List<RawClient> silent = [];
        for (int i = 0; i < 12; i++)
        {
            silent.Add(await RawClient.ConnectAsync(Gateway.Port));
            Assert.Equal('N', await silent[^1].RequestAsync(RequestCodes.GssEncryption));
        }

        Assert.Null(await silent[0].ReadAsync());
        Assert.Null(await authenticating.LogInAsync(new MessageBuilder('p').Text(TestDatabase.Password).ToArray()));
        Assert.Null(await TryLogInAsync("app"));
        silent.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Silent_client_is_closed_after_the_login_timeout()
    {
        await using var gateway = new TestGateway(options => options with { LoginTimeout = TimeSpan.FromMilliseconds(50) });
        using var client = await RawClient.ConnectAsync(gateway.Port);
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    public async Task Clients_beyond_the_limit_get_53300()
    {
        await RestartAsync(options => options with { MaxClients = 1 });
        using (var first = await RawClient.ConnectAsync(Gateway.Port))
        {
            Assert.Null(await first.LogInAsync(RawClient.Startup("app")));
            Assert.Equal("1", await first.ScalarAsync("select 1"));
            Assert.Equal("53300", await TryLogInAsync("app"));
        }

        await Eventually.TrueAsync(async () => await TryLogInAsync("app") is null);
    }

    [Fact]
    public async Task Oversized_messages_are_refused_by_their_header()
    {
        using var startup = await RawClient.ConnectAsync(Gateway.Port);
        await startup.SendAsync([0, 0, 0x40, 0]);
        Assert.Equal("08P01", RawClient.ErrorOf(await startup.ReadUntilReadyAsync()));
        using var password = await RawClient.ConnectAsync(Gateway.Port);
        await password.SendAsync(RawClient.Startup("app"), [(byte)'p', 0x7F, 0, 0, 0]);
        Assert.Equal("08P01", RawClient.ErrorOf(await password.ReadUntilReadyAsync()));
    }

    [Fact]
    public async Task Handshake_without_a_ClientHello_is_closed_and_not_logged()
    {
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        await client.SendAsync([0x16, 3, 1, 0, 8, 2, 0, 0, 4, 3, 3, 0, 0]);
        await Wait.ForAsync("the connection to end", client.Stream.CopyToAsync(Stream.Null));
        Assert.Null(await TryLogInAsync("app"));
        Assert.DoesNotContain(Gateway.Lines, line => line.Level > Microsoft.Extensions.Logging.LogLevel.Information);
    }

    [Fact]
    public async Task Damaged_logins_wake_nothing_and_do_not_flood_the_log()
    {
        await Agent.SleepAsync();
        var fuzzer = new Fuzzer();
        byte[] first = "n,,n=,r=nonce"u8.ToArray();
        byte[][] samples =
        [
            [], "GET / HTTP/1.1\r\n\r\n"u8.ToArray(), [0x16, 3, 1, 0, 8, 1, 0, 0, 4, 3, 3, 0, 0],
            [.. new MessageBuilder().Int32(RequestCodes.GssEncryption).ToArray(), .. RawClient.Startup("app")],
            new MessageBuilder().Int32(RequestCodes.Ssl).ToArray(),
            new MessageBuilder().Int32(RequestCodes.Cancel).Int32(1).Int32(2).ToArray(),
            [
                .. RawClient.Startup("app", RequestCodes.Protocol32, "options", "-c a=b"),
                .. new MessageBuilder('p').Text("SCRAM-SHA-256").Int32(first.Length).Bytes(first).ToArray(),
                .. new MessageBuilder('p').Bytes("c=biws,r=nonce,p=AAAA"u8).ToArray(),
            ],
        ];
        for (int i = 0; i < (Tier.IsSoak ? 20_000 : 400); i++)
        {
            using var client = await RawClient.ConnectAsync(Gateway.Port);
            await client.SendAsync(fuzzer.Mutate(samples[Math.Min(i % 10, samples.Length - 1)]));
            try
            {
                client.Socket.Shutdown(System.Net.Sockets.SocketShutdown.Send);
                await Wait.ForAsync("the connection to end", client.Stream.CopyToAsync(Stream.Null));
            }
            catch (Exception e) when (Connections.IsBroken(e))
            {
                // Closing with unread input resets the connection.
            }
        }

        Assert.Equal(0, Gateway.Metrics.Wakes.Value);
        Assert.InRange(Gateway.Lines.Count, 0, 50);
        Agent.OnWake = Agent.ReadyAsync;
        Assert.Null(await TryLogInAsync("app"));
    }
}
