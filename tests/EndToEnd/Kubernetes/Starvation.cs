using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>
/// Withholds CPU time from a database's pods on a node of the test cluster, until it is disposed. The compute gets none. A copy gets a
/// slice only when a request of the operator has waited for a second, which the operator counts as late, and not yet as lost.
/// </summary>
/// <remarks>
/// The time is dealt out with SIGSTOP and SIGCONT. Under a quota, as of <see cref="LocalCluster.StarveAsync"/>, it depends on the CPU's
/// speed and on chance whether the compute falls silent and whether a copy answers at all.
/// </remarks>
internal sealed class Starvation : IAsyncDisposable
{
    private const int SigCont = 18;
    private const int SigStop = 19;

    /// <summary>TCP_ESTABLISHED, as <c>/proc/net/tcp</c> writes it.</summary>
    private const string Established = "01";

    private static readonly TimeSpan Lateness = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(250);
    private static readonly string[] SocketTables = ["tcp", "tcp6"];

    private readonly CancellationTokenSource _end = new();
    private readonly int[] _compute;
    private readonly string[] _operators;
    private readonly Task _rationing;

    /// <param name="compute">The pod that falls silent.</param>
    /// <param name="copies">The storage pods that answer late.</param>
    /// <param name="operators">The pods whose requests count.</param>
    public Starvation(V1Pod compute, IEnumerable<V1Pod> copies, IEnumerable<V1Pod> operators)
    {
        _operators = [.. operators.Select(pod => BitConverter.ToUInt32(IPAddress.Parse(pod.Status.PodIP).GetAddressBytes()))
            .Select(address => $"{address:X8}:")];
        var storage = copies.Select(pod => (Processes: ProcessesOf(pod), Port: pod.HttpPort())).ToList();
        _compute = ProcessesOf(compute);
        Signal(_compute, SigStop);
        _rationing = Task.WhenAll(storage.Select(copy => RationAsync(copy.Processes, copy.Port)));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        Signal(_compute, SigCont);
        await _rationing;
        _end.Dispose();
    }

    /// <summary>In both versions of cgroups, the kubelet names a pod's cgroup after its UID.</summary>
    private static int[] ProcessesOf(V1Pod pod)
    {
        List<int> found = [];
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out int pid)
                    && File.ReadAllText($"{folder}/cgroup").Contains($"/pod{pod.Uid()}/", StringComparison.Ordinal))
                {
                    found.Add(pid);
                }
            }
            catch (IOException)
            {
                // The process has ended.
            }
        }

        Assert.True(found.Count > 0, $"No process of this machine is in the cgroup of {pod.Name()}.");
        return [.. found];
    }

    private static void Signal(int[] processes, int signal)
    {
        foreach (int pid in processes)
        {
            // It fails for a backend that has ended meanwhile.
            _ = Kill(pid, signal);
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int pid, int signal);

    private async Task RationAsync(int[] processes, int port)
    {
        try
        {
            while (!_end.IsCancellationRequested)
            {
                Signal(processes, SigStop);
                await Wait.UntilAsync("a request of the operator", () => _end.IsCancellationRequested || HasRequest(processes[0], port));
                await Task.Delay(Lateness, _end.Token);
                Signal(processes, SigCont);
                await Task.Delay(Slice, _end.Token);
            }
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            // Ordered.
        }
        finally
        {
            Signal(processes, SigCont);
        }
    }

    /// <summary>Whether a connection from an operator to that port, in the network of that process, has unread bytes.</summary>
    private bool HasRequest(int pid, int port) => SocketTables.Select(table => $"/proc/{pid}/net/{table}").Where(File.Exists)
        .SelectMany(File.ReadAllLines).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Any(fields => fields is [_, var local, var remote, Established, var queues, ..]
            && local.EndsWith($":{port:X4}", StringComparison.Ordinal)
            && _operators.Any(address => remote.Contains(address, StringComparison.Ordinal))
            && !queues.EndsWith(":00000000", StringComparison.Ordinal));
}
