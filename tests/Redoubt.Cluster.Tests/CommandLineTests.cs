using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Redoubt.Local.Children;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>The commands as a person runs them, one after the other, on a real cluster.</summary>
public sealed class CommandLineTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-home-").FullName;

    public CommandLineTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact, Quick]
    public async Task Up_status_drill_down_and_up_again()
    {
        // The cluster takes the next port, which no other test may have been given.
        int first;
        do
        {
            first = FreePorts.Take(1)[0];
        }
        while (!FreePorts.TryTake(first + 1));
        using var taken = new TcpListener(IPAddress.Loopback, first);
        taken.Start();
        string dir = Path.Combine(_home, "demo");
        string port = $"{((IPEndPoint)taken.LocalEndpoint).Port}";
        try
        {
            var up = await RunAsync("up", "--dir", dir, "--copies", "1", "--port", port, "--detach");
            Assert.True(up.ExitCode == 0, up.Error + up.Output);
            var status = await StatusAsync(dir);
            Assert.Equal("Ready", status.GetProperty("phase").GetString());
            foreach (string field in new[] { "name", "epoch", "vdl", "supervisorPid", "copies", "writeQuorum", "readQuorum", "groups", "endpoints", "processes", "network" })
            {
                Assert.True(status.TryGetProperty(field, out _), field);
            }

            string uri = status.GetProperty("endpoints").GetProperty("primary").GetString()!;
            Assert.DoesNotContain($":{port}/", uri, StringComparison.Ordinal);
            int[] pids = [.. status.GetProperty("processes").EnumerateArray().SelectMany(p => p.EnumerateObject()).Where(p => p.Name is "pid" or "postgresPid").Select(p => p.Value.GetInt32())];
            Assert.Equal(3, pids.Length);

            // A terminal's Ctrl-C, which goes to a whole process group, would reach none of them.
            Assert.All(pids, pid => Assert.Equal(pid, GroupOf(pid)));

            Assert.Contains("running already", (await RunAsync("up", "--dir", dir, "--detach")).Output, StringComparison.Ordinal);
            Assert.Equal(2, (await RunAsync("up", "--dir", dir, "--copies", "3")).ExitCode);
            string[] keys = Directory.GetFiles(Path.Combine(dir, "tls"), "*.key", SearchOption.AllDirectories);
            Assert.Equal(4, keys.Length); // the authority, storage, the agent, and the server for its clients
            Assert.All(keys, key => Assert.Equal((UnixFileMode)0b110_000_000, File.GetUnixFileMode(key)));
            await ExecuteAsync(uri, "CREATE TABLE t AS SELECT generate_series(1, 10) i");

            // The supervisor dies in the worst way: everything dies with it, and nothing is lost.
            ProcessTree.Signal(status.GetProperty("supervisorPid").GetInt32(), ProcessTree.SigKill);
            await Wait.UntilAsync("the processes to end with their supervisor", () => !pids.Any(ProcessTree.IsAlive));

            Assert.Equal("Stopped", (await StatusAsync(dir)).GetProperty("phase").GetString());
            up = await RunAsync("up", "--dir", dir, "--detach");
            Assert.True(up.ExitCode == 0, up.Error + up.Output);
            uri = (await StatusAsync(dir)).GetProperty("endpoints").GetProperty("primary").GetString()!;
            Assert.Equal(10L, await ExecuteAsync(uri, "SELECT count(*) FROM t"));
            var verified = await RunAsync("verify", "cluster", "--dir", dir, "-o", "json");
            Assert.True(verified.ExitCode == 0, verified.Error + verified.Output);
            Assert.Equal(0, JsonDocument.Parse(verified.Output).RootElement.GetProperty("mismatches").GetInt64());
            var refused = await RunAsync("drill", "kill", "storage-7", "--dir", dir);
            Assert.Equal((2, true), (refused.ExitCode, refused.Error.Contains("There is no 'storage-7'", StringComparison.Ordinal)));
        }
        finally
        {
            Assert.Equal(0, (await RunAsync("down", "--dir", dir, "--destroy")).ExitCode);
        }

        Assert.False(Directory.Exists(dir));
        Assert.Equal(0, (await RunAsync("down", "--dir", dir, "--destroy")).ExitCode);
    }

    private static async Task<JsonElement> StatusAsync(string dir)
    {
        var run = await RunAsync("status", "--dir", dir, "-o", "json");
        Assert.True(run.ExitCode == 0, run.Error);
        return JsonDocument.Parse(run.Output).RootElement;
    }

    /// <summary>Its process group: the third field after the name, which may hold blanks.</summary>
    private static int GroupOf(int pid) => int.Parse(File.ReadAllText($"/proc/{pid}/stat").Split(") ")[^1].Split(' ')[2], CultureInfo.InvariantCulture);
}
