using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Gateways;

/// <summary>A session on PostgreSQL's own socket that speaks the simple query protocol, the only one that a WAL sender accepts.</summary>
internal sealed class SimpleSession : IDisposable
{
    private const int ProtocolVersion = 3 << 16;
    private const int MaxMessageBytes = 1 << 20;
    private static readonly byte[] Terminate = [(byte)'X', 0, 0, 0, 4];
    private readonly NetworkStream _stream;
    private readonly BufferedStream _input;

    private SimpleSession(Socket socket)
    {
        _stream = new NetworkStream(socket, ownsSocket: true);
        _input = new BufferedStream(_stream);
    }

    /// <summary>Logs in, with the agent's <see cref="SessionSettings"/>. Text is not converted.</summary>
    /// <exception cref="Npgsql.PostgresException">PostgreSQL refuses.</exception>
    /// <exception cref="SocketException">It does not listen.</exception>
    public static async Task<SimpleSession> OpenAsync(
        string path, string role, string database, bool isWalSender, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            var session = new SimpleSession(socket);
            string[] parameters =
            [
                "user", role, "database", database, "replication", isWalSender ? "database" : "off",
                "application_name", AgentLogin.ApplicationName, "client_encoding", "SQL_ASCII", "jit", "off",
                "options", SessionSettings.ForConnection(role), "", "",
            ];
            byte[] startup = [.. new byte[8], .. Encoding.UTF8.GetBytes(string.Join('\0', parameters))];
            BinaryPrimitives.WriteInt32BigEndian(startup, startup.Length);
            BinaryPrimitives.WriteInt32BigEndian(startup.AsSpan(4), ProtocolVersion);
            await session.ExchangeAsync(startup, cancellation).ConfigureAwait(false);
            return session;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The rows of each statement that returns any, as text. After an exception the session is useless.</summary>
    public Task<List<List<string?[]>>> QueryAsync(string sql, CancellationToken cancellation)
    {
        byte[] query = [(byte)'Q', .. new byte[4], .. Encoding.UTF8.GetBytes(sql), 0];
        BinaryPrimitives.WriteInt32BigEndian(query.AsSpan(1), query.Length - 1);
        return ExchangeAsync(query, cancellation);
    }

    public void Dispose()
    {
        _stream.Socket.Blocking = false;
        _stream.Socket.Send(Terminate, SocketFlags.None, out _);
        _input.Dispose();
    }

    private static string?[] Row(ReadOnlySpan<byte> body)
    {
        string?[] row = new string?[BinaryPrimitives.ReadInt16BigEndian(body)];
        body = body[2..];
        for (int i = 0; i < row.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(body);
            row[i] = length < 0 ? null : Encoding.UTF8.GetString(body.Slice(4, length));
            body = body[(4 + Math.Max(0, length))..];
        }

        return row;
    }

    private static Npgsql.PostgresException Error(byte[] body)
    {
        string[] fields = Encoding.UTF8.GetString(body).Split('\0');
        return new Npgsql.PostgresException(Field('M'), Field('S'), Field('V'), Field('C'));

        string Field(char code) => Array.Find(fields, field => field.StartsWith(code))?[1..] ?? "";
    }

    private async Task<List<List<string?[]>>> ExchangeAsync(byte[] message, CancellationToken cancellation)
    {
        await _stream.WriteAsync(message, cancellation).ConfigureAwait(false);
        var results = new List<List<string?[]>>();
        byte[] header = new byte[5];
        while (true)
        {
            await _input.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4;
            byte[] body = length is >= 0 and <= MaxMessageBytes ? new byte[length]
                : throw new IOException("a message of PostgreSQL is too long");
            await _input.ReadExactlyAsync(body, cancellation).ConfigureAwait(false);
            switch ((char)header[0])
            {
                case 'T':
                    results.Add([]);
                    break;
                case 'D':
                    results[^1].Add(Row(body));
                    break;
                case 'E':
                    throw Error(body);
                case 'Z':
                    return results;
            }
        }
    }
}
