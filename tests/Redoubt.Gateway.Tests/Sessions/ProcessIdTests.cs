using System.Buffers.Binary;
using Redoubt.Gateway.Tests.Harness;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>The process ID that a client is told at its login names its session for good.</summary>
public abstract class ProcessIdTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    [Fact]
    public async Task Views_functions_and_notifications_know_a_moved_session_by_its_first_id()
    {
        var (client, blocker, admin) = (await LogInAsync(), await LogInAsync(), await LogInDirectlyAsync());
        var (id, blockerId) = (IdOf(client), IdOf(blocker));
        await MoveAsync();
        Assert.Equal("f", await admin.ScalarAsync($"select pg_cancel_backend({id})"));
        Assert.Equal($"{id}", await client.ScalarAsync("set debug_parallel_query = on; select pg_backend_pid() from pg_class limit 1"));
        Assert.Equal("t", await client.ScalarAsync("select count(*) > 0 from pg_class"));
        Assert.Equal([id], (await Agent.GetActivityAsync()).Backends);

        await blocker.ScalarAsync("select pg_advisory_lock(1)");
        await client.SendAsync(Query("select pg_advisory_lock(1)"));
        await Eventually.TrueAsync(async () => await admin.ScalarAsync($"select pg_blocking_pids({id})") == $"{{{blockerId}}}");
        Assert.Equal($"{id} app", await admin.ScalarAsync(
            "select pid || ' ' || usename from pg_locks join pg_stat_activity using (pid) where not granted"));
        Assert.Equal("1 1", await admin.ScalarAsync(
            $"select (select count(*) from pg_stat_get_activity({id})) || ' ' || count(*) from pg_stat_get_backend_idset() i"
            + $" where pg_stat_get_backend_pid(i) = {id}"));
        Assert.Equal("t", await admin.ScalarAsync($"select pg_cancel_backend({id})"));
        Assert.Equal("57014", await client.OutcomeAsync());

        await client.ScalarAsync("listen news");
        var heard = Assert.Single(await client.AskAsync(Query("notify news")), message => message.Type == 'A');
        Assert.Equal(id, BinaryPrimitives.ReadInt32BigEndian(heard.Body));

        Assert.Equal("t", await admin.ScalarAsync($"select pg_terminate_backend({id})"));
        await AssertEndedAsync(client, "administrator command");
    }

    [Fact]
    public async Task A_termination_that_misses_the_backend_ends_an_open_transaction()
    {
        var (client, other) = (await LogInAsync(), await LogInAsync());
        await client.ScalarAsync("begin");
        Assert.Equal("app", (await Agent.TerminateAsync(IdOf(client))).Role);
        await AssertEndedAsync(client, "administrator command");
        Assert.Equal("1", await other.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task An_index_build_names_the_session_that_it_waits_for()
    {
        var (locker, builder, admin) = (await LogInAsync(), await LogInAsync(), await LogInDirectlyAsync());
        await locker.ScalarAsync("create table awaited (i int)");
        await locker.ScalarAsync("begin; insert into awaited values (1)");
        await builder.SendAsync(Query("create index concurrently on awaited (i)"));
        Assert.Equal($"{IdOf(locker)}", await Wait.ForAsync(
            "the build to wait",
            () => admin.ScalarAsync("select current_locker_pid from pg_stat_progress_create_index"),
            pid => pid is not (null or "0")));
        await locker.ScalarAsync("commit");
        await builder.ReadUntilReadyAsync();
    }

    [Fact]
    public async Task A_direct_session_has_its_pid_and_can_see_those_of_the_others()
    {
        var (client, admin) = (await LogInAsync(parameters: ["application_name", "seen"]), await LogInDirectlyAsync());
        Assert.Equal($"{IdOf(admin)}", await admin.ScalarAsync("select pg_backend_pid()"));
        string? pid = await admin.ScalarAsync(
            "set redoubt.show_os_pids = on; select pid from pg_stat_activity where application_name = 'seen'");
        Assert.Contains("app postgres", await File.ReadAllTextAsync($"/proc/{pid}/cmdline"), StringComparison.Ordinal);
        Assert.Equal("t", await admin.ScalarAsync($"select pg_terminate_backend({pid})"));
        await AssertEndedAsync(client, "administrator command");
    }

    [Fact]
    public async Task A_session_waits_while_another_backend_has_its_id()
    {
        var client = await LogInAsync();
        await MoveAsync();
        var holder = await LogInDirectlyAsync("redoubt.session_id", $"{IdOf(client)}");
        using var third = await RawClient.ConnectAsync(Database.Server.Port);
        Assert.Equal("57P03", await third.LogInAsync(RawClient.Startup("postgres", parameters: ["redoubt.session_id", $"{IdOf(client)}"])));
        await client.SendAsync(Query("select pg_backend_pid()"));
        await holder.SendAsync(Terminate);
        Assert.Equal($"{IdOf(client)}", await client.OutcomeAsync());
    }

    [Fact]
    public async Task A_backend_without_an_id_lists_only_an_obstacle()
    {
        var direct = await LogInDirectlyAsync();
        Assert.Equal("2\nx unreadable", await direct.ScalarAsync("show redoubt.session_state"));
    }

    private static int IdOf(RawClient client) => BinaryPrimitives.ReadInt32BigEndian(client.Key);

    public sealed class On17(ShimDatabases databases) : ProcessIdTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : ProcessIdTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : ProcessIdTests(databases, 19);
}
