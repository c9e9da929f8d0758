using System.Net.Sockets;
using Npgsql;
using static Redoubt.Cluster.Tests.Branches.BranchCluster;

namespace Redoubt.Cluster.Tests.Branches;

/// <summary>No SQL on what a branch has inherited reaches the servers that its parent uses.</summary>
[Collection<SharedBranchCluster>]
public sealed class BranchOutboundTests(BranchCluster cluster)
{
    private const string Closed = "closed";
    private const string Write = "INSERT INTO remote VALUES (1)";

    [Fact]
    public async Task Inherited_subscriptions_leave_the_publishers_slots_alone_even_when_connections_are_allowed()
    {
        await using var publisher = await StockServer.StartAsync();
        await publisher.ExecuteAsync("CREATE TABLE orders (i int); CREATE PUBLICATION p FOR TABLE orders; CREATE PUBLICATION empty");
        string connection = $"CONNECTION '{publisher.ConnectionInfo}' PUBLICATION";
        await cluster.ParentAsync("CREATE TABLE orders (i int)");
        await cluster.ParentAsync($"CREATE DATABASE {Closed}");

        // Both are paused, so that no worker of the parent keeps their slots from being dropped.
        await cluster.ParentAsync($"CREATE SUBSCRIPTION paused {connection} p WITH (enabled = false)");
        await InParentAsync($"CREATE SUBSCRIPTION hidden {connection} empty WITH (enabled = false)");
        await cluster.ParentAsync($"ALTER DATABASE {Closed} ALLOW_CONNECTIONS false");
        string? tableSlot = await cluster.ParentAsync(
            "SELECT format('pg_%s_sync_%s_%s', srsubid, srrelid, system_identifier) FROM pg_subscription_rel, pg_control_system()");
        await publisher.ExecuteAsync($"SELECT pg_create_logical_replication_slot('{tableSlot}', 'pgoutput')");

        string uri = await cluster.CreateAsync("tidy");
        await TidyAsync();
        await cluster.OnAsync("branch", "reset", "tidy");
        await TidyAsync();

        await cluster.DeleteAsync("tidy");
        await cluster.ParentAsync($"ALTER DATABASE {Closed} ALLOW_CONNECTIONS true");
        await InParentAsync("DROP SUBSCRIPTION hidden");
        await cluster.ParentAsync("DROP SUBSCRIPTION paused");
        Assert.Equal(0, await publisher.CountAsync("SELECT count(*) FROM pg_replication_slots"));
        await cluster.ParentAsync($"DROP DATABASE {Closed} WITH (FORCE)");
        await cluster.ParentAsync("DROP TABLE orders");

        Task InParentAsync(string sql) => cluster.Clusters.SqlAsync(Name, sql, Closed);

        async Task TidyAsync()
        {
            await AllowAsync(uri, "*");
            foreach (string change in (string[])["ENABLE", "REFRESH PUBLICATION", "SET PUBLICATION empty", "SET (failover = true)"])
            {
                var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, $"ALTER SUBSCRIPTION paused {change}"));
                Assert.Equal(PostgresErrorCodes.ObjectNotInPrerequisiteState, refusal.SqlState);
            }

