using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Streams;

/// <summary>
/// The life of a change stream with real storage, computes and pods. It writes to a folder, because librdkafka's mock cluster listens
/// only on loopback.
/// </summary>
public sealed class ChangeStreamTests(InstalledFixture installed)
{
    private const string EventFile = "/var/lib/redoubt/events/sales/sales.public.orders.jsonl";
    private const string Rows = "SELECT string_agg(id || '=' || total, ',' ORDER BY id) FROM orders";
    private const string Leftovers = "SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)";

    private Target Target => installed.Target;

    [Fact]
    public async Task Events_equal_the_table_through_a_failover_and_a_killed_pod_and_deletion_drops_the_slot()
    {
        var shop = new Database(Target, $"{installed.Namespace}-streams", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {storage: {copies: 1, size: 1Gi}, deletionPolicy: Delete}
            """);
        await shop.IsWholeAsync();
        await shop.SqlAsync("CREATE TABLE orders (id int PRIMARY KEY, total int); INSERT INTO orders SELECT generate_series(1, 100), 0");
        try
        {
            await LiveAsync(shop);
        }
        catch (Exception e)
        {
            var story = new StringBuilder(await KubectlAsync(shop, "describe", "dbstream"));
            foreach (var pod in await PodsAsync(shop))
            {
                story.AppendLine(await KubectlAsync(shop, "logs", pod.Name(), "--all-containers", "--prefix", "--tail=40"));
            }

            throw new InvalidOperationException($"{e.Message}\n{story}\n{await shop.StoryAsync()}", e);
        }

        await shop.DeleteNamespaceAsync();
    }

    /// <summary>Updates each row once, deletes one and inserts one, so that every version of a row is distinct.</summary>
    private static Task<object?> WriteAsync(Database shop, int round) => shop.SqlAsync(
        $"UPDATE orders SET total = total + 1; DELETE FROM orders WHERE id = {round}; INSERT INTO orders VALUES ({1000 + round}, 0)");

    /// <summary>The rows that the events leave. An event that is repeated, missing or out of order fails the test.</summary>
    private static string Fold(IEnumerable<string> lines)
    {
        var rows = new SortedDictionary<int, int>();
        foreach (string line in lines)
        {
            var change = JsonNode.Parse(line)!;
            var after = change["after"];
            int id = (int)(after ?? change["before"])!["id"]!;
            bool fits = (string?)change["op"] switch
            {
                "r" or "c" => rows.TryAdd(id, (int)after!["total"]!),
                "u" => rows.ContainsKey(id) && ++rows[id] == (int)after!["total"]!,
                "d" => rows.Remove(id),
                _ => false,
            };
            Assert.True(fits, $"This event does not follow the earlier ones: {line}");
        }

        return string.Join(',', rows.Select(row => $"{row.Key}={row.Value}"));
    }

    private async Task LiveAsync(Database shop)
    {
        Assert.Contains("changestream.redoubt.dev/sales created", await shop.ApplyAsync("""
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
            """));

        // The primary restarts for wal_level first.
        await shop.IsReadyAsync("changestreams", "sales");
        await shop.IsWholeAsync();
        await WriteAsync(shop, 1);
        await EventsEqualTheTableAsync(shop);
        Assert.Equal(2L, await shop.SqlAsync(Leftovers));

        await WriteAsync(shop, 2);
        string primary = (string)(await shop.ReadAsync())["status"]!["primary"]!;
        await Target.KillAsync(shop.Namespace, primary);
        await Target.KillAsync(shop.Namespace, (await PodsAsync(shop)).Single().Name());
        await shop.UntilAsync(
            "another primary", async () => (string?)(await shop.ReadAsync())["status"]!["primary"] is { } next && next != primary);
        await shop.IsWholeAsync();
        await WriteAsync(shop, 3);
        await EventsEqualTheTableAsync(shop);

        // The kubelet has restarted the containers; now the operator has to make a pod.
        await KubectlAsync(shop, "delete", "pod", (await PodsAsync(shop)).Single().Name(), "--wait=false");
        await WriteAsync(shop, 4);
        await shop.UntilAsync("another pod of the stream", async () => await PodsAsync(shop) is [var pod] && pod.Serves());
        await WriteAsync(shop, 5);
        await EventsEqualTheTableAsync(shop);
        Assert.Equal(0, (int?)(await shop.ReadAsync())["status"]!["replicas"] ?? 0);

        await KubectlAsync(shop, "delete", "pvc", "events", "--wait=false");
        await shop.DeleteAsync("changestreams", "sales");
        Assert.Equal(0L, await shop.SqlAsync(Leftovers));
    }

    private async Task EventsEqualTheTableAsync(Database shop)
    {
        string table = (string)(await shop.SqlAsync(Rows))!, said = "";
        await ClusterWait.UntilAsync(
            $"the events to equal {table}",
            async () =>
            {
                if ((await PodsAsync(shop)).FirstOrDefault(Pods.Serves) is not { } pod)
                {
                    return false;
                }

                // Only whole events: the last may be half written, and kubectl's own errors are in the same text.
                said = await KubectlAsync(shop, "exec", pod.Name(), "-c", "stream", "--", "cat", EventFile);
                return Fold(said.Split('\n').SkipLast(1).TakeWhile(l => l.StartsWith('{') && l.EndsWith('}'))) == table;
            },
            () => Task.FromResult($"They end with: {said[Math.Max(0, said.Length - 1000)..]}"));
    }

    private Task<string> KubectlAsync(Database shop, params string[] arguments) =>
        Target.KubectlAsync(null, ["-n", shop.Namespace, .. arguments]);

    private async Task<IList<V1Pod>> PodsAsync(Database shop) =>
        (await Target.Client.ListNamespacedPodAsync(shop.Namespace, labelSelector: "redoubt.dev/stream=sales")).Items;
}
