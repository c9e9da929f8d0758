using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Redoubt.Tools.Bench;

/// <summary>How fast much data gets onto the disk, durably, and through one TCP stream over loopback (10^6 bytes a second): no repair is faster.</summary>
internal static class TransferProbe
{
    private const int Block = 1 << 20;

    /// <param name="bytes">How much.</param>
    /// <param name="folder">On the disk.</param>
    /// <param name="cancellation">Ends it.</param>
    public static async Task<(double Disk, double Loopback)> MeasureAsync(long bytes, string folder, CancellationToken cancellation) =>
        (await Task.Run(() => Write(bytes, Path.Combine(folder, "probe.tmp")), cancellation), await SendAsync(bytes, cancellation));

    /// <summary>How fast files get onto the disk again, one after the other, as often as it takes (10^6 bytes a second).</summary>
    /// <param name="from">A folder with files.</param>
    /// <param name="bytes">How much.</param>
    /// <param name="folder">On the disk.</param>
    /// <param name="cancellation">Ends it.</param>
    public static Task<double> CopyAsync(string from, long bytes, string folder, CancellationToken cancellation) => Task.Run(
        () =>
        {
            string[] files = Directory.GetFiles(from, "*", SearchOption.AllDirectories);
            byte[] block = new byte[Block];
            long at = 0;
            var clock = Stopwatch.StartNew();
            using var copy = File.OpenHandle(Path.Combine(folder, "probe.tmp"), FileMode.Create, FileAccess.Write, options: FileOptions.DeleteOnClose);
            for (int i = 0; at < bytes; i = (i + 1) % files.Length)
            {
                cancellation.ThrowIfCancellationRequested();
                using var file = File.OpenHandle(files[i]);
                int got;
                for (long read = 0; (got = RandomAccess.Read(file, block, read)) > 0; read += got, at += got)
                {
                    RandomAccess.Write(copy, block.AsSpan(0, got), at);
                }
            }

            RandomAccess.FlushToDisk(copy);
            return at / 1e6 / clock.Elapsed.TotalSeconds;
        },
        cancellation);

    private static double Write(long bytes, string path)
    {
        byte[] block = RandomBlock();
        var clock = Stopwatch.StartNew();
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, options: FileOptions.DeleteOnClose);
        for (long at = 0; at < bytes; at += Block)
        {
            RandomAccess.Write(file, block, at);
        }

        RandomAccess.FlushToDisk(file);
        return bytes / 1e6 / clock.Elapsed.TotalSeconds;
    }

    private static async Task<double> SendAsync(long bytes, CancellationToken cancellation)
    {
        using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(1);
        using var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(listener.LocalEndPoint!, cancellation);
        using var receiver = await listener.AcceptAsync(cancellation);
        byte[] block = RandomBlock(), got = new byte[Block];
        var clock = Stopwatch.StartNew();
        var sending = Task.Run(() =>
        {
            for (long sent = 0; sent < bytes; sent += Block)
            {
                sender.Send(block);
            }
        }, cancellation);
        for (long received = 0; received < bytes;)
        {
            received += await receiver.ReceiveAsync(got, cancellation);
        }

        await sending;
        return bytes / 1e6 / clock.Elapsed.TotalSeconds;
    }

    private static byte[] RandomBlock()
    {
        byte[] block = new byte[Block];
        new Random(1).NextBytes(block);
        return block;
    }
}
