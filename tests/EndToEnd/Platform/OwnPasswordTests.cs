using System.Diagnostics;
using Npgsql;

namespace Redoubt.EndToEnd;

/// <summary>A password is rotated in the user's own Secret while clients log in and commit.</summary>
public sealed class OwnPasswordTests(InstalledFixture installed)
{
    [Fact]
    public async Task A_rotation_ends_no_session_and_leaves_no_moment_without_a_valid_password()
    {
        Assert.SkipWhen(Tool.OnPath("pgbench") is null, "pgbench is not installed: apt-get install postgresql");
        var target = installed.Target;
        using var keptOperator = await target.KeepOperatorAsync();
        var shop = new Database(target, "own-password", "shop");
        await target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync(Vault("first") + """

            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              database: {passwordSecret: {name: vault, key: app-password}}
              services: [{name: shop-pooled, selectorType: gateway}]
              gateway: {instances: 1}
              compute: {resources: {requests: {cpu: 50m, memory: 256Mi}}}
              storage: {copies: 1, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi}}}
            """);
        await shop.IsWholeAsync();
        await (await shop.ConnectPatientlyAsync(service: "pooled")).DisposeAsync();
        var (host, port) = (await target.ReachAsync(shop.Namespace, "shop-pooled"))!.Value;
        string address = $"host={host} port={port} user=app password=first dbname=app";
        await Tool.RunAsync("pgbench", ["-iq", address]);
        var load = Tool.RunAsync("pgbench", ["-n", "-c2", "-T15", "-R20", address]);
        await shop.UntilAsync("pgbench to commit", async () => await shop.SqlAsync("SELECT count(*) > 5 FROM pgbench_history") is true);

        var clock = Stopwatch.StartNew();
        await shop.ApplyAsync(Vault("second"));
        await shop.UntilAsync("the old password to end", async () => !await LogsInAsync("first"));
        Assert.True(await LogsInAsync("second"));
        Console.WriteLine($"The new password was in force after {clock.Elapsed.TotalSeconds:0.0} s");
        Assert.Contains("number of failed transactions: 0", await load, StringComparison.Ordinal);
        await shop.DeleteNamespaceAsync();

        async Task<bool> LogsInAsync(string password)
        {
            await using var connection = new NpgsqlConnection($"Host={host};Port={port};Username=app;Password={password};Pooling=false");
            try
            {
                await connection.OpenAsync();
                return true;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidPassword)
            {
                return false;
            }
        }
    }

    private static string Vault(string password) => $$"""
        apiVersion: v1
        kind: Secret
        metadata: {name: vault}
        stringData: {app-password: {{password}} }
        """;
}
