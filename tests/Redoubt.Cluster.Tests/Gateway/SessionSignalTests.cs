using System.Net;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Gateway.WireClient;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>SQL's signals reach a session of the gateway whether or not it has a backend.</summary>
[Full]
public sealed class SessionSignalTests
{
    [Fact]
    public async Task A_session_without_a_backend_keeps_its_database_until_that_is_dropped_by_force()
    {
        var (started, port) = await GatewayCluster.StartAsync();
        await using var cluster = started;
        await cluster.ExecuteAsync("create database used");
        await using var client = new NpgsqlConnection($"Host=127.0.0.1;Port={port};Username=postgres;Database=used;Pooling=false");
        await client.OpenAsync();
        await cluster.SleepAsync();
        using var administrator = await ConnectAsync(port);
        Assert.Equal("55006 I", await administrator.AskAsync("drop database used"));
        Assert.Equal("55006 I", await administrator.AskAsync("alter database used rename to other"));
        Assert.Equal("I", await administrator.AskAsync("alter database used connection limit 9"));
        Assert.Equal("I", await administrator.AskAsync("drop database used with (force)"));
        await ReadsCluster.ExpectAsync(administrator, "0 I", $"select count(*) from pg_stat_activity where pid = {client.ProcessID}");
    }

    [Fact]
    public async Task Each_session_has_its_own_clients_address()
    {
        const string Peer = "select host(inet_client_addr()), inet_client_port()";
        int port = FreePorts.Take(1)[0];
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, change: spec => spec.WithGateway(port) with { Hba = "host all all 127.0.0.0/8 trust\n" });
        using var single = await ConnectAsync(port, from: IPAddress.Parse("127.0.0.2"));
        Assert.Equal($"127.0.0.2 {single.LocalPort} I", await single.AskAsync(Peer));
        await cluster.Supervisor.Host.SetGatewayAsync(cluster.Supervisor.Host.Stored.WithOption("gateway.pool.size", 1));
        await cluster.WaitForAsync("the pool", status => status.Pooling is not null);
        using var first = await ConnectAsync(port, from: IPAddress.Parse("127.0.0.3"));
        using var second = await ConnectAsync(port, from: IPAddress.Parse("127.0.0.4"));
        string id = (await first.AskAsync("select pg_backend_pid()"))[..^2];
        for (int round = 0; round < 2; round++)
        {
            Assert.Equal($"127.0.0.3 {first.LocalPort} I", await first.AskAsync(Peer));
            Assert.Equal($"127.0.0.4 {second.LocalPort} I", await second.AskAsync(Peer));
        }

        // The ID of a session without a backend is free for a direct client, but its address is not.
        int directPort = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        using var direct = await ConnectAsync(directPort, $"-c redoubt.session_id={id}");
        Assert.Equal($"127.0.0.1 {direct.LocalPort} I", await direct.AskAsync(Peer));
    }

    [Fact]
    public async Task A_session_without_a_backend_is_cancelled_and_terminated_by_those_who_may()
    {
        var (started, port) = await GatewayCluster.StartAsync();
        await using var cluster = started;
        await cluster.ExecuteAsync("create sequence never");
        await cluster.Supervisor.Host.SetGatewayAsync(cluster.Supervisor.Host.Stored.WithOption("gateway.pool.size", 1));
        await cluster.WaitForAsync("the pool", status => status.Pooling is not null);
        using WireClient idle = await ConnectAsync(port), queued = await ConnectAsync(port), holder = await ConnectAsync(port);
        await using var tenant = new NpgsqlConnection(TenantClient.ConnectionString(port));
        await using var colleague = new NpgsqlConnection(TenantClient.ConnectionString(port));
        await tenant.OpenAsync();
        await colleague.OpenAsync();
        string idleId = await IdAsync(idle), queuedId = await IdAsync(queued), holderId = await IdAsync(holder);
        await holder.AskAsync("begin");

        string Listed(string id) => $"select concat_ws(' ', usename, state, wait_event, query) from pg_stat_activity where pid = {id}";
        Assert.Equal("postgres idle ClientRead select pg_backend_pid()", await cluster.QueryAsync<string>(Listed(idleId)));
        Assert.Equal("postgres <insufficient privilege>", await AsTenantAsync(Listed(idleId)));
        foreach (string function in (string[])["pg_cancel_backend", "pg_terminate_backend"])
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => AsTenantAsync($"select {function}({idleId})"));
            Assert.Equal("42501", refusal.SqlState);
        }

        Assert.Equal(true, await AsTenantAsync($"select pg_terminate_backend({colleague.ProcessID})"));
        Assert.Equal(false, await AsTenantAsync($"select pg_cancel_backend({colleague.ProcessID})"));

        await QueueAsync();
        Assert.Equal("postgres active GatewayQueue select nextval('never')", await cluster.QueryAsync<string>(Listed(queuedId)));
        Assert.True(await cluster.QueryAsync<bool>($"select pg_cancel_backend({queuedId}) and pg_cancel_backend({idleId})"));
        Assert.Equal("57014 I", await queued.ReadAsync());
        await QueueAsync();
        Assert.True(await cluster.QueryAsync<bool>($"select pg_terminate_backend({queuedId}) and pg_terminate_backend({idleId}, 1000)"));
        Assert.Equal(("57P01", "57P01"), (await queued.ReadAsync(), await idle.ReadAsync()));
        Assert.False(await cluster.QueryAsync<bool>($"select pg_terminate_backend({idleId})"));

        Assert.Equal("f T", await holder.AskAsync("select is_called from never"));
        Assert.True(await cluster.QueryAsync<bool>($"select pg_terminate_backend({holderId})"));
        Assert.Equal("57P01", await holder.ReadAsync());

        static async Task<string> IdAsync(WireClient client) => (await client.AskAsync("select pg_backend_pid()"))[..^2];

        async Task<object?> AsTenantAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, tenant);
            return await command.ExecuteScalarAsync();
        }

        async Task QueueAsync()
        {
            await queued.SendAsync(Query("select nextval('never')"));
            await cluster.WaitForAsync("a waiting session", status => status.Pooling is { Waiting: 1 });
        }
    }
}
