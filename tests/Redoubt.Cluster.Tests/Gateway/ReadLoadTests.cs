using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>Writes through one gateway, and reads through the other.</summary>
[Full]
public sealed class ReadLoadTests
{
    private const int Clients = 12;
    private const string Schema = "create table t as select generate_series(0, 11) id, 0 n; alter table t add primary key (id)";

    [Fact]
    public async Task No_read_is_stale_through_failovers()
    {
        var (pairs, failovers) = Tier.IsSoak ? (100_000, 10) : (2_000, 2);
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.Auto, pool: 4, copies: 3, replicas: 2);
        await reads.Cluster.ExecuteAsync(Schema);
        int done = 0, onReplicas = 0;
        var (all, counted) = (Stopwatch.StartNew(), new Stopwatch());
        using var over = new CancellationTokenSource();
        Task[] clients = [.. Enumerable.Range(0, Clients).Select(PairsAsync)];
        for (int round = 0; round <= failovers; round++)
        {
            await reads.Cluster.WaitForAsync("all processes", s => s.Phase == ClusterPhases.Ready);
            await reads.RoutingAsync();
            int target = done + (pairs / (failovers + 1)) + 1;
            counted.Start();
            await Wait.UntilAsync("further pairs", () => done >= target || clients.Any(client => client.IsCompleted), () => done);
            counted.Stop();
            await (round < failovers
                ? reads.Cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: round % 2 == 1)
                : over.CancelAsync());
        }

        await Task.WhenAll(clients);
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{onReplicas} of {done} reads on replicas; {counted.Elapsed} for {pairs} pairs, and {all.Elapsed} with the failovers");
        Assert.InRange(onReplicas, pairs / 2, done);

        // A killed primary ends the sessions that it has work of.
        async Task PairsAsync(int id)
        {
            for (int n = 1; !over.IsCancellationRequested;)
            {
                using WireClient writer = await WireClient.ConnectAsync(reads.Ports[id % 2]),
                    reader = await WireClient.ConnectAsync(reads.Ports[1 - (id % 2)]);
                string read = $"select n, {ReadsCluster.Where} from t where id = {id}";
                try
                {
                    while (!over.IsCancellationRequested && await writer.AskAsync($"update t set n = {++n} where id = {id}") == "I"
                        && await reader.AskAsync(id % 4 < 2 ? read : $"begin read only; {read}; commit") is [.., 'I'] seen)
                    {
                        Assert.StartsWith($"{n} ", seen, StringComparison.Ordinal);
                        Interlocked.Add(ref onReplicas, seen == $"{n} on I" ? 1 : 0);
                        Interlocked.Increment(ref done);
                    }
                }
                catch (IOException)
                {
                    // It connects again.
                }
            }
        }
    }

    [Fact, Exclusive]
    public async Task Nine_of_ten_reads_reach_a_replica_at_500_writes_a_second()
    {
        const int PerSecond = 500, Writes = 4 * PerSecond;
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.Auto, pool: null, copies: 3);
        await reads.Cluster.ExecuteAsync(Schema);
        using var reader = await WireClient.ConnectAsync(reads.Ports[1]);
        string read = $"select {ReadsCluster.Where} from t where id = 0";
        await ReadsCluster.ExpectAsync(reader, "on I", read);
        var clock = Stopwatch.StartNew();
        var writing = Task.WhenAll(Enumerable.Range(0, Clients).Select(async id =>
        {
            using var writer = await WireClient.ConnectAsync(reads.Ports[0]);
            for (int n = id; n < Writes; n += Clients)
            {
                await Task.Delay((int)Math.Max(0, (n * 1000 / PerSecond) - clock.ElapsedMilliseconds));
                Assert.Equal("I", await writer.AskAsync($"update t set n = {n} where id = {id}"));
            }
        }));
        int all = 0, onReplica = 0;
        for (; !writing.IsCompleted; all++)
        {
            onReplica += await reader.AskAsync(read) == "on I" ? 1 : 0;
        }

        await writing;
        TestContext.Current.TestOutputHelper!.WriteLine($"{onReplica} of {all} reads on the replica in {clock.ElapsedMilliseconds} ms");
        Assert.InRange(onReplica, all * 9 / 10, all);
    }
}
