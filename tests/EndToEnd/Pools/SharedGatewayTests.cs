using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Pools;

/// <summary>Clusters behind the gateways of their pool.</summary>
[Collection(Collections.Alone)]
public sealed class SharedGatewayTests(InstalledFixture installed, ITestOutputHelper output)
{
    private Target Target => installed.Target;

    [Fact]
    public Task Sleepers_have_no_pod_and_only_their_own_clients_wake_them() => RunAsync("asleep", pool => SleepAsync(pool, clusters: 2));

    [Fact]
    [Soak]
    public Task So_do_twenty() => RunAsync("twenty", pool => SleepAsync(pool, clusters: 20));

    [Fact]
    [Soak]
    public Task A_cluster_comes_and_goes_and_undo_branch_restore_and_upgrade_work() => RunAsync("behind", async pool =>
    {
        var shop = await pool.AddAsync("shop", $"postgres: {{version: 17}}, gateway: {{pool: {{size: 5}}}}, {pool.Storage()}");
        await shop.IsWholeAsync();
        await shop.PatchAsync("""{"gateway": {"shared": true}}""");
        await shop.UntilAsync("its own gateways to go", async () => await shop.PodsAsync("gateway") is []);
        await PsqlAsync(shop, "create table own (name text primary key); insert into own values ('shop')");
        await shop.PluginAsync("snapshot", "shop", "whole");
        await shop.PluginAsync("undo", "shop", await PsqlAsync(shop, "delete from own; select txid_current()"), "--apply");
        await shop.PluginAsync("branch", "create", "dev");
        Assert.Equal("shop!", await PsqlAsync(shop, "update own set name = name || '!' returning name", "--branch", "dev"));
        Assert.Equal("shop", await PsqlAsync(shop, "delete from own returning name"));
        await shop.DeleteAsync("databasebranches", "dev");
        await shop.PluginAsync("restore", "shop", "--in-place", "--snapshot", "whole");

        await using (var session = await ConnectAsync(pool, shop))
        {
            await shop.UntilAsync("its pool", async () => (await shop.ReadAsync())["status"]!["gateway"]!["pooling"]?["pools"]
                ?.AsArray().Count > 0);
            await shop.PluginAsync("upgrade", "shop", "--postgres", "18", "--timeout", "10m");
            await using var command = new NpgsqlCommand("select name || left(current_setting('server_version'), 2) from own", session);
            Assert.Equal("shop18", await command.ExecuteScalarAsync());
        }

        await shop.PatchAsync("""{"gateway": {"shared": null}}""");
        await pool.UntilAsync("the pool's gateways to go", async () => await GatewaysAsync(pool) is []);
        await using var own = await shop.ConnectPatientlyAsync(service: "gateway");
    });

    [Fact]
    [Soak]
    public Task Objects_that_are_restored_beside_their_cluster_do_not_open_its_volume() => RunAsync("beside", async pool =>
    {
        var shop = await pool.AddAsync("shop", $"gateway: {{shared: true}}, {pool.Storage()}");
        await shop.IsWholeAsync();
        string before = await PsqlAsync(shop, "select pg_postmaster_start_time()");
        const string Kinds = "serviceaccounts,secrets,configmaps,services,endpointslices,poolclaims,pods";
        foreach (string[] what in (string[][])[[Kinds, "-l", "redoubt.dev/cluster=shop"], ["dbc"]])
        {
            var backup = JsonNode.Parse(await Target.KubectlAsync(null, ["-n", shop.Namespace, "get", .. what, "-o", "json"]))!;
            foreach (var item in backup["items"]!.AsArray())
            {
                Array.ForEach(["namespace", "uid", "resourceVersion", "ownerReferences"], key => item!["metadata"]!.AsObject().Remove(key));
                if ((string?)item!["spec"]?["clusterIP"] is not (null or "None"))
                {
                    Array.ForEach(["clusterIP", "clusterIPs"], key => item["spec"]!.AsObject().Remove(key));
                }
            }

            await Target.KubectlAsync(backup.ToJsonString(), "-n", pool.Namespace, "create", "--validate=false", "-f", "-");
            foreach (var claim in backup["items"]!.AsArray().Where(item => (string?)item!["kind"] == "PoolClaim"))
            {
                await pool.KubectlAsync(
                    "patch", "poolclaim", (string)claim!["metadata"]!["name"]!, "--subresource=status", "--type=merge", "-p",
                    $"status: {claim["status"]!.ToJsonString()}");
            }
        }

        var copy = new Database(Target, pool.Namespace, "shop");
        await copy.IsDescribedAsync("waits for StoragePool .* belongs to other claims");
        await copy.UntilAsync("its pod to end", async () => await copy.PodsAsync() is [{ Status.Phase: "Failed" }]);
        var secret = await Target.Client.ReadNamespacedSecretAsync("shop-app", pool.Namespace);
        Assert.Contains($"@shop-gateway.{pool.Namespace}.svc:", Encoding.UTF8.GetString(secret.Data["uri"]), StringComparison.Ordinal);
        Assert.Equal(before, await PsqlAsync(shop, "select pg_postmaster_start_time()"));
        Assert.Equal("55P02", (await Assert.ThrowsAsync<PostgresException>(() => shop.SqlAsync("set redoubt.cluster = 'a/b'"))).SqlState);
    });

