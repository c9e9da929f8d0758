using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Redoubt.Local.Children;

/// <content>Ports to keep.</content>
internal static partial class FreePorts
{
    private const int Lowest = 15_000;
    private const int UsualOutgoing = 32_768;
    private const int MostClaims = 2_000;

    /// <summary>The claims of this process, oldest first: who got a port may not listen on it yet.</summary>
    private static readonly Queue<(int Port, IDisposable Claim)> Given = [];

    /// <summary>
    /// Ports that nobody listens on and that no Redoubt program on this machine has been given, below those that the kernel gives outgoing
    /// connections: a process that is started again finds its port free.
    /// </summary>
    public static int[] Take(int count)
    {
        lock (Given)
        {
            int highest = FirstOutgoing();
            while (Given.Count > MostClaims)
            {
                Given.Dequeue().Claim.Dispose();
            }

            return [.. Enumerable.Range(0, count).Select(_ => TakeOne(highest))];
        }
    }

    /// <summary>Takes this very port, as <see cref="Take"/> would; false when it is in use, is given to somebody, or is no port.</summary>
    public static bool TryTake(int port)
    {
        lock (Given)
        {
            // The claim comes first: a probe of somebody else's port could keep its owner from binding it.
            if (port is < 1 or > IPEndPoint.MaxPort || PortClaim.TryTake(port) is not { } claim)
            {
                return false;
            }

            if (Probe(port) is null)
            {
                claim.Dispose();
                return false;
            }

            Given.Enqueue((port, claim));
            return true;
        }
    }

    /// <summary>As <see cref="TryTake"/>, for a port that a cluster had before: this process may still have its claim.</summary>
    public static bool TryKeep(int port)
    {
        lock (Given)
        {
            return Given.Any(given => given.Port == port) || TryTake(port);
        }
    }

    private static int TakeOne(int highest)
    {
        while (true)
        {
            // Where the kernel may give away all ports, it chooses.
            int port = highest > Lowest + (2 * MostClaims) ? Random.Shared.Next(Lowest, highest) : Probe(0)!.Value;
            if (TryTake(port))
            {
                return port;
            }
        }
    }

    /// <summary>Binds a port and lets it go; null when it is in use.</summary>
    private static int? Probe(int port)
    {
        // Bound, not listening: a child that is forked meanwhile holds the socket until its exec, and must not take connections.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException e) when (port != 0 && e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return null;
        }
    }

    private static int FirstOutgoing()
    {
        const string range = "/proc/sys/net/ipv4/ip_local_port_range";
        return File.Exists(range) && int.TryParse(File.ReadAllText(range).Split('\t', ' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int first)
            ? first
            : UsualOutgoing;
    }
}
