using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Npgsql;

namespace Redoubt.Cluster.Tests;

/// <summary>A connection for PostgreSQL's replication commands, without a driver: none knows BASE_BACKUP. Nobody asks it for a password.</summary>
internal sealed class ReplicationSocket : IDisposable
{
    private readonly TcpClient _client = new() { NoDelay = true };
    private Stream _stream = Stream.Null;

    /// <summary>Connects as <c>postgres</c>.</summary>
    public static async Task<ReplicationSocket> ConnectAsync(int port, string name)
    {
        var socket = new ReplicationSocket();
        await socket._client.ConnectAsync("127.0.0.1", port);
        socket._stream = new BufferedStream(socket._client.GetStream(), 1 << 16);
        byte[] parameters = Encoding.ASCII.GetBytes($"user\0postgres\0replication\0true\0application_name\0{name}\0\0");
        byte[] message = new byte[8 + parameters.Length];
        BinaryPrimitives.WriteInt32BigEndian(message, message.Length);
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(4), 3 << 16);
        parameters.CopyTo(message, 8);
        await socket._stream.WriteAsync(message);
        await socket._stream.FlushAsync();
        while ((await socket.ReadAsync()).Kind != 'Z')
        {
        }

        return socket;
    }

    /// <summary>Sends a command; its answer is what <see cref="ReadAsync"/> returns until 'Z'.</summary>
    public async Task SendAsync(string command)
    {
        byte[] text = Encoding.UTF8.GetBytes(command + "\0");
        byte[] message = new byte[5 + text.Length];
        message[0] = (byte)'Q';
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), 4 + text.Length);
        text.CopyTo(message, 5);
        await _stream.WriteAsync(message);
        await _stream.FlushAsync();
    }

    /// <summary>The next message.</summary>
    /// <exception cref="NpgsqlException">The server says that something went wrong.</exception>
    public async Task<(char Kind, byte[] Body)> ReadAsync()
    {
        byte[] head = new byte[5];
        await _stream.ReadExactlyAsync(head);
        byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - 4];
        await _stream.ReadExactlyAsync(body);
        return head[0] == 'E' ? throw new NpgsqlException(Encoding.UTF8.GetString(body).Replace('\0', ' ')) : ((char)head[0], body);
    }

    public void Dispose() => _client.Dispose();
}
