using System.Text.Json;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A stream through its cluster's sleep, restart and restore.</summary>
public sealed class StreamLifeTests
{
    /// <summary>Longer than the period in which a stream advances its slot; in the soak also than a minute of storage's horizon.</summary>
    private static readonly long AsleepMs = Tier.IsSoak ? 90_000 : 12_000;

    [Fact]
    public async Task An_idle_cluster_with_a_stream_stays_asleep_and_events_flow_after_a_wake_and_after_down_and_up()
    {
        await using var cluster = new StreamCluster();
        await cluster.UpAsync(version: 17, "", copies: 1, "--gateway");
        var stream = new TestStream(cluster, "sleepy", "postgres");
        await stream.SqlAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
        await stream.CreateAsync();
        await stream.SqlAsync("INSERT INTO t VALUES (2)");
        await stream.CatchUpAsync(tables: 1);

        string gateway = (await cluster.StatusAsync()).Endpoints!.Gateway!;
        await SleepAfterAsync(cluster, "1s");
        ulong epoch = (await AsleepAsync(cluster, 0)).Epoch;

        // A stream that has begun needs no primary, not even to start.
        await cluster.DrillAsync("kill", stream.Process);
        await stream.UntilAsync("the new process", s => s is { State: StreamStates.Streaming, LagBytes: 0 });
        Assert.Equal(epoch, (await AsleepAsync(cluster, AsleepMs)).Epoch);
        await stream.UntilAsync("it to stream while the primary sleeps", s => s.State == StreamStates.Streaming);

        await Commands.ExecuteAsync(gateway, "INSERT INTO t VALUES (3)");
        await stream.UntilAsync("the event", _ => stream.Outline(stream.TopicOf("t")) == "r1 c2 c3");

        await SleepAfterAsync(cluster, null);
        await cluster.DrillAsync("stop", stream.Process);
        await Commands.ExecuteAsync(gateway, "INSERT INTO t VALUES (4)");
        await cluster.OnAsync("down");
        await cluster.RestartAsync("up");
        await Commands.ExecuteAsync((await cluster.StatusAsync()).DefaultUri!, "INSERT INTO t VALUES (5)");
        await stream.CatchUpAsync();
        Assert.Equal("r1 c2 c3 c4 c5", stream.Outline(stream.TopicOf("t")));
        await TestCluster.UntilAsync(
            async () =>
            {
                var listed = Assert.Single(JsonElement.Parse(await cluster.OnAsync("stream", "list", "-o", "json")).EnumerateArray());
                Assert.Equal(stream.Name, listed.GetProperty("name").GetString());
                return listed.GetProperty("state").GetString() == StreamStates.Streaming;
            },
            "the list to show it streaming");

        await cluster.DrillAsync("sleep");
        await cluster.OnAsync("stream", "delete", stream.Name);
        await cluster.DrillAsync("wake");
        await stream.AssertGoneAsync();
    }

    [Fact, Soak]
    public async Task An_in_place_restore_stops_the_stream_and_a_new_one_shows_the_restored_rows()
    {
        await using var cluster = new StreamCluster();
        await cluster.UpAsync(version: 17, "", copies: 1, "--archive", cluster.Clusters.Archive);
        var stream = new TestStream(cluster, "restored", "postgres");
        await stream.SqlAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
        await stream.CreateAsync();
        string good = (await stream.SqlAsync("SELECT pg_current_wal_flush_lsn()::text"))!;
        await stream.SqlAsync("INSERT INTO t VALUES (2)");
        await stream.CatchUpAsync(tables: 1);
        await cluster.Clusters.ArchivedAsync();

        await cluster.RestartAsync("restore", "--in-place", "--to-lsn", good);
        await stream.SqlAsync("INSERT INTO t VALUES (3)");
        Assert.Contains("restore", await stream.StoppedAsync(StreamReasons.VolumeChanged), StringComparison.Ordinal);
        await cluster.OnAsync("stream", "delete", stream.Name);
        await stream.AssertGoneAsync();

        // The folder is the first stream's, whose events do not lead to these rows.
        Assert.Equal(1, (await cluster.TryAsync(stream.Create)).ExitCode);
        Assert.Equal("r1 c2", stream.Outline(stream.TopicOf("t")));
        var next = new TestStream(cluster, stream.Name, stream.Database) { Folder = stream.Folder + "-new" };
        await next.CreateAsync();
        await next.CatchUpAsync(tables: 1);
        Assert.Equal("r1 r3", next.Outline(next.TopicOf("t")));
    }

    private static Task<ControlAnswer> SleepAfterAsync(StreamCluster cluster, string? length)
    {
        cluster.Paths.RequireSpec().WithOption("sleepAfter", length).Save(cluster.Paths.Spec);
        return ControlClient.AskAsync(cluster.Paths, new ControlRequest.Apply(), default);
    }

    private static async Task<ClusterStatus> AsleepAsync(StreamCluster cluster, long ms)
    {
        ClusterStatus? status = null;
        await TestCluster.UntilAsync(
            async () =>
            {
                await Task.Delay(ms > 0 ? 1000 : 0);
                return (status = await cluster.StatusAsync()).Phase == ClusterPhases.Sleeping && status.Processes[0].SleepingMs > ms;
            },
            $"a sleep of {ms} ms");
        return status!;
    }
}
