using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;
using Redoubt.Tools.Bench;

namespace Redoubt.Shared;

/// <summary>A change stream's reader beside a <see cref="TestCluster"/>, without a stream: the test gives the orders.</summary>
internal sealed class ReaderProcess : IAsyncDisposable
{
    private readonly ManagedProcess.Definition _definition;
    private readonly ProcessStartInfo _start;
    private readonly ConcurrentQueue<string> _log = [];
    private Process _process;

    /// <summary>Starts it. Its folder is too long for a socket if <paramref name="name"/> is.</summary>
    public ReaderProcess(TestCluster cluster, string name, int diskMb = 0)
    {
        var primary = cluster.Supervisor.Definitions.First(d => d.Role == ProcessRoles.Primary);
        _definition = ClusterDefinition.Replica(new ReplicaSpec(name), 5432, ClusterSpec.Load(cluster.Paths.Spec)!, cluster.Paths, primary);
        SocketPath = ReaderSocketPath.For(_definition.DataDir, SharedMemory.FolderOrTemp());
        _start = new ProcessStartInfo(_definition.Program) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (variable, value) in _definition.Environment.Append(new(Variables.ReaderSocket, SocketPath)))
        {
            _start.Environment[variable] = value;
        }

        if (diskMb > 0)
        {
            File.WriteAllText(_start.Environment[Variables.DiskSizeFile] = Path.Combine(cluster.Paths.Folder, $"{name}.size"), $"{diskMb}");
        }

        _process = Start();
    }

    public string SocketPath { get; }

    public string DataDir => _definition.DataDir;

    public string Log => string.Join('\n', _log);

    /// <summary>Sends a line; the connection stays open until the result is disposed of.</summary>
    public async Task<ReaderReply> SendAsync(string line)
    {
        Socket? socket = null;
        await TestCluster.UntilAsync(
            async () =>
            {
                Assert.False(_process.HasExited, Log);
                socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath));
                    return true;
                }
                catch (SocketException)
                {
                    socket.Dispose();
                    return false;
                }
            },
            "the reader to listen");
        await socket!.SendAsync(Encoding.UTF8.GetBytes(line + "\n"));
        var lines = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        string? answer = await Wait.ForAsync($"an answer to {line}", lines.ReadLineAsync(), describe: () => Task.FromResult(Log));
        Assert.True(answer is not null, $"no answer to {line}\n{Log}");
        return new ReaderReply(JsonSerializer.Deserialize(answer, StreamJson.Default.ReaderAnswer)!, lines);
    }

    /// <summary>Gives an order that may fail, and closes its connection.</summary>
    public async Task<ReaderAnswer> AskAsync(string verb, string slot, string? lsn = null)
    {
        using var reply = await SendAsync(Line(verb, slot, lsn));
        return reply.Answer;
    }

    /// <summary>Gives an order that must succeed.</summary>
    public async Task<ReaderReply> OrderAsync(string verb, string slot, string? lsn = null)
    {
        var reply = await SendAsync(Line(verb, slot, lsn));
        Assert.True(reply.Answer.Error is null, $"{verb}: {reply.Answer.Error}\n{Log}");
        return reply;
    }

    /// <summary>The body of a successful answer from its HTTP port.</summary>
    public async Task<string> GetAsync(string path)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(new Uri($"http://{_definition.Http}{path}"));
    }

    public async Task<double> MetricAsync(string name) => MetricsText.Parse(await GetAsync("/metrics"))[name];

    /// <summary>Runs a second one to its end, with one variable changed.</summary>
    public async Task<(int Status, string Error)> RunAnotherAsync(string variable, string value)
    {
        var start = new ProcessStartInfo(_start.FileName) { RedirectStandardError = true };
        foreach (var (name, given) in _start.Environment.Append(new(variable, value)))
        {
            start.Environment[name] = given;
        }

        // If it starts after all, it ends at its HTTP port, which is taken.
        using var process = Process.Start(start)!;
        string error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, error);
    }

    /// <summary>Kills it, and starts it again.</summary>
    public async Task CrashAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _process = Start();
    }

    public async ValueTask DisposeAsync()
    {
        using var process = _process;
        ProcessTree.Signal(process.Id, ProcessTree.Terminate);
        await process.WaitForExitAsync(Wait.Token()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool hasEnded = process.HasExited;
        process.Kill();
        Assert.True(hasEnded && process.ExitCode == 0, Log);
        Assert.Equal(Path.GetDirectoryName(SocketPath) == DataDir, Directory.Exists(Path.GetDirectoryName(SocketPath)));
    }

    private static string Line(string verb, string slot, string? lsn) =>
        JsonSerializer.Serialize(new ReaderOrder { Verb = verb, Slot = slot, Lsn = lsn }, StreamJson.Default.ReaderOrder);

    private Process Start()
    {
        var process = Process.Start(_start)!;
        process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }
}
