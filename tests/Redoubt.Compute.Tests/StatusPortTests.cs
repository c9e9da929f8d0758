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
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));

        // Prefetching and warming hold dozens of files for a while. Closing them would leave room for all connections.
        var agent = await volume.StartAgentAsync(
            "compute", new Dictionary<string, string> { ["REDOUBT_CACHE_SIZE_MB"] = "0", ["REDOUBT_CACHE_WARMING"] = "0" });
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
            var clock = Stopwatch.StartNew();
            for (int i = 0; i < 100; i++)
            {
                var connection = new TcpClient();
                connections.Add(connection);
                await connection.ConnectAsync(IPAddress.Loopback, agent.HttpPort, TestContext.Current.CancellationToken);
            }

            // Each attempt to accept takes one of the last descriptors and closes that connection, so the closed ones count the attempts.
            // The listener pauses for 50 ms after each. A busy machine only lowers the rate, and a loop without pauses closes all at once.
            int Attempts() => connections.Count(connection => connection.Client.Poll(0, SelectMode.SelectRead));
            await Wait.UntilAsync("attempts to accept", () => Attempts() >= 20, () => Attempts());
            Assert.InRange(Attempts(), 20, 1 + (clock.ElapsedMilliseconds / 40));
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
}
