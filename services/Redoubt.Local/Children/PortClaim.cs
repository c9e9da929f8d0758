using System.Net.Sockets;

namespace Redoubt.Local.Children;

/// <summary>
/// Keeps other Redoubt programs from choosing a port on which its owner does not listen yet, or not at the moment. A claim is a name in
/// the abstract socket namespace: like the port it is per network namespace, and it ends with its process.
/// </summary>
internal static class PortClaim
{
    /// <summary>Claims a port until the result is disposed; null when this process or another one has claimed it.</summary>
    public static IDisposable? TryTake(int port)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new UnixDomainSocketEndPoint($"\0redoubt-port-{port}"));
            return socket;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return null;
        }
    }
}
