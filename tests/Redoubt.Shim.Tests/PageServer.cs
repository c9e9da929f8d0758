using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;

namespace Redoubt.Shim.Tests;

/// <summary>Stands where the agent stands: answers the shim's requests with the pages of another data directory.</summary>
internal sealed class PageServer : IAsyncDisposable
{
    private const int Page = 8192;
    private readonly CancellationTokenSource _stop = new();
    private readonly string _source;
    private readonly Socket _listener;
    private readonly Task _serving;

    public PageServer(string socketPath, string source)
    {
        SocketPath = socketPath;
        _source = source;
        (_listener, _serving) = Listen();
    }

    public string SocketPath { get; }

    /// <summary>Blocks asked for with "get", by file.</summary>
    public ConcurrentDictionary<string, ConcurrentQueue<(uint First, uint Count)>> Gets { get; } = new();

    public ConcurrentQueue<(string Path, uint First, uint Count)> Prefetches { get; } = new();

    /// <summary>When set, every file has these contents.</summary>
    public byte[]? FixedContents { get; init; }

    /// <summary>Called before a "get" is answered, which waits for it.</summary>
    public Func<string, uint, Task> Before { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>When not 0, every "get" is answered with this errno.</summary>
    public volatile uint FailWith;

    /// <summary>Of every reply with pages.</summary>
    public ushort Flags { get; set; }

    /// <summary>Offsets at which a reply pauses, so that it arrives in pieces.</summary>
    public int[] PausesAt { get; set; } = [];

    public long PagesServed => Gets.Values.Sum(q => q.Sum(r => r.Count));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        File.Delete(SocketPath);
    }

    private (Socket, Task) Listen()
    {
        File.Delete(SocketPath);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(SocketPath));
        listener.Listen(512);
        File.SetUnixFileMode(SocketPath, (UnixFileMode)0b110_110_110);
        return (listener, Task.Run(() => AcceptAsync(listener)));
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (true)
        {
            var connection = await listener.AcceptAsync(_stop.Token);
            _ = Task.Run(() => ServeAsync(connection));
        }
    }

    private async Task ServeAsync(Socket connection)
    {
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        byte[] head = new byte[24];
        while (await stream.ReadAtLeastAsync(head, 24, throwOnEndOfStream: false, _stop.Token) == 24)
        {
            Assert.Equal(0x47504452u, BinaryPrimitives.ReadUInt32LittleEndian(head));
            ushort op = BinaryPrimitives.ReadUInt16LittleEndian(head.AsSpan(4));
            byte[] name = new byte[BinaryPrimitives.ReadUInt16LittleEndian(head.AsSpan(6))];
            uint first = BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(8));
            uint count = BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(12));
            await stream.ReadExactlyAsync(name, _stop.Token);
            string path = Encoding.UTF8.GetString(name);
            if (op == 2)
            {
                Prefetches.Enqueue((path, first, count));
                continue;
            }

            if (op == 3)
            {
                await stream.WriteAsync(BitConverter.GetBytes(ulong.MaxValue), _stop.Token); // not logged
                continue;
            }

            await Before(path, first).WaitAsync(_stop.Token);
            byte[] reply = new byte[8 + (FailWith == 0 ? (int)count * Page : 0)];
            BinaryPrimitives.WriteUInt32LittleEndian(reply, FailWith);
            BinaryPrimitives.WriteUInt32LittleEndian(reply.AsSpan(4), FailWith == 0 ? count | ((uint)Flags << 16) : 0);
            if (FailWith == 0)
            {
                Gets.GetOrAdd(path, _ => new()).Enqueue((first, count));
                string file = Path.Combine(_source, path);
                if (FixedContents is not null)
                {
                    FixedContents.AsSpan((int)first * Page, (int)count * Page).CopyTo(reply.AsSpan(8));
                }
                else if (File.Exists(file))
                {
                    using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                    RandomAccess.Read(handle, reply.AsSpan(8), (long)first * Page);
                }
            }

            int sent = 0;
            foreach (int pause in PausesAt.Where(at => at < reply.Length))
            {
                await stream.WriteAsync(reply.AsMemory(sent, pause - sent), _stop.Token);
                await Task.Delay(20, _stop.Token);
                sent = pause;
            }

            await stream.WriteAsync(reply.AsMemory(sent), _stop.Token);
        }
    }
}
