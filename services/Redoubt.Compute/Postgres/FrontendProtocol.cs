using System.Net.Sockets;
using Redoubt.Postgres.Wire;

namespace Redoubt.Compute.Postgres;

/// <summary>The socket and the errors of the agent's sessions that Npgsql cannot run.</summary>
internal static class FrontendProtocol
{
    /// <summary>Connects to a unix socket and logs in. A failure closes the socket.</summary>
    public static async Task<T> ConnectAsync<T>(string path, Func<NetworkStream, Task<T>> logIn, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return await logIn(new NetworkStream(socket, ownsSocket: true)).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The body of an ErrorResponse as Npgsql would throw it.</summary>
    public static Npgsql.PostgresException Error(byte[] body, int position = 0)
    {
        string Field(char code) => ErrorResponse.Field(body, code) ?? "";
        return new(Field('M'), Field('S'), Field('V'), Field('C'), position: position);
    }
}
