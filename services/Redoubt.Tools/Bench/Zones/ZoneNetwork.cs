using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Redoubt.Local.Zones;

namespace Redoubt.Tools.Bench.Zones;

/// <summary>The zones of both sides of a benchmark. A probe measures their round trip for as long as the network exists.</summary>
internal sealed class ZoneNetwork : IDisposable
{
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(100);

    private readonly List<double> _roundTripsMs = [];
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);
    private readonly Thread _probe;

    public ZoneNetwork(TimeSpan roundTrip)
    {
        Links = new ZoneLinks(roundTrip);
        _probe = new Thread(Probe) { IsBackground = true, Name = "zone probe" };
        _probe.Start();
    }

    /// <summary>The local ports that forward traffic from one zone to another, with the delay.</summary>
    public ZoneLinks Links { get; }

    /// <summary>Stops the probe, and returns the round trips that it has measured. There is at least one.</summary>
    public LatencyFigures EndProbe()
    {
        _stop.Set();
        _probe.Join();
        return LatencyFigures.Of(_roundTripsMs);
    }

    public void Dispose()
    {
        EndProbe();
        Links.Dispose();
        _stop.Dispose();
    }

    private void Probe()
    {
        PreciseTimer.WakePromptly();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        near.Connect(IPAddress.Loopback, Links.Route(ZoneLinks.PrimaryZone, ZoneLinks.ReplicaZone, port));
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