            await SqlAsync(uri, "DROP SUBSCRIPTION paused");
            await SqlAsync(uri, $"ALTER DATABASE {Closed} ALLOW_CONNECTIONS true");
            await SqlAsync(uri, "DROP SUBSCRIPTION hidden", c => c.Database = Closed);
            Assert.Equal(3, await publisher.CountAsync("SELECT count(*) FROM pg_replication_slots WHERE NOT failover"));
        }
    }

    [Fact]
    public async Task A_branch_connects_only_to_what_its_own_superuser_has_allowed()
    {
        await using var outside = await StockServer.StartAsync();
        await outside.ExecuteAsync("CREATE TABLE remote (i int)");
        int port = outside.Postgres.Port;
        await cluster.ParentAsync($"""
            CREATE EXTENSION postgres_fdw; CREATE EXTENSION dblink; CREATE ROLE visitor;
            CREATE SERVER outside FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '{port}', dbname 'postgres');
            CREATE USER MAPPING FOR postgres SERVER outside OPTIONS (user 'postgres');
            CREATE FOREIGN TABLE remote (i int) SERVER outside; {Write}
            """);
        string[] writes =
            [Write, $"SELECT dblink_exec('outside', '{Write}')", $"SELECT dblink_exec('{outside.ConnectionInfo}', '{Write}')"];
        string uri = await cluster.CreateAsync("fenced");
        await AssertClosedAsync(uri);
        await SqlAsync(uri, Program(await SqlAsync(uri, "SHOW port")));
        string[] mistakes =
        [
            "SET redoubt.outbound = on", "SET redoubt.outbound = 'a:99999'", "ALTER ROLE ALL SET redoubt.outbound = '*'",
            $"SET redoubt.outbound = '* for {Guid.NewGuid()}'", "SET ROLE visitor; SET redoubt.outbound = '*'",
        ];
        foreach (string mistake in mistakes)
        {
            await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, mistake));
        }

        await AllowAsync(uri, $"127.0.0.1:{await cluster.ParentAsync("SHOW port")}");
        await AssertClosedAsync(uri);
        await AllowAsync(uri, $"[::1]:1, localhost:{port}");
        await cluster.DrillAsync("wipe", "branch-fenced");
        foreach (string write in writes.Append(Program($"{port}")))
        {
            await SqlAsync(uri, write);
        }

        await AssertClosedAsync(await cluster.CreateAsync("fenced-child", "--from", "fenced"));
        await cluster.DeleteAsync("fenced-child");
        await cluster.OnAsync("branch", "reset", "fenced");
        await AssertClosedAsync(uri);
        Assert.Equal(1 + writes.Length, await outside.CountAsync("SELECT count(*) FROM remote"));
        await cluster.DeleteAsync("fenced");
        await cluster.ParentAsync("DROP EXTENSION postgres_fdw, dblink CASCADE; DROP ROLE visitor");

        async Task AssertClosedAsync(string branch)
        {
            foreach (string write in writes)
            {
                var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(branch, write, c => c.IncludeErrorDetail = true));
                Assert.Contains("connects to no other server", refusal.Detail, StringComparison.Ordinal);
            }

            await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(branch, Program($"{port}")));
        }
    }

    [Fact]
    public async Task A_branch_leaves_its_parents_files_programs_and_sockets_alone()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-export-");
        try
        {
            folder.UnixFileMode |= UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
            string file = Path.Combine(folder.FullName, "orders.csv");
            await cluster.ParentAsync($"COPY (SELECT 'parent') TO '{file}'");
            string uri = await cluster.CreateAsync("exporter");
            await SqlAsync(uri, "SELECT lo_from_bytea(77, 'branch\n')");
            (string Sql, string Entry)[] writes =
            [
                ($"COPY (SELECT 'branch') TO '{file}'", folder.FullName),
                ($"SELECT lo_export(77, '{file}')", folder.FullName),
                ($"COPY (SELECT 'branch') TO PROGRAM 'cat >{file}'", "programs"),
            ];
            foreach (var (sql, entry) in writes)
            {
                var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, sql));
                Assert.Contains("until a superuser allows it", refusal.MessageText, StringComparison.Ordinal);
                Assert.Equal("parent\n", await File.ReadAllTextAsync(file));
                await SqlAsync(uri, $"SET redoubt.outbound = '{entry}'; {sql}");
                Assert.Equal("branch\n", await File.ReadAllTextAsync(file));
                await cluster.ParentAsync($"COPY (SELECT 'parent') TO '{file}'");
            }

            await SqlAsync(uri, $"COPY (SELECT 'branch') TO '{file}.new'");
            using var service = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            string socket = Path.Combine(folder.FullName, "service.sock");
            service.Bind(new UnixDomainSocketEndPoint(socket));
            File.SetUnixFileMode(socket, folder.UnixFileMode);
            service.Listen();
            string connect = "CREATE TEMP TABLE IF NOT EXISTS unused (i int); COPY unused FROM PROGRAM "
                + $"$$perl -MSocket -e 'socket(S, AF_UNIX, SOCK_STREAM, 0); connect(S, sockaddr_un(\"{socket}\")) or exit 1'$$";
            await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, connect));
            await SqlAsync(uri, $"SET redoubt.outbound = '{folder.FullName}'; {connect}");
            await cluster.DeleteAsync("exporter");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>A child process of the backend that connects to a port of this machine.</summary>
    private static string Program(string? port) =>
        $"CREATE TEMP TABLE IF NOT EXISTS unused (i int); COPY unused FROM PROGRAM 'bash -c \": <> /dev/tcp/127.0.0.1/{port}\"'";

    private static Task<string?> AllowAsync(string uri, string servers) =>
        SqlAsync(uri, $"SET redoubt.outbound = '{servers}'; ALTER ROLE ALL SET redoubt.outbound FROM CURRENT");
}
