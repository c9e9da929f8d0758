using System.Text.Json;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary><c>spec.pointInTimeReplicas</c> and <c>spec.settings</c> on a local cluster.</summary>
[Full]
public sealed class PointInTimeManifestTests : IDisposable
{
    private const string Settings =
        "gateway: {}, settings: {REDOUBT_PAGE_CACHE_MB: 20, REDOUBT_HORIZON_AGE_MS: 600000, REDOUBT_GATEWAY_STOP_DELAY_MS: 1}";

    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-home-").FullName;

    public PointInTimeManifestTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Dir => Path.Combine(_home, "shop");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Replicas_and_variables_follow_the_manifest()
    {
        string port = FreePort();
        try
        {
            await SucceedAsync(await UpAsync(port, ""));
            await AssertVariableAsync("storage-0", "REDOUBT_PAGE_CACHE_MB=20");
            await AssertVariableAsync("gateway", "REDOUBT_GATEWAY_STOP_DELAY_MS=1");
            await SqlAsync("CREATE TABLE t AS SELECT 1 AS i");
            await SucceedAsync("snapshot", "create", "night", "--dir", Dir);
            await SqlAsync("UPDATE t SET i = 2");
            string time = DateTime.UtcNow.ToString("O", System.Globalization.CultureInfo.InvariantCulture);
            await SqlAsync("UPDATE t SET i = 3");

            await SucceedAsync(await UpAsync(port, $"{{name: a, time: '{time}'}}"));
            Assert.Equal(2, await ShownAsync());
            await AssertVariableAsync("at-a", "REDOUBT_HORIZON_AGE_MS=600000");

            var refused = await RunAsync(
                await UpAsync(port, "{name: b, lsn: FF/0}, {name: c, snapshot: none}, {name: a, snapshot: night}"));
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("there is no FF/0 yet", refused.Error, StringComparison.Ordinal);
            Assert.Contains("no snapshot none", refused.Error, StringComparison.Ordinal);
            Assert.Equal(1, await ShownAsync());

            Assert.Contains("removed at-a", await SucceedAsync(await UpAsync(port, "")), StringComparison.Ordinal);
            Assert.Equal(0, (await JsonAsync("replica", "list", "--dir", Dir, "-o", "json")).GetArrayLength());
        }
        finally
        {
            await SucceedAsync("down", "--destroy", "--dir", Dir);
        }
    }

    private async Task<string[]> UpAsync(string port, string entries)
    {
        string manifest = Path.Combine(_home, "shop.yaml");
        await File.WriteAllTextAsync(manifest, $$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {storage: {copies: 1}, replicas: 0, pointInTimeReplicas: [{{entries}}], {{Settings}} }
            """);
        return ["up", "-f", manifest, "--dir", Dir, "--port", port, "--detach"];
    }

    private Task<string> SqlAsync(string sql) => SucceedAsync("psql", "--dir", Dir, "--", "-Xc", sql);

    private async Task<int> ShownAsync() => JsonSerializer.Deserialize<int>(
        await SucceedAsync("psql", "--dir", Dir, "--replica", "0", "--", "-XAtc", "TABLE t"));

    private async Task AssertVariableAsync(string process, string variable)
    {
        var found = (await JsonAsync("status", "--dir", Dir, "-o", "json")).GetProperty("processes").EnumerateArray()
            .Single(p => p.GetProperty("name").GetString() == process);
        Assert.Contains(variable, (await File.ReadAllTextAsync($"/proc/{found.GetProperty("pid").GetInt32()}/environ")).Split('\0'));
    }
}
