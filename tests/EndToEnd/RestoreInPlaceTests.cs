using System.Diagnostics;
using Redoubt.Shared;

namespace Redoubt.EndToEnd;

/// <summary>A cluster that runs goes back to an earlier moment of its own, and forward again.</summary>
public sealed class RestoreInPlaceTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_cluster_goes_back_to_a_snapshot_and_a_time_and_again_to_what_it_was()
    {
        await using var store = Target.IsTestCluster ? await Target.StartS3Async() : null;
        var clock = Stopwatch.StartNew();
        var shop = new Database(Target, $"{installed.Namespace}-back", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await KubectlAsync(shop, "create", "secret", "generic", "backups", $"--from-literal=AWS_ACCESS_KEY_ID={S3Server.Key}", $"--from-literal=AWS_SECRET_ACCESS_KEY={S3Server.Key}");
        var archive = store is null ? "" : $"\n  objectStore: {{url: \"s3://{S3Server.Bucket}/shop\", endpoint: \"{store.Endpoint}\", secretName: backups}}";
        await shop.ApplyAsync(OrdinaryWeekTests.Small.Replace("name: small", "name: shop") + archive);
        await shop.IsWholeAsync();
        await shop.SqlAsync("create table orders as select i, md5(i::text) h from generate_series(1, 20000) i");
        Assert.Contains("is ready at", await shop.PluginAsync("snapshot", "shop", "good"));
        await shop.SqlAsync("update orders set h = 'wrong'");
        await shop.SqlAsync("create table later as select 1 as one");
        Console.WriteLine($"ready after {clock.Elapsed.TotalSeconds:0.0} s");

        // Back to the snapshot, while the operator dies; the last commit before is in what is kept.
        var told = shop.PluginAsync("restore", "shop", "--snapshot", "good");
        await shop.UntilAsync(
            "the restore to begin", async () => (await shop.ReadAsync())["status"]?["restoring"] is not null || told.IsCompleted);
        await Target.KillOperatorAsync();
        Assert.Contains("To undo: kubectl redoubt restore shop --snapshot shop-until-", await told);
        Assert.Equal(20000L, await shop.SqlAsync("select count(*) from orders where h = md5(i::text)"));
        Assert.Equal(DBNull.Value, await shop.SqlAsync("select to_regclass('later')::text"));
        await shop.SqlAsync("insert into orders values (0, 'new')");
        await CopiedAsync(shop);
        Console.WriteLine($"back at the snapshot after {clock.Elapsed.TotalSeconds:0.0} s");

        // The way back.
        var until = (string)(await shop.ReadAsync())["status"]!["restore"]!["before"]!;
        await shop.PluginAsync("restore", "shop", "--snapshot", until);
        Assert.Equal(20000L, await shop.SqlAsync("select count(*) from orders where h = 'wrong'"));
        Assert.Equal(1, await shop.SqlAsync("select one from later"));
        await CopiedAsync(shop);
        Console.WriteLine($"forward again after {clock.Elapsed.TotalSeconds:0.0} s");

        // A time, from the archive that the cluster of now writes.
        if (store is not null)
        {
            await shop.UntilAsync("archiving", async () => (await shop.ReadAsync())["status"]?["archive"]?["lsn"] is not null);
            var time = (DateTime)(await shop.SqlAsync("select clock_timestamp()"))!;
            await shop.SqlAsync("drop table later");
            var text = time.ToString("yyyy-MM-ddTHH:mm:ss.ffffffZ", System.Globalization.CultureInfo.InvariantCulture);
            await shop.PluginAsync("restore", "shop", "--to-time", text, "--as", "beside");
            Assert.Equal(1, await new Database(Target, shop.Namespace, "beside").SqlAsync("select one from later"));
            await KubectlAsync(shop, "delete", "dbc", "beside", "--wait=false");
            await shop.PluginAsync("restore", "shop", "--to-time", text, "--in-place");
            Assert.Equal(1, await shop.SqlAsync("select one from later"));
            await CopiedAsync(shop);
            Console.WriteLine($"back at a time after {clock.Elapsed.TotalSeconds:0.0} s");
        }

        // What the first volume kept can be had as another cluster, while this one goes on.
        var trial = new Database(Target, shop.Namespace, "trial");
        Assert.Contains("trial is ready", await shop.PluginAsync("restore", "shop", "--snapshot", until, "--as", "trial"));
        await trial.IsWholeAsync();
        Assert.Equal(20000L, await trial.SqlAsync("select count(*) from orders where h = 'wrong'"));
        await CopiedAsync(trial);
        Console.WriteLine($"what it was beside it after {clock.Elapsed.TotalSeconds:0.0} s");

        // With their last snapshots the earlier volumes go.
        await KubectlAsync(shop, "delete", "dbsnap", "--all");
        await shop.UntilAsync("the earlier volumes to go", async () => (await shop.ClaimsAsync("redoubt.dev/cluster=shop")).SequenceEqual([$"shop-storage-v{(store is null ? 3 : 4)}-0"]));
        await shop.DeleteNamespaceAsync();
    }

    internal static Task CopiedAsync(Database database) =>
        database.UntilAsync(
            "all pages to be copied", async () => (bool?)(await database.ReadAsync())["status"]?["restore"]?["copied"] == true);

    private Task<string> KubectlAsync(Database database, params string[] arguments) => Target.KubectlAsync(null, ["-n", database.Namespace, .. arguments]);
}