    private static async Task<string> PsqlAsync(Database database, string sql, params string[] more) =>
        (await database.PluginAsync(["psql", database.Name, .. more, "--", "-qAtc", sql])).Trim();

    private static async Task<List<V1Pod>> GatewaysAsync(Pool pool) =>
        [.. (await pool.PodsAsync()).Where(pod => pod.GetLabel("redoubt.dev/role") == "gateway")];

    private static async Task<Database> AddSleeperAsync(Pool pool, int number)
    {
        var database = await pool.AddAsync($"db{number}", $"gateway: {{shared: true, releasePodAfter: 1s}}, {pool.Storage()}");
        await database.IsWholeAsync();
        await PsqlAsync(database, $"create table own as select '{database.Name}' as name");
        await database.PluginAsync("sleep", database.Name);
        return database;
    }

    private async Task SleepAsync(Pool pool, int clusters)
    {
        await pool.PatchAsync("""{"overcommit": 2}""");
        List<Database> all = [];
        foreach (int[] some in Enumerable.Range(0, clusters).Chunk(2))
        {
            all.AddRange(await Task.WhenAll(some.Select(number => AddSleeperAsync(pool, number))));
        }

        string ns = all[0].Namespace;
        await pool.UntilAsync("all pods to go", async () => await PodsAsync() is []);
        await pool.UntilAsync("all logins", async () =>
            (await Target.Client.ListNamespacedSecretAsync(ns, labelSelector: "redoubt.dev/role=gateway")).Items.Count == clusters);
        await Target.KillOperatorAsync();
        await pool.KubectlAsync("delete", "pods", "-l", "redoubt.dev/role=gateway");
        await pool.UntilAsync("new gateways", async () => (await GatewaysAsync(pool)).Count(Pods.Serves) == 2);
        await pool.UntilAsync("a refusal without a name", async () =>
            await Record.ExceptionAsync(() => ConnectAsync(pool, all[0], "Options=")) is PostgresException { SqlState: "08004" });
        await Assert.AllAsync(all, async one =>
            Assert.Equal("28P01", (await Assert.ThrowsAsync<PostgresException>(() => ConnectAsync(pool, one, "Password=x"))).SqlState));
        Assert.Empty(await PodsAsync());

        // Reading the load history wakes nothing, and leaves no pod.
        var load = JsonNode.Parse(await all[0].PluginAsync("load", all[0].Name, "--since", "1h", "-o", "json"))!;
        Assert.NotEmpty(load["instances"]!.AsArray());
        await pool.UntilAsync("the reading pod to go", async () => await PodsAsync() is []);

        foreach (var (before, one) in all.Take(5).Index())
        {
            var took = Stopwatch.StartNew();
            await using var session = await ConnectAsync(pool, one);
            output.WriteLine($"{one.Name} woke in {took.Elapsed.TotalSeconds:0.0} s");
            Assert.Equal(one.Name, await PsqlAsync(one, "update own set name = name returning name"));
            Assert.Equal(before + 1, (await PodsAsync()).Count);
        }

        async Task<IList<V1Pod>> PodsAsync() => (await Target.Client.ListNamespacedPodAsync(ns)).Items;
    }

    private async Task<NpgsqlConnection> ConnectAsync(Pool pool, Database database, string settings = "")
    {
        var secret = (await Target.Client.ReadNamespacedSecretAsync($"{database.Name}-app", database.Namespace)).Data
            .ToDictionary(each => each.Key, each => Encoding.UTF8.GetString(each.Value));
        var (host, port) = (await Target.ReachAsync(pool.Namespace, "shared-gateways"))!.Value;
        var connection = new NpgsqlConnection(
            $"Host={host};Port={port};Username={secret["username"]};Password={secret["password"]};Database={secret["dbname"]};"
            + $"Pooling=false;Timeout=120;SSL Mode=Require;Options=-c redoubt.cluster={database.Namespace}/{database.Name};{settings}");
        await connection.OpenAsync();
        return connection;
    }

    private Task RunAsync(string purpose, Func<Pool, Task> test) => Pool.WithAsync(Target, $"{installed.Namespace}-{purpose}", test);
}
