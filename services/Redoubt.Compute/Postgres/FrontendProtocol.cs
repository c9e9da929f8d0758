using System.Buffers.Binary;
using System.Net.Sockets;
using Redoubt.Postgres.Wire;

namespace Redoubt.Compute.Postgres;

/// <summary>Connects to PostgreSQL and reads wire protocol messages, for those sessions of the agent that Npgsql cannot run.</summary>
internal static class FrontendProtocol
{
    private const int MaxMessageBytes = 1 << 20;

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

    /// <exception cref="IOException">The connection has ended, or the message is longer than 1 MiB.</exception>
    public static async Task<(char Type, byte[] Body)> ReadAsync(Stream input, CancellationToken cancellation)
    {
        byte[] header = new byte[Message.HeaderLength];
        await input.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - sizeof(int);
        if (length is < 0 or > MaxMessageBytes)
        {
            throw new IOException($"a message of {length} bytes is not valid");
        }

        byte[] body = new byte[length];
        await input.ReadExactlyAsync(body, cancellation).ConfigureAwait(false);
        return ((char)header[0], body);
    }

    /// <summary>Converts the body of an ErrorResponse to the exception that Npgsql would throw.</summary>
    public static Npgsql.PostgresException Error(byte[] body, int position = 0)
    {
        string Field(char code) => ErrorResponse.Field(body, code) ?? "";
        return new(Field('M'), Field('S'), Field('V'), Field('C'), position: position);
    }
}
