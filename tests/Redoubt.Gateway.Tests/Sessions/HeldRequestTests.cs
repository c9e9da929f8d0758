using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>Requests that wait in the gateway while their client cancels or goes.</summary>
public sealed class HeldRequestTests(ShimDatabases databases) : SessionTestBase(databases, 18)
{
    private const string Mark = "set app.ran = yes";

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(300_000, false)]
    [InlineData(300_000, true)]
    public async Task A_cancel_takes_every_held_request(int padding, bool tls)
    {
        var client = await LogInAsync("app", tls);
        await Agent.DrainAsync();
        var sent = client.SendAsync(Query("begin"), Parse(Mark + new string(' ', padding)), Bind(), Execute, Sync);
        await CancelAsync(client);
        await sent;
        Assert.Equal("57014", await client.OutcomeAsync());
        Assert.Equal("57014", await client.OutcomeAsync());
        await Agent.ReadyAsync();
        Assert.Null(await client.ScalarAsync("select current_setting('app.ran', true)"));
    }

    [Fact]
    public async Task A_cancel_before_the_sync_is_answered_at_once_and_skips_to_it()
    {
        var client = await LogInAsync();
        await Agent.DrainAsync();
        await client.SendAsync(Parse(Mark), Bind(), Execute, Flush);
        await CancelAsync(client);
        Assert.Equal("57014", RawClient.ErrorOf(await client.ReadAsync() is { } error ? [error] : []));
        await Agent.ReadyAsync();
        Assert.Equal("Z", (await client.AskAsync(Query(Mark), Sync, Query("select current_setting('app.ran', true) is null"))).Types());
        Assert.Equal("t", await client.OutcomeAsync());
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(80_000, false)]
    public async Task A_session_ends_when_its_client_goes_while_a_request_is_held(int padding, bool behindAnother)
    {
        var client = await LogInAsync();
        if (behindAnother)
        {
            await client.SendAsync(Query("select pg_sleep(1000)"));
            await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy > 0);
        }

        await Agent.DrainAsync(force: false, deadlineMs: behindAnother ? 0 : 60_000);
        await client.SendAsync(Query(Mark + new string(' ', padding)));
        client.Dispose();
        await Eventually.TrueAsync(() => Gateway.Served.Sessions.Count == 0);
        await Database.ExecuteAsync("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");
    }

    private async Task CancelAsync(RawClient client)
    {
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy > 0);
        using var cancel = await RawClient.ConnectAsync(Gateway.Port);
        await cancel.SendAsync(new MessageBuilder().Int32(RequestCodes.Cancel).Bytes(client.Key).ToArray());
        Assert.Null(await cancel.ReadAsync());
    }
}
