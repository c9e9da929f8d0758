using Redoubt.Control.Status;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary><c>up --pool</c>, <c>up --reads</c> and what <c>status</c> says of them.</summary>
public sealed class PoolCommandTests
{
    private const string Name = "source";

    [Fact]
    public async Task Up_turns_pooling_and_reads_on_and_off_and_status_shows_both()
    {
        await using var clusters = new CommandClusters();
        await clusters.PlaceAsync(Name);
        await clusters.OnAsync(Name, "up", "--gateway", "--copies", "1", "--port", FreePort(), "--detach");
        string uri = (await clusters.StatusAsync(Name)).Endpoints!.Gateway!;
        Assert.Contains("Its new sessions share 1 backend", await clusters.OnAsync(Name, "up", "--pool", "1"), StringComparison.Ordinal);

        await using var listener = await OpenAsync(uri);
        await listener.ScalarAsync("SET application_name = 'bell'; LISTEN news");
        await using var first = await OpenAsync(uri);
        await using var second = await OpenAsync(uri);
        await first.ScalarAsync("SET app.tenant = 'a'; BEGIN");
        var waiting = second.ScalarAsync("SELECT current_setting('app.tenant', true) IS NULL");
        await Wait.UntilAsync("a waiting client", async () => (await clusters.StatusAsync(Name)).Pooling!.Waiting == 1);

        string text = await clusters.OnAsync(Name, "status");
        Assert.Contains("Pooling: size 1 for each database and role; 1 waiting, 1 pinned.", text, StringComparison.Ordinal);
        Assert.Matches($@"\n{listener.ProcessID} +postgres +postgres +bell .* it listens for notifications\n", text);
        var pooling = (await JsonAsync("status", "--dir", clusters.Dir(Name), "-o", "json")).GetProperty("pooling");
        Assert.Equal(1, pooling.GetProperty("pools")[0].GetProperty("busy").GetInt32());
        Assert.Equal(listener.ProcessID, pooling.GetProperty("pinnedSessions")[0].GetProperty("processId").GetInt32());
        await first.ScalarAsync("COMMIT");
        Assert.Equal(true, await waiting);

        var alone = await RunAsync("up", "--dir", clusters.Dir(Name), "--reads", "auto");
        Assert.True(alone.ExitCode == 0 && alone.Error.Contains("the cluster has no replica", StringComparison.Ordinal), alone.Error);
        await clusters.OnAsync(Name, "up", "--replicas", "1");
        await Wait.UntilAsync("a read on the replica", async () =>
        {
            await first.ScalarAsync("SELECT 1");
            await first.ScalarAsync("BEGIN READ ONLY");
            Assert.Equal("a", await first.ScalarAsync("SELECT current_setting('app.tenant')"));
            await first.ScalarAsync("COMMIT");
            return (await clusters.StatusAsync(Name)).Reads is { Mode: "Auto", Replicas: [_], OnReplicas: > 0 };
        });
        Assert.Matches("statements go to replica-.*on the primary:.* transaction [1-9]", await clusters.OnAsync(Name, "status"));

        await clusters.OnAsync(Name, "up", "--pool", "off", "--reads", "primary");
        Assert.True(await clusters.StatusAsync(Name) is { Phase: ClusterPhases.Ready, Pooling: null, Reads: null });
        Assert.Equal("a", await first.ScalarAsync("SHOW app.tenant"));
    }
}
