using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>A session of the superuser that sends exactly the messages that a test gives it.</summary>
internal sealed class WireClient : IDisposable
{
    private readonly TcpClient _socket = new() { NoDelay = true };
    private byte[] _key = [];
    private int _port;

    public static byte[] Sync => Message('S', []);

    public int LocalPort => ((IPEndPoint)_socket.Client.LocalEndPoint!).Port;

    public static async Task<WireClient> ConnectAsync(int port, string options = "", IPAddress? from = null)
    {
        var client = new WireClient { _port = port };
        client._socket.Client.Bind(new IPEndPoint(from ?? IPAddress.Loopback, 0));
        await client._socket.ConnectAsync(IPAddress.Loopback, port);
        await client.SendAsync(Message(' ', [0, 3, 0, 0, .. Text($"user\0postgres\0options\0{options}\0")])[1..]);
        Assert.Equal("I", await client.ReadAsync());
        return client;
    }

    public static byte[] Query(string sql) => Message('Q', Text(sql));

    public static byte[] Parse(string sql, string name = "") => Message('P', [.. Text(name), .. Text(sql), 0, 0]);

    /// <summary>Bind and Execute.</summary>
    public static byte[] Run(string name = "", byte rows = 0) => [.. Message('B', [0, .. Text(name), 0, 0, 0, 0, 0, 0]), .. Fetch(rows)];

    public static byte[] Fetch(byte rows) => Message('E', [0, 0, 0, 0, rows]);

    public async Task SendAsync(params byte[][] messages) =>
        await _socket.GetStream().WriteAsync(messages.SelectMany(bytes => bytes).ToArray());

    public Task<string> AskAsync(string sql) => AskAsync(Query(sql));

    public async Task<string> AskAsync(params byte[][] messages)
    {
        await SendAsync(messages);
        return await ReadAsync();
    }

    /// <summary>The values, SQLSTATEs and the transaction status up to the next ReadyForQuery, with spaces between.</summary>
    public Task<string> ReadAsync() => Wait.ForAsync("an answer", ReadToReadyAsync());

    public async Task CancelAsync()
    {
        using var request = new TcpClient();
        await request.ConnectAsync(IPAddress.Loopback, _port);
        await request.GetStream().WriteAsync(Message(' ', [4, 210, 22, 46, .. _key]).AsMemory(1));
    }

    public void Dispose() => _socket.Dispose();

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text + '\0');

    private static byte[] Message(char type, byte[] body)
    {
        byte[] message = [(byte)type, 0, 0, 0, 0, .. body];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), body.Length + sizeof(int));
        return message;
    }

    private async Task<string> ReadToReadyAsync()
    {
        List<string> seen = [];
        byte[] header = new byte[5];
        while (header[0] != 'Z' && await _socket.GetStream().ReadAtLeastAsync(header, header.Length, false) == header.Length)
        {
            byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - sizeof(int)];
            await _socket.GetStream().ReadExactlyAsync(body);
            _key = header[0] == 'K' ? body : _key;
            for (int at = sizeof(short); header[0] == 'D' && at < body.Length;)
            {
                int length = Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(at)));
                seen.Add(Encoding.UTF8.GetString(body, at + sizeof(int), length));
                at += sizeof(int) + length;
            }

            seen.AddRange(header[0] == 'Z' ? [$"{(char)body[0]}"]
                : header[0] == 'E' ? Encoding.UTF8.GetString(body).Split('\0').Where(f => f.StartsWith('C')).Select(f => f[1..])
                : []);
        }

        return string.Join(' ', seen);
    }
}
