using System.Globalization;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Resizing;

/// <summary>
/// One small cluster gets more disk, more CPU and more replicas while it serves. It runs by itself: its volume is so small that an
/// operator which another test has killed would come back too late.
/// </summary>
[Collection(Collections.Timed)]
public sealed class GrowthTests(InstalledFixture installed)
{
    private const int FirstMiB = 256;
    private const string Limit = "1800Mi";

    /// <summary>4 MiB that no page compresses, four rows to a page.</summary>
    private const string Tables = """
        create table seed (b bytea); alter table seed alter b set storage plain; create table load (like seed including storage);
        insert into seed select string_agg(sha512(float8send(random())), '')
          from generate_series(1, 2048) g, generate_series(1, 31) h group by g
        """;

    private Target Target => installed.Target;

    [Fact]
    public async Task Volumes_grow_under_a_load_up_to_their_limit_and_CPU_and_replicas_change_without_a_failed_statement()
    {
        _ = Target.Local;
        var database = new Database(Target, $"{installed.Namespace}-growth", "growth");
        await Target.MakeNamespaceAsync(database.Namespace);
        Assert.Contains("growth created", await database.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: growth}
            spec:
              deletionPolicy: Delete
              compute: {cacheSize: 2Gi, resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {cpu: "2"} } }
              storage:
                copies: 1
                storageClassName: {{LimitedVolumes.ClassName}}
                size: {{FirstMiB}}Mi
                autoGrow: {limit: {{Limit}}, step: 100%}
            """));
        try
        {
            await database.IsWholeAsync();

            // It ends with any restart of PostgreSQL.
            await using var session = await database.ConnectPatientlyAsync();
            var storage = Assert.Single(await database.PodsAsync("storage"));
            await LoadAsync(database, session);
            await StopAtLimitAsync(database, storage);
            await ResizeAsync(database);
            await ScaleAsync(database);
            Assert.Equal(1, await AskAsync(session, "select 1"));
            var now = Assert.Single(await database.PodsAsync("storage"));
            Assert.Equal((storage.Uid(), 0), (now.Uid(), now.Status.ContainerStatuses[0].RestartCount));
        }
        finally
        {
            await database.DeleteNamespaceAsync();
        }
    }

    private static async Task<object?> AskAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>At most 10 MiB/s, which would fill the first volume within 20 s.</summary>
    private static async Task LoadAsync(Database database, NpgsqlConnection session)
    {
        await AskAsync(session, Tables);
        while ((long)(await AskAsync(session, "select pg_relation_size('load')"))! < (4L * FirstMiB) << 20)
        {
            await AskAsync(session, "insert into load select * from seed; select pg_sleep(0.4)");
        }

        await database.UntilAsync(
            "the size in the status", async () => (string?)(await database.ReadAsync())["status"]!["storageSize"] == Limit);
        Assert.Equal($"{FirstMiB}Mi", (string?)(await database.ReadAsync())["spec"]!["storage"]!["size"]);
    }

    private async Task StopAtLimitAsync(Database database, V1Pod storage)
    {
        var claim = await Target.Client.ReadNamespacedPersistentVolumeClaimAsync(storage.Name(), database.Namespace);
        string file = (await Target.Client.ReadPersistentVolumeAsync(claim.Spec.VolumeName)).Spec.Local.Path + "/foreign";
        const string Fill = """fallocate -l "$(($(df --output=avail "${0%/*}" | tail -1) - 250000))K" "$0" """;
        await Target.Local.OnNodeAsync(storage.Spec.NodeName, "sh", "-c", Fill, file);
        await database.UntilAsync(
            "the limit to matter", async () => (await database.ConditionAsync("Degraded")).Reason == "VolumeLimitReached");
        Assert.Equal("False", (await database.ConditionAsync("VolumesCanGrow")).Status);
        await database.IsDescribedAsync("Warning +VolumeLimitReached");
        Assert.Contains($"reached their limit of {Limit}", await database.PluginAsync("status", database.Name));
        claim = await Target.Client.ReadNamespacedPersistentVolumeClaimAsync(storage.Name(), database.Namespace);
        Assert.Equal(Limit, claim.Spec.Resources.Requests["storage"].ToString());
        await Target.Local.OnNodeAsync(storage.Spec.NodeName, "rm", file);
    }

    private async Task ResizeAsync(Database database)
    {
        const string Quota = "cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu/cpu.cfs_quota_us";
        var primary = Assert.Single(await database.PodsAsync("compute"));
        await database.PatchAsync("""{"compute": {"resources": {"requests": {"cpu": "100m"}, "limits": {"cpu": "1500m"}}}}""");
        await database.IsDescribedAsync("ComputeResized");
        Assert.Contains(
            "150000", await Target.KubectlAsync(null, "-n", database.Namespace, "exec", primary.Name(), "--", "sh", "-c", Quota));
    }

    /// <summary>Without metrics, Kubernetes' autoscaler still keeps the number within its bounds.</summary>
    private async Task ScaleAsync(Database database)
    {
        string example = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", "autoscaling-hpa.yaml"));
        await Target.KubectlAsync(null, "-n", database.Namespace, "scale", "dbc", database.Name, "--replicas", "1");
        await BoundAsync(1);
        await (await database.ConnectPatientlyAsync(service: "ro")).DisposeAsync();
        using var stop = new CancellationTokenSource();
        var reading = ReadAsync(database, stop.Token);
        await BoundAsync(3);

        // A transaction on each replica, which stays open until two of them are being deleted.
        var open = new Dictionary<string, NpgsqlConnection>();
        await database.UntilAsync("a session on each replica", async () =>
        {
            var connection = await database.ConnectAsync(service: "ro");
            if (!open.TryAdd((string)(await AskAsync(connection, "begin; select host(inet_server_addr())"))!, connection))
            {
                await connection.DisposeAsync();
            }

            return open.Count == 3;
        });
        await BoundAsync(1);
        await Task.WhenAll(open.Values.Select(async connection =>
        {
            // Longer than a replica without clients stays.
            await using (connection)
            {
                Assert.Equal(2048L, await AskAsync(connection, "select count(*) from seed, pg_sleep(8); commit"));
            }
        }));
        await database.UntilAsync("two replicas to be gone", async () => (await database.PodsAsync("replica")).Count == 1);
        await stop.CancelAsync();
        Assert.True(await reading > 10);

        async Task BoundAsync(int replicas)
        {
            string count = replicas.ToString(CultureInfo.InvariantCulture);
            Assert.Contains("horizontalpodautoscaler.autoscaling/growth ", await database.ApplyAsync(example.Split("---\n")[^1]
                .Replace("catalog", database.Name).Replace("minReplicas: 1", $"minReplicas: {count}")
                .Replace("maxReplicas: 5", $"maxReplicas: {count}")));
            await database.UntilAsync(
                $"{count} replicas", async () => (string?)(await database.ReadAsync())["status"]!["replicasReady"] == $"{count}/{count}");
        }
    }

    /// <returns>How many reads there were, each on a connection of its own. The first that fails ends them.</returns>
    private static async Task<int> ReadAsync(Database database, CancellationToken stop)
    {
        int reads = 0;
        for (; !stop.IsCancellationRequested; reads++)
        {
            await using var connection = await database.ConnectAsync(service: "ro");
            Assert.Equal(true, await AskAsync(connection, "select pg_is_in_recovery() from pg_sleep(0.25)"));
        }

        return reads;
    }
}
