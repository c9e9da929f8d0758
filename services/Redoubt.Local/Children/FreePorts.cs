using System.Net;
using System.Net.Sockets;

namespace Redoubt.Local.Children;

/// <summary>Ports on loopback.</summary>
internal static partial class FreePorts
{
    /// <summary>The wanted port, or the next one that is free.</summary>
    /// <exception cref="CliException">None of the next hundred is free.</exception>
    public static int From(int wanted, string option = "--port", IReadOnlySet<int>? reserved = null)
    {
        for (int port = wanted; port < Math.Min(wanted + 100, 65536); port++)
        {
            if (reserved?.Contains(port) == true)
            {
                continue;
            }

            try
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
                return port;
            }
            catch (SocketException)
            {
                // In use, or not for us: the next one.
            }
        }

        throw new CliException($"Port {wanted} and the hundred after it are in use", $"choose another one with {option}.");
    }
}
