using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Tools.Bench.Zones;

/// <summary>
/// Three zones on one machine, for both sides of a benchmark: a link between two zones goes through a <see cref="DelayLine"/>, and a
/// link within a zone is direct. A probe measures the round trip for as long as the network exists.
/// </summary>
internal sealed class ZoneNetwork : IDisposable
{
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(100);

    private readonly DelayLine _line;
    private readonly Dictionary<int, int> _entrances = [];
    private readonly List<double> _roundTripsMs = [];
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);
    private readonly Thread _probe;

    public ZoneNetwork(TimeSpan roundTrip)
    {
        _line = new DelayLine(roundTrip);
        _probe = new Thread(Probe) { IsBackground = true, Name = "zone probe" };
        _probe.Start();
    }

    /// <summary>Of a primary and its clients, and of the first copy.</summary>
    public static string PrimaryZone => ClusterDefinition.ZoneOf(0);

    /// <summary>Of replicas, and of standbys that no commit waits for.</summary>
    public static string ReplicaZone => ClusterDefinition.ZoneOf(1);

    /// <summary>The port at which a process in one zone reaches a port in another, or in the same.</summary>
    public int Route(string from, string to, int port)
    {
        lock (_entrances)
        {
            return from == to ? port : _entrances.TryGetValue(port, out int entrance) ? entrance : _entrances[port] = _line.Open(port);
        }
    }

    /// <summary>What gives each process of one cluster the storage addresses of its zone.</summary>
    public Func<ManagedProcess.Definition, ManagedProcess.Definition> NewRouter()
    {
        // A replica starts out with the primary's addresses, so those of the first process are kept.
        string[]? direct = null;
        return process =>
        {
            direct ??= process.Environment[Variables.Segments].Split(',');
            string from = process.Zone ?? (process.Role == ProcessRoles.Primary ? PrimaryZone : ReplicaZone);
            string segments = string.Join(',', direct.Select((segment, copy) =>
            {
                int port = new Uri(segment.Split('=')[1]).Port;
                return $"{segment[..segment.LastIndexOf(':')]}:{Route(from, ClusterDefinition.ZoneOf(copy), port)}";
            }));
            return process with { Environment = new Dictionary<string, string>(process.Environment) { [Variables.Segments] = segments } };
        };
    }

    /// <summary>Ends the probe, which has taken one sample at least.</summary>
    public LatencyFigures EndProbe()
    {
        _stop.Set();
        _probe.Join();
        return LatencyFigures.Of(_roundTripsMs);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        EndProbe();
        _line.Dispose();
        _stop.Dispose();
    }

    private void Probe()
    {
        PreciseTimer.WakePromptly();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.Connect(IPAddress.Loopback, _line.Open(((IPEndPoint)listener.LocalEndpoint).Port));
        using var far = listener.AcceptSocket();
        far.NoDelay = true;
        byte[] message = [0];
        do
        {
            long began = Stopwatch.GetTimestamp();
            near.Send(message);
            far.Receive(message);
            far.Send(message);
            near.Receive(message);
            _roundTripsMs.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
        while (!_stop.Wait(ProbePause));
    }
}
