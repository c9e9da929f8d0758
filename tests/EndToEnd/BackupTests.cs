using System.Diagnostics;
using Redoubt.Shared;

namespace Redoubt.EndToEnd;

/// <summary>The examples of backup, with a real server that speaks S3: a cluster and all of its volumes are deleted, and come back from there alone.</summary>
public sealed class BackupTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_cluster_whose_volumes_are_gone_comes_back_from_S3_as_it_was_at_a_snapshot()
    {
        await using var store = await Target.StartS3Async();
        var clock = Stopwatch.StartNew();
        var shop = new Database(Target, $"{installed.Namespace}-backup", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await SecretAsync(shop, "backups-key", $"key={new string('5', 64)}");
        await SecretAsync(shop, "backups", "AWS_ACCESS_KEY_ID=nobody", "AWS_SECRET_ACCESS_KEY=wrong");
        Assert.Contains("snapshotschedule.redoubt.dev/shop-nightly created", await shop.ApplyAsync(Example("scheduled-snapshots.yaml", store)));
        await shop.UntilAsync("the archive to be awaited", async () => (await shop.ConditionAsync("Ready")).Reason == "ArchiveUnchecked");
        await KubectlAsync(shop, "annotate", "dbc", "shop", "redoubt.dev/start-over=yes");
        await shop.IsWholeAsync();
        Console.WriteLine($"ready after {clock.Elapsed.TotalSeconds:0.0} s");

        // A store that refuses stops nothing and is said; the right keys are taken up by the pods that run.
        await shop.SqlAsync("create table orders as select i, md5(i::text) h from generate_series(1, 20000) i");
        await shop.UntilAsync(
            "the refusal to be reported",
            async () => await shop.ConditionAsync("Archiving") is { Status: "False", Reason: "ArchiveBehind" });
        await shop.UntilAsync("the search to be removed", async () => (await shop.PodsAsync("restore")).Count == 0);
        var pods = (await shop.PodsAsync()).Select(p => p.Metadata.Uid).ToList();
        await SecretAsync(shop, "backups", $"AWS_ACCESS_KEY_ID={S3Server.Key}", $"AWS_SECRET_ACCESS_KEY={S3Server.Key}");
        await shop.UntilAsync("archiving", async () => (await shop.ConditionAsync("Archiving")).Status == "True");
        Console.WriteLine($"archiving after {clock.Elapsed.TotalSeconds:0.0} s");

        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseSnapshot
            metadata: {name: before}
            spec: {cluster: shop}
            """);
        var lsn = "";
        await shop.UntilAsync("the snapshot", async () => (lsn = (string?)(await shop.ReadAsync("databasesnapshots", "before"))["status"]?["lsn"] ?? "").Contains('/'));
        await shop.SqlAsync("update orders set h = 'too late'");

        // A trial of its own from the snapshot, whose object may go at once: storage keeps what is needed.
        var trial = new Database(Target, shop.Namespace, "trial");
        await trial.ApplyAsync(OrdinaryWeekTests.Small.Replace("name: small", "name: trial") + "\n  bootstrap: {snapshot: {name: before}}");
        await trial.UntilAsync(
            "the restore to begin", async () => (string?)(await trial.ReadAsync())["status"]?["restore"]?["lsn"] == lsn);
        await shop.DeleteAsync("databasesnapshots", "before");
        await shop.UntilAsync(
            "the archive to pass the snapshot",
            async () => (string?)(await shop.ReadAsync())["status"]?["archive"]?["lsn"] is { } archived && Number(archived) > Number(lsn));
        Assert.Equal(pods, (await shop.PodsAsync()).Select(p => p.Metadata.Uid));
        Assert.DoesNotContain(S3Server.Key, await KubectlAsync(shop, "get", "dbc,dbsnap,pods,events,configmaps", "-o", "yaml"));
        Console.WriteLine($"archived after {clock.Elapsed.TotalSeconds:0.0} s");

        await trial.IsWholeAsync();
        Assert.Equal(20000L, await trial.SqlAsync("select count(*) from orders where h = md5(i::text)"));
        await trial.UntilAsync(
            "all pages to be copied", async () => (bool?)(await trial.ReadAsync())["status"]?["restore"]?["copied"] == true);
        Console.WriteLine($"a trial from the snapshot after {clock.Elapsed.TotalSeconds:0.0} s");

        await shop.DeleteAsync("databaseclusters", "shop");
        await KubectlAsync(shop, "delete", "pvc,secret", "-l", "redoubt.dev/cluster=shop");
        Assert.Equal("", await KubectlAsync(shop, "get", "pvc", "-l", "redoubt.dev/cluster=shop", "-o", "name"));
        var restored = new Database(Target, shop.Namespace, "shop-restored");
        await restored.ApplyAsync(Example("restore.yaml", store).Replace("time: \"2026-03-01T14:03:00+01:00\"", $"lsn: {lsn}"));
        await restored.IsWholeAsync();
        Console.WriteLine($"restored after {clock.Elapsed.TotalSeconds:0.0} s");
        Assert.Equal(20000L, await restored.SqlAsync("select count(*) from orders where h = md5(i::text)"));
        await restored.SqlAsync("insert into orders values (0, 'new')");
        await restored.UntilAsync(
            "all pages to be copied", async () => (bool?)(await restored.ReadAsync())["status"]?["restore"]?["copied"] == true);

        // A schedule whose cluster is gone, and clusters that live, hold up nothing.
        await shop.DeleteNamespaceAsync();
        await shop.NamespaceIsGoneAsync();
        Console.WriteLine($"all gone after {clock.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>An example of the repository, made small, with the store of this test.</summary>
    internal static string Example(string file, S3Server store) => File.ReadAllText(Path.Combine(Repository.Root, "examples", file))
        .Replace("copies: 3", "copies: 1\n    resources: {requests: {cpu: 50m, memory: 128Mi}}").Replace("size: 20Gi", "size: 1Gi")
        .Replace("region: eu-central-1", $"endpoint: {store.Endpoint}").Replace("s3://backups/", $"s3://{S3Server.Bucket}/");

    private Task<string> KubectlAsync(Database database, params string[] arguments) => Target.KubectlAsync(null, ["-n", database.Namespace, .. arguments]);

    private async Task SecretAsync(Database database, string name, params string[] values)
    {
        var manifest = await KubectlAsync(database, ["create", "secret", "generic", name, "--dry-run=client", "-o", "yaml", .. values.Select(v => $"--from-literal={v}")]);
        var output = await Target.KubectlAsync(manifest, "-n", database.Namespace, "apply", "-f", "-");
        Assert.Contains($"secret/{name}", output);
    }

    private static ulong Number(string lsn) => lsn.Split('/') is [var high, var low] ? (Convert.ToUInt64(high, 16) << 32) + Convert.ToUInt64(low, 16) : 0;
}
