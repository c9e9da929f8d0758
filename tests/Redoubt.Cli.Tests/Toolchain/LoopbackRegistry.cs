using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Redoubt.Cli.Tests.Toolchain;

/// <summary>An npm registry that answers every request with one file.</summary>
internal sealed class LoopbackRegistry : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public LoopbackRegistry(byte[] body)
    {
        Body = body;
        _listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public string Authority => $"{_listener.LocalEndpoint}";

    public byte[] Body { get; set; }

    public string Status { get; set; } = "200 OK";

    /// <summary>Whether it announces a byte more than it sends, and then keeps the connection open.</summary>
    public bool Stalls { get; set; }

    /// <summary>The head of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            using var reader = new StreamReader(client.GetStream());
            var head = new StringBuilder();
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                head.AppendLine(line);
            }

            Requests.Enqueue(head.ToString());
            string answer = $"HTTP/1.1 {Status}\r\nConnection: close\r\nContent-Length: {Body.Length + (Stalls ? 1 : 0)}\r\n\r\n";
            await client.GetStream().WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(answer), .. Body]);
            if (Stalls)
            {
                await reader.ReadToEndAsync();
            }
        }
    }
}
