using System.Text;
using k8s;
using Npgsql;

namespace Redoubt.EndToEnd.Branches;

/// <summary>A branch in another namespace than its cluster, with real storage, gateways and network policies.</summary>
public sealed class CrossNamespaceTests(InstalledFixture installed)
{
    private const string Names = "SELECT string_agg(name, ',' ORDER BY name) FROM users";

    private Target Target => installed.Target;

    [Fact]
    public async Task It_serves_while_its_namespace_is_allowed_and_keeps_its_data_in_between()
    {
        var shop = new Database(Target, $"{installed.Namespace}-host", "shop");

        // The team's namespace has no cluster. This object only runs kubectl and the plugin there.
        var team = new Database(Target, $"{installed.Namespace}-team", "none");
        string allowed = $$"""{"branches": {"namespaces": ["{{team.Namespace}}"]} }""";
        await Target.MakeNamespaceAsync(shop.Namespace);
        await Target.MakeNamespaceAsync(team.Namespace);
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {gateway: {instances: 1}, storage: {copies: 1, size: 1Gi}, deletionPolicy: Delete}
            """);
        await shop.PatchAsync(allowed);
        await shop.IsWholeAsync();
        await shop.SqlAsync("CREATE TABLE users AS SELECT 'ada' AS name");
        await team.PluginAsync("branch", "create", "pr-1", "--cluster", $"{shop.Namespace}/shop");

        // First without a pod, so that the plugin has to wake the branch.
        if (Tool.OnPath("psql") is not null)
        {
            Assert.Contains("ada", await team.PluginAsync("psql", "--branch", "pr-1", "--", "-Atc", Names), StringComparison.Ordinal);
        }

        await shop.BranchServiceAnswersAsync();
        Assert.Equal("ada,bob", await AskAsync(shop, team, $"INSERT INTO users VALUES ('bob'); {Names}"));
        Assert.Equal("ada", await shop.SqlAsync(Names));

        await shop.PatchAsync("""{"branches": null}""");
        await UntilAsync(team, "the branch's pod to be gone", async () =>
            (await Target.Client.ListNamespacedPodAsync(team.Namespace)).Items.Count == 0);
        Assert.Equal("08004", (await Assert.ThrowsAsync<PostgresException>(() => AskAsync(shop, team, Names))).SqlState);

        await shop.PatchAsync(allowed);
        await UntilAsync(team, "the branch to be back", async () =>
            (string?)(await team.ReadAsync("databasebranches", "pr-1"))["status"]?["phase"] == "Sleeping");
        Assert.Equal("ada,bob", await AskAsync(shop, team, Names));

        await team.DeleteNamespaceAsync();
        await team.NamespaceIsGoneAsync();
        await shop.DeleteNamespaceAsync();
    }

    private Task UntilAsync(Database team, string what, Func<Task<bool>> condition) =>
        ClusterWait.UntilAsync(what, condition, () => Target.DescribeNamespaceAsync(team.Namespace));

    /// <summary>Runs SQL with the branch's Secret, through the cluster's gateway.</summary>
    private async Task<string?> AskAsync(Database shop, Database team, string sql)
    {
        var secret = (await Target.Client.ReadNamespacedSecretAsync("pr-1-app", team.Namespace)).Data
            .ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetString(entry.Value));
        var (host, port) = (await Target.ReachAsync(shop.Namespace, "shop-branches"))!.Value;
        var address = new NpgsqlConnectionStringBuilder
        {
            Host = host,
            Port = port,
            Username = secret["username"],
            Password = secret["password"],
            Database = secret["dbname"],
            SslMode = SslMode.Require,
            Pooling = false,
            Timeout = 120,
        };
        await using var connection = new NpgsqlConnection(address.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return (string?)await command.ExecuteScalarAsync();
    }
}
