using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Adoption;

/// <summary>
/// A namespace is lost but for its disks, and its objects are created again as Velero does it: without uid, owners and status. The order
/// is random; <c>REDOUBT_TEST_SEED</c> repeats one.
/// </summary>
public sealed class NamespaceRestoreTests(InstalledFixture installed)
{
    private const string Rows = "SELECT string_agg(id::text, ',' ORDER BY id) FROM orders";
    private const string Resources = "dbc,dbb,dbsnap,dbstream", Parts = "pods,pvc,secrets,configmaps,services,sa,netpol,pdb";
    private readonly Database _shop = new(installed.Target, $"{installed.Namespace}-adoption", "shop");

    private Target Target => installed.Target;

    [Fact]
    public async Task Every_row_snapshot_and_stream_position_outlives_its_object()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_TEST_SEED"), CultureInfo.InvariantCulture, out int given)
            ? given : Random.Shared.Next();
        await Target.MakeNamespaceAsync(_shop.Namespace);
        try
        {
            await FillAsync();
            await LiveAsync(new Random(seed));
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"Seed {seed}: {e.Message}\n{await Target.DescribeNamespaceAsync(_shop.Namespace)}", e);
        }

        await _shop.DeleteNamespaceAsync();
        await _shop.NamespaceIsGoneAsync();
    }

    private static void Remove(JsonNode? from, params string[] keys) => Array.ForEach(keys, key => from?.AsObject().Remove(key));

    private static JsonNode AsRestored(JsonNode saved, bool ofOldRelease)
    {
        var (value, kind) = (saved.DeepClone(), (string?)saved["kind"]);
        var metadata = value["metadata"]!;
        Remove(value, "status");
        Remove(metadata, "uid", "resourceVersion", "generation", "creationTimestamp", "ownerReferences");
        Remove(metadata["annotations"], "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller");
        Remove((string?)value["spec"]?["clusterIP"] == "None" ? null : value["spec"], "clusterIP", "clusterIPs", "nodeName");
        if (ofOldRelease)
        {
            Remove(metadata["annotations"], "redoubt.dev/record", "redoubt.dev/snapshots-v1");
            Remove(kind == "DatabaseSnapshot" ? metadata : null, "finalizers");
        }

        return value;
    }

    /// <summary>The kept volume has the rows 1 and 2, the present one 1, 3 and 4, and the branch 1, 3 and 100.</summary>
    private async Task FillAsync()
    {
        await _shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {gateway: {instances: 1}, storage: {copies: 1, size: 1Gi}, postgres: {parameters: {wal_level: logical}}}
            """);
        await _shop.IsWholeAsync();
        await _shop.SqlAsync("CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)");
        await _shop.PluginAsync("snapshot", "shop", "first");
        await _shop.SqlAsync("INSERT INTO orders VALUES (2)");
        await _shop.PatchAsync("""{"restoreTo": {"id": "once", "snapshot": "first"}}""");
        await _shop.UntilAsync("the restore", async () => (bool?)(await _shop.ReadAsync())["status"]!["restore"]?["copied"] == true);
        await _shop.IsWholeAsync();
        await _shop.SqlAsync("INSERT INTO orders VALUES (3)");
        await _shop.PluginAsync("snapshot", "shop", "second");
        await _shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseBranch
            metadata: {name: pr-1}
            spec: {cluster: shop, reset: once, script: {sql: "DELETE FROM orders WHERE id >= 100"}}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: events}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: ChangeStream
            metadata: {name: sales}
            spec:
              cluster: shop
              folder: {claimName: events}
              resources: {requests: {cpu: 10m, memory: 64Mi}}
              reader: {resources: {requests: {cpu: 10m, memory: 64Mi}}}
            """);
        await InBranchAsync("pr-1", "INSERT INTO orders VALUES (100)");
        await HasEventsAsync("r1,r3");
        await _shop.SqlAsync("INSERT INTO orders VALUES (4)");
        await HasEventsAsync("r1,r3,c4");
    }

    private async Task LiveAsync(Random random)
    {
        string undo = (string)(await _shop.ReadAsync())["status"]!["restore"]!["before"]!;
        var (before, rows, events) = (await IdentitiesAsync(), "1,3,4", "r1,r3,c4");
        foreach (var (ofOldRelease, row) in ((bool, int)[])[(true, 5), (false, 6)])
        {
            await RecreateAsync(random, ofOldRelease);
            await _shop.IsWholeAsync();
            await ClusterWait.UntilAsync($"the objects to have\n{before}", async () => await IdentitiesAsync() == before, IdentitiesAsync);
            Assert.Equal("1,3,100", await InBranchAsync("pr-1", Rows));
            Assert.Equal(rows += $",{row}", await _shop.SqlAsync($"INSERT INTO orders VALUES ({row}); {Rows}"));
            await HasEventsAsync(events += $",c{row}");
            Assert.Equal(1L, await _shop.SqlAsync("SELECT count(*) FROM pg_replication_slots"));
        }

        await _shop.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseBranch
            metadata: {name: then}
            spec: {cluster: shop, snapshot: second}
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: undone}
            spec: {storage: {copies: 1, size: 1Gi}, bootstrap: {snapshot: {name: {{undo}} } } }
            """);
        Assert.Equal("1,3", await InBranchAsync("then", Rows));
        var undone = new Database(Target, _shop.Namespace, "undone");
        await undone.IsWholeAsync();
        Assert.Equal("1,2", await undone.SqlAsync(Rows));

        await _shop.DeleteAsync("databasesnapshots", "first");
        await _shop.DeleteAsync("databasesnapshots", undo);
        await _shop.DeleteAsync("changestreams", "sales");
        Assert.Equal(0L, await _shop.SqlAsync("SELECT count(*) FROM pg_replication_slots"));
        await _shop.UntilAsync("the kept volume to go", async () => !(await _shop.ClaimsAsync()).Contains("shop-storage-0"));
    }

    private async Task RecreateAsync(Random random, bool ofOldRelease)
    {
        JsonNode[] saved = [.. (await ListAsync($"{Resources},{Parts}")).Where(o => o["metadata"]!["deletionTimestamp"] is null)];
        var disks = saved.Select(o => (string?)o["spec"]?["volumeName"]).OfType<string>().ToList();
        await PatchDisksAsync("""{"persistentVolumeReclaimPolicy": "Retain"}""");

        // The operator must not see the loss, which would be an order. It ignores a cluster that another one has claimed.
        await KubectlAsync("annotate", "dbc", "shop", "--overwrite", $"redoubt.dev/operator=nobody {DateTime.UtcNow:s}Z");
        await _shop.IsDescribedAsync("TwoOperators");
        foreach (string kinds in (string[])["dbb,dbsnap,dbstream", "dbc"])
        {
            await KubectlAsync("delete", kinds, "--all", "--wait=false");
            string[] names = [.. (await ListAsync(kinds)).Select(o => $"{o["kind"]}/{o["metadata"]!["name"]}")];
            await KubectlAsync(["patch", .. names, "--type=merge", "-p", """{"metadata": {"finalizers": null}}"""]);
        }

        await KubectlAsync("delete", "pods", "--all", "--grace-period=1", "--wait=false");
        await _shop.DeleteNamespaceAsync();
        await _shop.NamespaceIsGoneAsync();
        await Target.MakeNamespaceAsync(_shop.Namespace);
        await PatchDisksAsync("""{"claimRef": {"uid": null, "resourceVersion": null}}""");
        random.Shuffle(saved);

        // As in Velero, an object that exists or is refused does not stop the others.
        await Target.KubectlAsync(
            string.Join('\n', saved.Select(o => AsRestored(o, ofOldRelease).ToJsonString())), "create", "--validate=false", "-f", "-");
        await ClusterWait.UntilAsync(
            "the claims to have their disks",
            async () => (await Target.Client.ListNamespacedPersistentVolumeClaimAsync(_shop.Namespace)).Items
                .Count(claim => claim.Status.Phase == "Bound" && disks.Contains(claim.Spec.VolumeName)) == disks.Count,
            () => KubectlAsync("get", "pvc,pv"));
        await PatchDisksAsync("""{"persistentVolumeReclaimPolicy": "Delete"}""");

        Task PatchDisksAsync(string spec) => Task.WhenAll(disks.Select(
            disk => Target.Client.PatchPersistentVolumeAsync(
                new V1Patch($$"""{"spec": {{spec}} }""", V1Patch.PatchType.MergePatch), disk)));
    }

    private async Task<string> IdentitiesAsync()
    {
        var text = new StringBuilder();
        foreach (string plural in (string[])["databaseclusters", "databasebranches", "databasesnapshots", "changestreams"])
        {
            foreach (string name in await _shop.NamesAsync(plural))
            {
                var status = (await _shop.ReadAsync(plural, name))["status"];
                text.AppendLine(
                    string.Join(' ', name, status?["volumeId"], status?["lsn"], status?["pin"], status?["time"], status?["slot"]));
            }
        }

        return text.AppendJoin(' ', await _shop.ClaimsAsync()).ToString();
    }

    private async Task<string?> InBranchAsync(string branch, string sql)
    {
        await _shop.IsReadyAsync("databasebranches", branch);
        await _shop.BranchServiceAnswersAsync();
        var secret = (await Target.Client.ReadNamespacedSecretAsync($"{branch}-app", _shop.Namespace)).Data
            .ToDictionary(d => d.Key, d => Encoding.UTF8.GetString(d.Value));
        var (host, port) = (await Target.ReachAsync(_shop.Namespace, secret["host"].Split('.')[0]))!.Value;
        await using var connection = new NpgsqlConnection(
            $"Host={host};Port={port};Username={secret["username"]};Password={secret["password"]};Database={secret["dbname"]};"
            + "SslMode=Require;Pooling=false;Timeout=120");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return (string?)await command.ExecuteScalarAsync();
    }

    /// <summary>Waits for exactly these operations and ids, so that a repeated or a missing event fails.</summary>
    private async Task HasEventsAsync(string wanted)
    {
        await _shop.IsReadyAsync("changestreams", "sales");
        await ClusterWait.UntilAsync($"the events {wanted}", async () => await EventsAsync() == wanted, EventsAsync);

        async Task<string> EventsAsync()
        {
            string pod = $"pod/{(await _shop.ReadAsync("changestreams", "sales"))["status"]!["pod"]}";
            string text = await KubectlAsync(
                "exec", pod, "-c", "stream", "--", "cat", "/var/lib/redoubt/events/sales/sales.public.orders.jsonl");
            var changes = text.Split('\n').SkipLast(1).Where(line => line is ['{', .., '}']).Select(line => JsonNode.Parse(line)!);
            return string.Join(',', changes.Select(change => $"{change["op"]}{change["after"]!["id"]}"));
        }
    }

    private async Task<IEnumerable<JsonNode>> ListAsync(string kinds) =>
        JsonNode.Parse(await KubectlAsync("get", kinds, "-o", "json"))!["items"]!.AsArray().OfType<JsonNode>();

    private Task<string> KubectlAsync(params string[] arguments) => Target.KubectlAsync(null, ["-n", _shop.Namespace, .. arguments]);
}
