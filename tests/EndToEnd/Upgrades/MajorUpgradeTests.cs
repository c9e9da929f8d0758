using System.Diagnostics;
using System.Globalization;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Upgrades;

/// <summary>A major upgrade in place, and its rollback.</summary>
public sealed class MajorUpgradeTests(InstalledFixture installed)
{
    private const string Manifest = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: shop}
        spec:
          postgres: {version: 17}
          database: {extensions: [pg_trgm]}
          gateway: {instances: 1}
          storage: {copies: 1, size: 1Gi}
          deletionPolicy: Delete
        """;

    private const string Major = "SELECT current_setting('server_version_num')::int / 10000";

    [Fact]
    public async Task A_session_of_the_gateway_commits_through_an_upgrade_and_a_rollback_brings_the_old_version_back()
    {
        var target = installed.Target;
        var shop = new Database(target, $"{installed.Namespace}-major", "shop");
        await target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync(Manifest);
        await shop.IsWholeAsync();
        await shop.SqlAsync("CREATE TABLE orders AS SELECT i, md5(i::text) h FROM generate_series(1, 20000) i");
        await shop.SqlAsync("CREATE TABLE log (major int)");
        string[] gateways = [.. (await shop.PodsAsync("gateway")).Select(p => p.Uid())];
        try
        {
            await using var session = await shop.ConnectPatientlyAsync(service: "gateway");
            await ScalarAsync(session, "SET application_name = 'kept'");
            var (commits, longest) = (0L, TimeSpan.Zero);
            using (await target.KeepOperatorAsync())
            {
                var upgrade = shop.PluginAsync("upgrade", "shop", "--postgres", "18", "--timeout", "10m");
                for (bool isLast = false; !isLast; commits++, await Wait.AtMostAsync(upgrade, 100))
                {
                    isLast = upgrade.IsCompleted;
                    long began = Stopwatch.GetTimestamp();
                    await ScalarAsync(session, $"INSERT INTO log {Major}");
                    longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
                }

                Assert.Contains("shop serves with PostgreSQL 18", await upgrade, StringComparison.Ordinal);
            }

            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"longest wait in the upgrade: {longest.TotalSeconds:0.0} s"));
            Assert.Equal("kept", await ScalarAsync(session, "SHOW application_name"));
            Assert.Equal(18, await ScalarAsync(session, Major));
            Assert.Equal(commits, await ScalarAsync(session, "SELECT count(*) FROM log"));
            Assert.Equal(gateways, (await shop.PodsAsync("gateway")).Select(p => p.Uid()));
            object? before = await ScalarAsync(session, "SELECT count(*) FROM log WHERE major = 17");
            await shop.UntilAsync(
                "the old storage to stop",
                async () => (await shop.PodsAsync("storage")).Select(p => p.Name()).SequenceEqual(["shop-storage-v2-0"]));
            Assert.Equal(20000L, await shop.SqlAsync("SELECT count(*) FROM orders WHERE h = md5(i::text) AND similarity(h, h) = 1"));

            string said = await shop.PluginAsync("upgrade", "shop", "--rollback", "--force");
            Assert.Contains(Tool.OnPath("psql") is null ? "cannot be counted" : "A rollback loses", said, StringComparison.Ordinal);
            await shop.IsWholeAsync();
            Assert.Equal(17, await shop.SqlAsync(Major));
            Assert.Equal(before, await shop.SqlAsync("SELECT count(*) FROM log"));
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{e.Message}\n{await shop.StoryAsync()}", e);
        }

        await shop.DeleteNamespaceAsync();
    }

    /// <summary>The gateway ends the wait, if anything does.</summary>
    private static async Task<object?> ScalarAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session) { CommandTimeout = 0 };
        return await command.ExecuteScalarAsync();
    }
}
