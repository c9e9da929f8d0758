using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>The port of status and metrics when the process has no descriptor left.</summary>
[Full]
public sealed class StatusPortTests
{
    [Fact]
    public async Task Without_a_descriptor_it_waits_quietly_and_answers_when_there_is_one()
    {
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE TABLE t (i int)");
        await using var session = new NpgsqlConnection(agent.ConnectionString);
        await session.OpenAsync(TestContext.Current.CancellationToken);
        await using var insert = new NpgsqlCommand("INSERT INTO t VALUES (1)", session);
        await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        int pid = agent.Process.Id;
        int open = Directory.GetFileSystemEntries($"/proc/{pid}/fd").Length; // not the highest number: an inherited one may be far above
        string[] limits = File.ReadLines($"/proc/{pid}/limits").Single(l => l.StartsWith("Max open files", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Limit(pid, $"{open + 48}"); // 32 of them are not for connections
        var connections = new List<TcpClient>();
        try
        {
            for (int i = 0; i < 100; i++)
            {
                var connection = new TcpClient();
                connections.Add(connection);
                await connection.ConnectAsync(IPAddress.Loopback, agent.HttpPort, TestContext.Current.CancellationToken);
            }

            await WaitForAsync(() => Directory.GetFileSystemEntries($"/proc/{pid}/fd").Length >= open + 8, "its descriptors to be used up");
            var before = Processor(pid);
            var clock = Stopwatch.StartNew();
            await Task.Delay(3000, TestContext.Current.CancellationToken);
            double share = (Processor(pid) - before) / clock.Elapsed;
            Assert.True(share < 0.6, $"it takes {share:P0} of a processor");
            await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }
        finally
        {
            connections.ForEach(c => c.Dispose());
            Limit(pid, limits[3]);
        }

        await agent.WhenAsync("the status", s => s.GetProperty("state").GetString() == "ready");
    }

    private static void Limit(int pid, string files)
    {
        using var prlimit = Process.Start("prlimit", ["--pid", $"{pid}", $"--nofile={files}:"]);
        prlimit.WaitForExit();
        Assert.Equal(0, prlimit.ExitCode);
    }

    private static TimeSpan Processor(int pid)
    {
        using var process = Process.GetProcessById(pid);
        return process.TotalProcessorTime;
    }

    private static async Task WaitForAsync(Func<bool> condition, string what)
    {
        var clock = Stopwatch.StartNew();
        while (!condition())
        {
            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(60), $"waited in vain for {what}");
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }
    }
}
