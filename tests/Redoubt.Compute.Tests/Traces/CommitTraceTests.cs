using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Local.Children;
using Redoubt.Protocol;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Compute.Tests.Traces;

/// <summary>A real gateway, agent and three storage copies export to one collector.</summary>
[Full]
public sealed class CommitTraceTests
{
    private const string Insert = "INSERT INTO t VALUES (1) RETURNING pg_current_xact_id()::text::bigint";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null, "parentbased_traceidratio")]
    [InlineData(1, "traceidratio")]
    public async Task A_sampled_commit_is_one_trace_from_the_gateway_to_each_copys_write(int? poolSize, string sampler)
    {
        using var collector = new OtlpCollector();
        var settings = collector.Settings(sampler, "0.5");
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(3), storageSettings: settings);
        int[] ports = FreePorts.Take(3);
        volume.StartGateway(ports, settings);
        var gateway = new GatewaySettings([$"127.0.0.1:{ports[1]}"], SleepAfterMs: null) { PoolSize = poolSize };
        settings = new(settings) { ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.ToJson()) };
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.ExecuteAsync("CREATE TABLE t (n int)");

        // Two sessions take turns, so that a pool hands its backend over between the commits.
        await using var direct = await ConnectAsync(agent.ConnectionString);
        await using var first = await ConnectAsync($"{agent.ConnectionString};Port={ports[0]}");
        await using var second = await ConnectAsync($"{agent.ConnectionString};Port={ports[0]}");
        List<(long Xid, bool IsRelayed)> commits = [];
        for (int i = 0; i < 30; i++)
        {
            var session = new[] { direct, first, second }[i % 3];
            commits.Add(((long)(await RunAsync(session, Insert))!, session != direct));
        }

        // One request with commits that wait for no flush, so that one write has several.
        await RunAsync(first, "SET synchronous_commit = off");
        await RunAsync(first, "DO $$ BEGIN FOR i IN 1..10 LOOP INSERT INTO t VALUES (2); COMMIT; END LOOP; END $$");
        long[] grouped = (long[])(await RunAsync(direct, "SELECT array_agg(xmin::text::bigint) FROM t WHERE n = 2"))!;
        commits.AddRange(grouped.Select(xid => (xid, true)));

        var isSampled = commits.ToLookup(commit => CommitSampler.RankOf((uint)commit.Xid) < CommitSampler.Ranks / 2);
        Assert.InRange(isSampled[true].Count(), 15, 25);
        Assert.Equal(2, isSampled[true].DistinctBy(commit => commit.IsRelayed).Count());
        foreach (var (xid, isRelayed) in isSampled[true])
        {
            await Wait.UntilAsync(
                $"the spans of transaction {xid}",
                () => Of(xid).Count == (isRelayed ? 8 : 7),
                describe: () => Task.FromResult(string.Join('\n', Of(xid))));
            AssertConnected(Of(xid), isRelayed);
        }

        Assert.All(isSampled[false], commit => Assert.Empty(Of(commit.Xid)));
        Assert.Equal(isSampled[true].Count(), commits.SelectMany(commit => Of(commit.Xid)).DistinctBy(span => span.Trace).Count());
        var linking = collector.Spans.Where(span => span.Links.Count > 0).ToList();
        Assert.Contains(linking, span => grouped.Contains(span.Xid));
        Assert.All(linking, span => Assert.Contains(collector.Spans, other => other.Id == span.Links.Single()
            && (other.Name, other.Instance) == ("storage.fsync", span.Instance) && other.Trace != span.Trace));

        List<ExportedSpan> Of(long xid) => [.. collector.Spans.Where(span => span.Xid == xid)];
    }

    private static void AssertConnected(List<ExportedSpan> trace, bool isRelayed)
    {
        Assert.Single(trace.DistinctBy(span => span.Trace));
        var root = Assert.Single(trace, span => span.Parent == "");
        var compute = Assert.Single(trace, span => span.Name == "compute.commit");
        Assert.Equal(isRelayed ? "gateway.commit" : "compute.commit", root.Name);
        Assert.Equal(isRelayed ? root.Id : "", compute.Parent);
        Assert.All(trace, span => Assert.InRange(span.StartNs, root.StartNs - 50_000_000, span.EndNs));
        foreach (string copy in new[] { "storage-0", "storage-1", "storage-2" })
        {
            var append = Assert.Single(trace, span => (span.Name, span.Instance) == ("storage.append", copy));
            Assert.Equal(compute.Id, append.Parent);
            Assert.Equal(append.Id, Assert.Single(trace, span => (span.Name, span.Instance) == ("storage.fsync", copy)).Parent);
        }
    }

    private static async Task<NpgsqlConnection> ConnectAsync(string connectionString)
    {
        var session = new NpgsqlConnection(connectionString);
        await Wait.UntilAsync("a session", async () =>
        {
            try
            {
                await session.OpenAsync(Cancel);
                return true;
            }
            catch (NpgsqlException e) when (e.InnerException is System.Net.Sockets.SocketException)
            {
                return false;
            }
        });
        return session;
    }

    private static async Task<object?> RunAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        return await Wait.ForAsync(sql, command.ExecuteScalarAsync(Cancel));
    }
}
