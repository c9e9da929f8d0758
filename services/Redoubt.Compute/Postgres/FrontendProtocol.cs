using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Redoubt.Compute.Postgres;

/// <summary>PostgreSQL's protocol (protocol-message-formats.html), for the agent's sessions that Npgsql cannot run.</summary>
internal static class FrontendProtocol
{
    private const int Version = 3 << 16;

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

    /// <summary>StartupMessage, of names and values in turn.</summary>
    public static byte[] Startup(params string[] parameters)
    {
        byte[] startup = [.. new byte[8], .. Encoding.UTF8.GetBytes(string.Join('\0', parameters)), 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(startup, startup.Length);
        BinaryPrimitives.WriteInt32BigEndian(startup.AsSpan(4), Version);
        return startup;
    }

    public static byte[] Message(char type, ReadOnlySpan<byte> body)
    {
        byte[] message = [(byte)type, 0, 0, 0, 0, .. body];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 1);
        return message;
    }

    public static byte[] Query(string sql) => Message('Q', Encoding.UTF8.GetBytes(sql + '\0'));

    /// <summary>The columns of a DataRow, by default as UTF-8.</summary>
    public static string?[] Row(ReadOnlySpan<byte> body, Encoding? encoding = null)
    {
        string?[] row = new string?[BinaryPrimitives.ReadInt16BigEndian(body)];
        body = body[2..];
        for (int i = 0; i < row.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(body);
            row[i] = length < 0 ? null : (encoding ?? Encoding.UTF8).GetString(body.Slice(4, length));
            body = body[(4 + Math.Max(0, length))..];
        }

        return row;
    }

    /// <summary>Of an ErrorResponse, which has fields of one letter and a text; M is the message.</summary>
    public static string? Field(string error, char code) => Array.Find(error.Split('\0'), field => field.StartsWith(code))?[1..];

    /// <summary>An ErrorResponse as Npgsql would throw it.</summary>
    public static Npgsql.PostgresException Error(string error, int position = 0) =>
        new(Field(error, 'M') ?? "", Field(error, 'S') ?? "", Field(error, 'V') ?? "", Field(error, 'C') ?? "", position: position);
}
