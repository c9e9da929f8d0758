using System.Diagnostics;
using Npgsql;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>A primary that storage does not hear is believed no longer than the lease. One whose storage is only slow keeps it.</summary>
[Full]
public sealed class LeaseTests
{
    private const int LeaseMs = 10_000;

    /// <summary>For the threads of a process to stop one after the other.</summary>
    private const int SlackMs = 1_000;

    [Theory]
    [InlineData("cut off")]
    [InlineData("frozen")]
    public async Task An_old_primary_answers_nobody_after_the_lease_while_the_new_one_serves(string how)
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(3));
        await using var links = new Links(volume);
        var old = await volume.StartAgentAsync("compute-a", new Dictionary<string, string> { ["REDOUBT_SEGMENTS"] = links.Segments, ["REDOUBT_LEASE_MS"] = $"{LeaseMs}" });
        await old.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        await using var reader = await OpenAsync(old);
        await using var writer = await OpenAsync(old);
        await using var read = new NpgsqlCommand("SELECT count(*) FROM t", reader);
        await using var write = new NpgsqlCommand("INSERT INTO t VALUES (2)", writer);
        await using (var warm = new NpgsqlCommand("INSERT INTO t VALUES (0); DELETE FROM t WHERE i = 0", writer))
        {
            await warm.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }

        Assert.Equal(1L, await read.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        var since = Stopwatch.StartNew();
        if (how == "cut off")
        {
            links.Cut();
        }
        else
        {
            await RealVolume.FreezeAsync(old.Process);
        }

        long isolatedAt = since.ElapsedMilliseconds;
        var writing = write.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        var next = volume.StartAgentAsync("compute-b");
        var (lastAnswered, ended) = await ReadUntilRefusedAsync(read, since);
        Assert.InRange(lastAnswered, 1, isolatedAt + LeaseMs + SlackMs);
        Assert.InRange(ended, LeaseMs / 2, long.MaxValue);

        // The new one is open for all, and nothing that the old one waits for is ever acknowledged.
        var primary = await next;
        await primary.ExecuteAsync("INSERT INTO t VALUES (3)");
        Assert.Equal("1,3", await primary.QueryAsync("SELECT string_agg(i::text, ',' ORDER BY i) FROM t"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(async () =>
        {
            await using var late = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(old.ConnectionString) { Timeout = 3 }.ConnectionString);
            await late.OpenAsync(TestContext.Current.CancellationToken);
            await using var again = new NpgsqlCommand("SELECT count(*) FROM t", late);
            await again.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        });

        // When it hears of the other it ends.
        links.Mend();
        ProcessTree.Resume(old.Process.Id);
        await Wait.ForAsync("the old primary to exit", old.Process.WaitForExitAsync(TestContext.Current.CancellationToken));
        Assert.Equal(3, old.Process.ExitCode);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => writing);
        Assert.Equal("1,3", await primary.QueryAsync("SELECT string_agg(i::text, ',' ORDER BY i) FROM t"));
    }

    [Fact]
    public async Task WAL_that_waits_for_slow_storage_longer_than_the_lease_costs_no_connection()
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(1));
        await using var link = new Link(volume.Ports[0]);
        var agent = await volume.StartAgentAsync(
            "compute", new Dictionary<string, string> { ["REDOUBT_SEGMENTS"] = $"storage-0=https://127.0.0.1:{link.Port}", ["REDOUBT_LEASE_MS"] = $"{LeaseMs}" });
        const string Messages = "SELECT count(pg_logical_emit_message(true, 'x', repeat('x', 65536))) FROM generate_series(1, ";
        await agent.ExecuteAsync(Messages + "1)");
        link.Delay = TimeSpan.FromMilliseconds(100);
        var clock = Stopwatch.StartNew();
        await agent.ExecuteAsync(Messages + "150)");
        Assert.InRange(clock.ElapsedMilliseconds, LeaseMs, long.MaxValue);
    }

    [Fact]
    public async Task A_disk_that_stalls_between_two_log_files_for_longer_than_the_lease_costs_no_connection()
    {
        var settings = new Dictionary<string, string> { ["REDOUBT_LOG_FILE_MB"] = "1", ["REDOUBT_SCRUB_MB_PER_S"] = "0" };
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(1), storageSettings: settings);
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string> { ["REDOUBT_LEASE_MS"] = $"{LeaseMs}" });
        await using var reader = await OpenAsync(agent);
        await using var read = new NpgsqlCommand("SELECT 1", reader);
        await agent.ExecuteAsync("CHECKPOINT");

        // The index of a finished log file is written beside it, and a write to a FIFO waits until the FIFO has a reader.
        string index = Directory.GetFiles(Path.Combine(volume.StorageFolder(0), "group-0", "log"), "*.log")
            .Select(file => Path.ChangeExtension(file, ".frames")).Order(StringComparer.Ordinal).Last(file => !File.Exists(file));
        using var mkfifo = Process.Start("mkfifo", [index]);
        await Wait.ForAsync("mkfifo", mkfifo.WaitForExitAsync(TestContext.Current.CancellationToken));
        Assert.Equal(0, mkfifo.ExitCode);
        var writing = agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'x', repeat('x', 65536)) FROM generate_series(1, 50)");
        await Wait.UntilAsync("the stall", () => agent.Log.Contains("stopped responding", StringComparison.Ordinal));

        // The stream was given up after 6 s of silence, so half a lease from now no acknowledgement can hold the lease any more.
        var since = Stopwatch.StartNew();
        await Wait.UntilAsync("a read after the lease's length", async () =>
        {
            long began = since.ElapsedMilliseconds;
            Assert.Equal(1, await read.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            return began > LeaseMs / 2;
        });
        Assert.False(writing.IsCompleted);
        using var release = File.OpenHandle(index, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        await Wait.ForAsync("the commit", writing);
    }

    /// <summary>Reads until it is refused; when the last read that was answered began and when the refusal came, in milliseconds.</summary>
    private static async Task<(long LastAnswered, long Ended)> ReadUntilRefusedAsync(NpgsqlCommand read, Stopwatch since)
    {
        long lastAnswer = 0;
        await Wait.UntilAsync("the old primary to refuse a read", async () =>
        {
            try
            {
                long began = since.ElapsedMilliseconds;
                Assert.Equal(1L, await read.ExecuteScalarAsync(TestContext.Current.CancellationToken));
                lastAnswer = began;
                return false;
            }
            catch (NpgsqlException e) when (e.InnerException is not TimeoutException)
            {
                return true;
            }
        });
        return (lastAnswer, since.ElapsedMilliseconds);
    }

    private static async Task<NpgsqlConnection> OpenAsync(RealAgent agent)
    {
        var connection = new NpgsqlConnection(agent.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    /// <summary>One to each storage process.</summary>
    private sealed class Links(RealVolume volume) : IAsyncDisposable
    {
        private readonly Link[] _links = [.. volume.Ports.Select(port => new Link(port))];

        public string Segments => string.Join(',', _links.Select((link, i) => $"storage-{i}=https://127.0.0.1:{link.Port}"));

        public void Cut() => Array.ForEach(_links, l => l.Cut());

        public void Mend() => Array.ForEach(_links, l => l.Mend());

        public async ValueTask DisposeAsync()
        {
            foreach (var link in _links)
            {
                await link.DisposeAsync();
            }
        }
    }
}
