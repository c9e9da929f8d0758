using System.Net.Security;
using System.Net.Sockets;
using CsCheck;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Bytes that nobody should send, on every port, in every format, before and after the handshake: they end their own connection and nothing else.
/// What fails is printed with its seed.</summary>
public sealed class HostileBytesTests
{
    private const ulong Epoch = 1;

    /// <summary>What becomes of well-formed bytes: cut, changed at some places, and something behind them.</summary>
    private static readonly Gen<Func<byte[], byte[]>> Damage = Gen.Select(
        Gen.Double[0, 1], Gen.Bool, Gen.Select(Gen.Double[0, 0.999], Gen.Byte).Array[0, 4], Gen.OneOf(Gen.Byte.Array[0, 20], Gen.Byte.Array[0, 3000]),
        (end, isCut, changes, noise) => (Func<byte[], byte[]>)(bytes =>
        {
            byte[] all = [.. isCut ? bytes[..(int)(end * bytes.Length)] : bytes, .. noise];
            foreach (var (at, value) in changes.Where(_ => all.Length > 0))
            {
                all[(int)(at * all.Length)] = value;
            }

            return all;
        }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Whatever_a_stranger_says_those_who_are_served_go_on(bool tls)
    {
        await using var volume = await OpenAsync(tls);
        await using var frames = new TestWriter(volume, Epoch);
        using var served = Served.Open(volume, tls);
        byte[] log = new StreamHello(LogStream.Magic, volume.Volume, 0, Epoch).Encode(), page = new StreamHello(PageStream.Magic, volume.Volume, 0, Epoch).Encode();
        byte[] handshake = TlsStream.ClientHello();
        byte[][] beginnings =
        [
            [], log, page, [.. log, .. Batch(volume)], [.. page, .. Request()], Preface(), handshake, [.. log[..4], .. handshake], [.. page[..4], .. handshake],
            [.. "POST /drill/fill HTTP/1.1\r\nHost: x\r\n\r\n"u8],
        ];
        Gen.Select(Gen.Int[0, beginnings.Length - 1].Select(i => beginnings[i]), Damage, Gen.Int[0, 3], Gen.Bool).Sample(
            (beginning, damage, port, ends) =>
            {
                using var socket = RawStream.Connect(port == 0 ? volume.Server(0).HttpEndpoint.Port : volume.Server(0).GrpcEndpoint.Port);
                Say(() => socket.Send(damage(beginning)));
                if (ends)
                {
                    Say(() => socket.Shutdown(SocketShutdown.Send));
                }
            },
            iter: 600, threads: 1);
        await GoesOnAsync(volume, served, frames);
    }

    [Fact, Full]
    public async Task Whatever_a_process_of_the_volume_says_after_the_handshake_the_others_go_on()
    {
        await using var volume = await OpenAsync(tls: true);
        await using var frames = new TestWriter(volume, Epoch);
        using var served = Served.Open(volume, tls: true);
        byte[] batch = Batch(volume);
        Gen.Select(Gen.Int[0, 4].Select(i => new[] { LogStream.Magic, PageStream.Magic, TailStream.Magic, StoreStream.Magic, 0u }[i]), Damage, Gen.Bool, Gen.Bool).Sample(
            (magic, damage, hasSaidHello, beneath) =>
            {
                using var socket = RawStream.Connect(volume);
                using var stream = new SslStream(new NetworkStream(socket));
                if (magic != 0)
                {
                    socket.Send(BitConverter.GetBytes(magic));
                }

                var identity = TlsIdentity.Open(volume.Certificates.Compute, volume.Volume);
                identity.Current.AuthenticateAsClientAsync(stream, magic == 0 ? [SslApplicationProtocol.Http2] : null).GetAwaiter().GetResult();
                byte[] hello = magic == 0 ? Preface() : new StreamHello(magic, volume.Volume, 0, Epoch).Encode();
                byte[] more = magic == LogStream.Magic ? batch : magic == PageStream.Magic ? Request() : magic == TailStream.Magic ? new byte[sizeof(ulong)]
                    : magic == StoreStream.Magic ? [7, 0, 0, 0, 0x0A, 5, 0x0A, 1, 0x41, 0x10, 1] : [0, 0, 4, 1, 4, 0, 0, 0, 1, 0x82, 0x86, 0x84, 0x41];
                Say(() =>
                {
                    stream.Write(hasSaidHello ? hello : damage(hello));
                    if (beneath)
                    {
                        socket.Send(damage(more)); // no record of TLS
                    }
                    else
                    {
                        stream.Write(damage(more));
                    }
                });
            },
            iter: 200, threads: 1);
        await GoesOnAsync(volume, served, frames);
    }

    /// <summary>The stream that was there all the time takes log, and a newcomer is served.</summary>
    private static async Task GoesOnAsync(TestVolume volume, Served served, TestWriter frames)
    {
        frames.End = (await volume.StateAsync(0)).Scl;
        served.Write(RawStream.Batch(frames.Frame([9])));
        Assert.Equal(frames.End, served.Acked(frames.End));
        using var newcomer = Served.Open(volume, served.HasTls);
        newcomer.Write(RawStream.Batch(frames.Frame([9])));
        Assert.Equal(frames.End, newcomer.Acked(frames.End));
        using var http = new HttpClient();
        Assert.Contains("storage-0", await http.GetStringAsync(new Uri(volume.Server(0).HttpEndpoint, "status")), StringComparison.Ordinal);
    }

    private static void Say(Action say)
    {
        try
        {
            say();
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            // It was refused before it had said all.
        }
    }

    private static byte[] Preface() => [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];

    private static byte[] Batch(TestVolume volume) => RawStream.Batch(new TestWriter(volume, Epoch).Frame([1, 2, 3]));

    private static byte[] Request()
    {
        byte[] request = new byte[PageStream.RequestHeaderLength + PageKey.EncodedLength];
        PageStream.WriteRequest(request, new PageStreamRequest(1, Epoch, 0, 0, default), PageKey.EncodedLength);
        return request;
    }

    private static async Task<TestVolume> OpenAsync(bool tls)
    {
        var volume = await TestVolume.StartAsync(1, tls: tls);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.GrantAsync(0);
        return volume;
    }

    /// <summary>A log stream, with TLS or without.</summary>
    private sealed class Served(Socket? plain, TlsStream? tls) : IDisposable
    {
        public bool HasTls => tls is not null;

        public static Served Open(TestVolume volume, bool tls) =>
            tls ? new Served(null, TlsStream.OpenLog(volume, Epoch)) : new Served(RawStream.OpenLog(volume, Epoch), null);

        public void Write(byte[] bytes)
        {
            tls?.Stream.Write(bytes);
            plain?.Send(bytes);
        }

        public ulong Acked(ulong end) => tls?.Acked(end) ?? RawStream.Acked(plain!, end);

        public void Dispose()
        {
            tls?.Dispose();
            plain?.Dispose();
        }
    }
}
