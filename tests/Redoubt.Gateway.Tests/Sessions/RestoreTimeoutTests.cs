using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A restore that cannot finish.</summary>
public sealed class RestoreTimeoutTests(ShimDatabases databases) : SessionTestBase(databases, 18)
{
    [Fact]
    public async Task A_lock_that_stays_ends_the_session_after_the_wait_timeout()
    {
        var client = await LogInAsync();
        await client.ScalarAsync("create table locked (); prepare p as select from locked");
        await MoveAsync();
        await (await LogInAsync()).ScalarAsync("begin; lock locked");
        await client.SendAsync(Query("select"));
        await AssertEndedAsync(client, "not restored in time");
    }

    internal override GatewayOptions Configure(GatewayOptions options) => options with { WaitTimeout = TimeSpan.FromSeconds(3) };
}
