using System.Diagnostics;
using Npgsql;
using Redoubt.Shared;

namespace Redoubt.EndToEnd;

/// <summary>A cluster elsewhere follows the archive of another one, and takes over when it is told to.</summary>
public sealed class FollowTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_cluster_follows_an_archive_and_has_everything_when_it_is_promoted()
    {
        await using var store = await Target.StartS3Async();
        var clock = Stopwatch.StartNew();
        var home = new Database(Target, $"{installed.Namespace}-follow", "home");
        var away = new Database(Target, home.Namespace, "shop-elsewhere");
        await Target.MakeNamespaceAsync(home.Namespace);
        await KubectlAsync("create", "secret", "generic", "backups", $"--from-literal=AWS_ACCESS_KEY_ID={S3Server.Key}", $"--from-literal=AWS_SECRET_ACCESS_KEY={S3Server.Key}");
        await KubectlAsync("create", "secret", "generic", "backups-key", $"--from-literal=key={new string('7', 64)}");
        await home.ApplyAsync(OrdinaryWeekTests.Small.Replace("name: small", "name: home")
            + $"\n  objectStore: {{url: \"s3://{S3Server.Bucket}/shop\", endpoint: \"{store.Endpoint}\", secretName: backups, encryptionSecretName: backups-key}}");
        await home.IsWholeAsync();
        await home.SqlAsync("create table orders as select i, md5(i::text) h from generate_series(1, 20000) i");
        await home.UntilAsync("archiving", async () => (await home.ConditionAsync("Archiving")).Status == "True");
        await away.ApplyAsync(BackupTests.Example("another-region.yaml", store));
        await away.IsWholeAsync();
        Console.WriteLine($"following after {clock.Elapsed.TotalSeconds:0.0} s");

        await home.SqlAsync("insert into orders values (0, 'written at home')");
        await away.UntilAsync("the new row", async () => await ReadAsync("select count(*) from orders") is 20001L);
        Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => ReadAsync("delete from orders"))).SqlState);
        Assert.Equal("", await KubectlAsync("get", "endpointslices", "-l", "kubernetes.io/service-name=shop-elsewhere-rw", "-o", "jsonpath={.items[*].endpoints[*].addresses}"));

        // The pod is ready before the operator has asked it how far it is.
        await away.UntilAsync("a lag of a minute at most", async () => (int?)(await away.ReadAsync())["status"]!["follow"]?["lagSeconds"] is >= 0 and <= 60);
        var status = (await away.ReadAsync())["status"]!;
        Assert.Equal(("Following", true), ((string?)status["phase"], (bool?)status["restore"]!["follows"]));
        Console.WriteLine($"read there after {clock.Elapsed.TotalSeconds:0.0} s");

        // The pod that follows is lost, and so is the operator in the middle of the promotion; what was committed last comes along.
        await Target.KillAsync(away.Namespace, (string)status["primary"]!);
        await home.SqlAsync("insert into orders values (-1, 'the last one')");
        await home.DeleteAsync("databaseclusters", "home");
        var told = away.PluginAsync("promote", "shop-elsewhere");
        await away.UntilAsync(
            "the promotion to be asked for", async () => (string?)(await away.ReadAsync())["spec"]!["promote"] == "Complete");
        await Target.KillOperatorAsync();
        Assert.Contains("shop-elsewhere is promoted and no longer follows an archive", await told);
        Assert.Equal(20002L, await away.SqlAsync("select count(*) from orders"));
        await away.SqlAsync("insert into orders values (-2, 'written there')");
        await away.UntilAsync("the phase Ready", async () => (string?)(await away.ReadAsync())["status"]!["phase"] == "Ready");
        Console.WriteLine($"promoted after {clock.Elapsed.TotalSeconds:0.0} s");
        await home.DeleteNamespaceAsync();

        Task<string> KubectlAsync(params string[] arguments) => Target.KubectlAsync(null, ["-n", home.Namespace, .. arguments]);
        async Task<object?> ReadAsync(string sql)
        {
            await using var connection = await away.ConnectPatientlyAsync(service: "r", passwordOf: "home");
            await using var command = new NpgsqlCommand(sql, connection);
            return await command.ExecuteScalarAsync();
        }
    }
}
