using Redoubt.Gateway.Tests.Harness;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A session has the rows of its unlogged tables, or is told that they are gone.</summary>
public abstract class UnloggedTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    private static readonly string[] Uses =
    [
        "execute staged", "begin; select * from u.seen", "copy u.staging to stdout", "select nextval('u.ticket')",
        "insert into u.final default values", "insert into u.parted values (1)",
        "do $$ begin perform from u.staging; raise 'undo'; exception when others then end $$",
    ];

    [Fact]
    public async Task A_reset_ends_exactly_the_sessions_that_use_an_unlogged_relation_afterwards()
    {
        await Database.ExecuteAsync(
            """
            create schema u; create unlogged table u.staging as select 1 n; create view u.seen as select * from u.staging;
            create unlogged sequence u.ticket; create table u.final (id bigint default nextval('u.ticket'));
            create table u.parted (n int) partition by list (n); create unlogged table u.part partition of u.parted default
            """);
        var clients = new List<RawClient>();
        while (clients.Count <= Uses.Length)
        {
            clients.Add(await LogInAsync("postgres"));
            await clients[^1].ScalarAsync("prepare staged as select count(*) from u.staging");
        }

        await RestartAsync(cleanly: true);
        Assert.Equal("1", await clients[0].ScalarAsync("execute staged"));

        await RestartAsync(cleanly: false);
        var bystander = clients[^1];
        await bystander.ScalarAsync("create unlogged table u.fresh as select 2 n");

        // The first session learns of the reset on one backend, and uses the table on the next.
        Assert.Equal("0", await clients[0].ScalarAsync("select count(*) from u.final"));
        await MoveAsync();
        foreach (var (client, use) in clients.Zip(Uses))
        {
            await client.SendAsync(Query(use));
            await AssertEndedAsync(client, "was reset");
        }

        Assert.Equal("2 0", await bystander.ScalarAsync("select n || ' ' || (select count(*) from u.final) from u.fresh"));
        Assert.Equal("0", await (await LogInAsync("postgres")).ScalarAsync("select count(*) from u.staging"));
        await Database.ExecuteAsync("drop schema u cascade");
    }

    private async Task RestartAsync(bool cleanly)
    {
        Assert.Equal(0, (await Agent.DrainAsync()).Remaining);
        await Database.StopAsync(fast: cleanly);
        await Database.StartAsync();
        await Agent.ReadyAsync();
    }

    public sealed class On17(ShimDatabases databases) : UnloggedTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : UnloggedTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : UnloggedTests(databases, 19);
}
