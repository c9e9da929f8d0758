using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Toolchain;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>Storage is put back from a copy of its disk. The volume keeps its id, and writes other WAL at the same LSNs.</summary>
public sealed class StreamHistoryTests
{
    [Fact]
    public async Task A_stream_stops_when_the_WAL_of_an_older_disk_has_grown_past_its_position()
    {
        await using var cluster = new StreamCluster();
        var (stream, position) = await StreamPastCopyAsync(cluster);
        await cluster.DrillAsync("stop", stream.Process);
        await SwapDisksAsync(cluster);
        await WritePastAsync(stream, position);
        await cluster.DrillAsync("start", stream.Process);
        await AssertStopsAsync(stream);
    }

    [Fact]
    public async Task A_running_stream_stops_before_the_WAL_of_an_older_disk_has_reached_its_position()
    {
        await using var cluster = new StreamCluster();
        var (stream, _) = await StreamPastCopyAsync(cluster);
        await SwapDisksAsync(cluster);
        await AssertStopsAsync(stream);
    }

    [Fact, Soak]
    public async Task A_running_stream_stops_too_and_continues_on_the_disk_that_it_knows()
    {
        await using var cluster = new StreamCluster();
        var (stream, position) = await StreamPastCopyAsync(cluster);
        await SwapDisksAsync(cluster);
        await WritePastAsync(stream, position);
        await AssertStopsAsync(stream);

        await SwapDisksAsync(cluster);
        await stream.SqlAsync("INSERT INTO t VALUES (4)");
        await stream.CatchUpAsync(mayStop: true);
        Assert.Equal("r1 c2 c4", stream.Outline(stream.TopicOf("t")));
    }

    /// <summary>Copies the disk after row 1, and streams row 2. A stream first moves its slot 10 s after it has started.</summary>
    private static async Task<(TestStream, Lsn Position)> StreamPastCopyAsync(StreamCluster cluster)
    {
        await cluster.InitializeAsync();
        var stream = new TestStream(cluster, "forked", "postgres");
        await stream.SqlAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
        await stream.CreateAsync();
        await stream.CatchUpAsync(tables: 1);
        await cluster.DrillAsync("stop", stream.Process);
        await WithoutStorageAsync(
            cluster, async disk => Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", disk, $"{disk}.other"])).ExitCode));

        await stream.SqlAsync("SELECT pg_logical_emit_message(false, 'test', repeat('x', 100000)); INSERT INTO t VALUES (2)");
        await cluster.DrillAsync("start", stream.Process);
        return (stream, Lsn.Parse((await stream.CatchUpAsync(tables: 1)).Position));
    }

    private static Task SwapDisksAsync(StreamCluster cluster) => WithoutStorageAsync(cluster, disk =>
    {
        Directory.Move(disk, $"{disk}.last");
        Directory.Move($"{disk}.other", disk);
        Directory.Move($"{disk}.last", $"{disk}.other");
        return Task.CompletedTask;
    });

    private static async Task WithoutStorageAsync(StreamCluster cluster, Func<string, Task> withDisk)
    {
        var processes = (await cluster.StatusAsync()).Processes;
        string primary = processes.Single(p => p.Role == ProcessRoles.Primary).Name;
        string storage = processes.Single(p => p.Role == ProcessRoles.Storage).Name;
        await cluster.DrillAsync("stop", primary);
        await cluster.DrillAsync("stop", storage);
        await withDisk(cluster.Paths.Process(storage));
        await cluster.DrillAsync("start", storage);
        await cluster.DrillAsync("start", primary);
    }

    /// <summary>Row 3 commits before the position, where a stream that went on would skip it.</summary>
    private static async Task WritePastAsync(TestStream stream, Lsn position)
    {
        await stream.SqlAsync("INSERT INTO t VALUES (3)");
        Assert.Equal("1 3", await stream.SqlAsync("SELECT string_agg(id::text, ' ' ORDER BY id) FROM t"));
        string? end = await stream.SqlAsync("SELECT pg_logical_emit_message(false, 'test', repeat('y', 1000000), true)::text");
        Assert.True(Lsn.Parse(end) > position);
    }

    private static async Task AssertStopsAsync(TestStream stream)
    {
        Assert.Contains("older copy", await stream.StoppedAsync(StreamReasons.VolumeChanged), StringComparison.Ordinal);
        Assert.Equal("r1 c2", stream.Outline(stream.TopicOf("t")));
    }
}
