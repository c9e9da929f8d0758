using System.Text;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Branches;

/// <summary>The life of a pull request's branch, with real storage, gateways and pods.</summary>
public sealed class BranchTests(InstalledFixture installed)
{
    private const string Emails = "SELECT string_agg(email, ',' ORDER BY id) FROM users";

    private Target Target => installed.Target;

    [Fact]
    public async Task A_masked_branch_is_written_reset_outlived_by_its_child_and_that_is_detached()
    {
        var shop = new Database(Target, $"{installed.Namespace}-branches", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {gateway: {instances: 1}, storage: {copies: 1, size: 1Gi}, deletionPolicy: Delete}
            """);
        await shop.IsWholeAsync();
        await shop.SqlAsync("CREATE TABLE users AS SELECT 1 AS id, 'ada@example.com' AS email");
        try
        {
            await LiveAsync(shop);
        }
        catch (Exception e)
        {
            var story = new StringBuilder(await Target.KubectlAsync(null, "-n", shop.Namespace, "get", "dbb,dbc", "-o", "wide"));
            foreach (var pod in await BranchPodsAsync(shop))
            {
                story.AppendLine(await Target.LogAsync(shop.Namespace, pod.Name()));
            }

            throw new InvalidOperationException($"{e.Message}\n{story}\n{await shop.StoryAsync()}", e);
        }

        await shop.DeleteNamespaceAsync();
    }

    private static async Task<string?> AskAsync(NpgsqlConnectionStringBuilder address, string sql)
    {
        await using var connection = new NpgsqlConnection(address.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return (string?)await command.ExecuteScalarAsync();
    }

    private async Task LiveAsync(Database shop)
    {
        await shop.ApplyAsync("""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseBranch
            metadata: {name: pr-1}
            spec:
              cluster: shop
              script: {sql: "UPDATE users SET email = 'masked' || id"}
            """);
        await shop.IsReadyAsync("databasebranches", "pr-1");
        Assert.Empty(await BranchPodsAsync(shop));

        // The Service leads to a gateway a moment after that is ready.
        await (await shop.ConnectPatientlyAsync(service: "gateway")).DisposeAsync();
        await shop.BranchServiceAnswersAsync();
        var branch = await AddressAsync(shop, "pr-1");
        await shop.SqlAsync("INSERT INTO users VALUES (2, 'bob@example.com')");
        Assert.Equal("masked1,mine", await AskAsync(branch, $"INSERT INTO users VALUES (3, 'mine'); {Emails}"));
        Assert.Equal("ada@example.com,bob@example.com", await shop.SqlAsync(Emails));

        // An application that loses the branch's name does not end up in the parent.
        var unnamed = new NpgsqlConnectionStringBuilder(branch.ConnectionString) { Username = "app" };
        Assert.Equal("08004", (await Assert.ThrowsAsync<PostgresException>(() => AskAsync(unnamed, Emails))).SqlState);

        // Nor does one with a URI of 0.4.0, which has the cluster's address and an option.
        (unnamed.Host, unnamed.Port) = (await Target.ReachAsync(shop.Namespace, "shop-gateway"))!.Value;
        Assert.Equal(
            PostgresErrorCodes.InvalidPassword, (await Assert.ThrowsAsync<PostgresException>(() => AskAsync(unnamed, Emails))).SqlState);
        unnamed.Options = "-c redoubt.branch=pr-1";
        Assert.Equal("masked1,mine", await AskAsync(unnamed, Emails));

        await shop.PluginAsync("branch", "create", "child", "--from", "pr-1");
        await shop.PluginAsync("branch", "reset", "pr-1");
        Assert.Equal("masked1,masked2", await AskAsync(branch, Emails));

        await shop.PluginAsync("branch", "delete", "pr-1");
        Assert.Equal(
            "masked1,mine,last", await AskAsync(await AddressAsync(shop, "child"), $"INSERT INTO users VALUES (4, 'last'); {Emails}"));
        if (Tool.OnPath("psql") is not null)
        {
            Assert.Contains("masked1,mine,last", await shop.PluginAsync("psql", "--branch", "child", "--", "-Atc", Emails));
        }

        await shop.PluginAsync("branch", "detach", "child", "--as", "own");
        Assert.Equal("masked1,mine,last", await new Database(Target, shop.Namespace, "own").SqlAsync(Emails));
        Assert.DoesNotContain("child", await shop.PluginAsync("branch", "list"));
        Assert.Equal("ada@example.com,bob@example.com", await shop.SqlAsync(Emails));
    }

    private async Task<IList<V1Pod>> BranchPodsAsync(Database shop) =>
        (await Target.Client.ListNamespacedPodAsync(shop.Namespace, labelSelector: "redoubt.dev/branch")).Items;

    /// <summary>What the branch's Secret says, with the gateway's address as this process reaches it.</summary>
    private async Task<NpgsqlConnectionStringBuilder> AddressAsync(Database shop, string branch)
    {
        var secret = (await Target.Client.ReadNamespacedSecretAsync($"{branch}-app", shop.Namespace)).Data
            .ToDictionary(d => d.Key, d => Encoding.UTF8.GetString(d.Value));
        var (host, port) = (await Target.ReachAsync(shop.Namespace, secret["host"].Split('.')[0]))!.Value;
        return new NpgsqlConnectionStringBuilder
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
    }
}
