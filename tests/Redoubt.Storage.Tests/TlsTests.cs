using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Hosting;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Only processes of the same volume are served, in every format of the port, and renewed certificates disturb nobody.</summary>
[Full]
public sealed class TlsTests
{
    private const ulong Epoch = 1;
    private static readonly uint[] Magics = [LogStream.Magic, PageStream.Magic, TailStream.Magic, StoreStream.Magic];

    [Fact]
    public async Task Copies_with_tls_take_log_fill_gaps_from_each_other_and_serve_pages()
    {
        await using var volume = await TestVolume.StartAsync(3, tls: true);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.OpenAsync([0, 1, 2]);
        byte[] record = TestRecords.FullPage(new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0), TestRecords.Page(7));
        byte[] frame = writer.Frame(record, (ulong)((record.Length + 7) & ~7));
        await writer.SendAsync([0, 1], frame);
        await writer.UntilAcked([0, 1], writer.End);
        await writer.TellDurableAsync(2, writer.End);
        await TestVolume.Until(async () => (await volume.StateAsync(2)).Scl == writer.End, "the third copy has asked its peers");
        await writer.TellDurableAsync(0, writer.End);

        using var pages = TlsStream.Connect(volume, PageStream.Magic, volume.Certificates.Compute);
        byte[] request = new byte[PageStream.RequestHeaderLength + PageKey.EncodedLength];
        PageStream.WriteRequest(request, new PageStreamRequest(1, Epoch, writer.End, writer.End, default), PageKey.EncodedLength);
        new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0).Write(request.AsSpan(PageStream.RequestHeaderLength));
        pages.Stream.Write(new StreamHello(PageStream.Magic, volume.Volume, 0, Epoch).Encode());
        pages.Stream.Write(request);
        byte[] reply = new byte[PageStream.ReplyHeaderLength + PageRedo.PageSize];
        pages.Stream.ReadExactly(reply);
        Assert.Equal(PageStream.Pages, BitConverter.ToUInt32(reply, 8));
        Assert.Equal(TestRecords.Page(7)[100..], reply[(PageStream.ReplyHeaderLength + 100)..]);
    }

    [Fact]
    public async Task A_log_stream_takes_batches_of_every_size_over_tls()
    {
        await using var volume = await OpenAsync();
        await using var frames = new TestWriter(volume, Epoch);
        using var stream = TlsStream.OpenLog(volume, Epoch);
        var all = new List<byte>(RawStream.Batch(frames.Frame(new byte[LogFrame.MaxBodyLength], 4 << 20)));
        for (int i = 0; i < 500; i++)
        {
            all.AddRange(RawStream.Batch(frames.Frame(new byte[i])));
        }

        var sending = Task.Run(() => stream.Stream.Write(all.ToArray()));
        Assert.Equal(frames.End, stream.Acked(frames.End));
        await sending;
    }

    [Theory]
    [InlineData("foreign", "not signed by a CA")]
    [InlineData("volume", "is for volume 00000000-0000-0000-0000-000000000001")]
    [InlineData("expired", "is valid from")]
    [InlineData("future", "is valid from")]
    public async Task A_process_that_is_not_of_this_volume_gets_nothing_in_any_format(string what, string says)
    {
        await using var volume = await OpenAsync();
        string other = "00000000-0000-0000-0000-000000000001";
        string folder = what switch
        {
            "foreign" => volume.Certificates.Make(what, foreign: true),
            "volume" => volume.Certificates.Make(what, volume: other),
            "expired" => volume.Certificates.Make(what, age: TimeSpan.FromDays(31)),
            _ => volume.Certificates.Make(what, age: TimeSpan.FromDays(-1)),
        };
        var credentials = Files(folder, what == "volume" ? other : volume.Volume);
        foreach (uint magic in Magics)
        {
            Assert.True(await IsRefusedAsync(volume, magic, credentials), $"a raw stream with a {what} certificate was served");
        }

        Assert.True(await IsRefusedAsync(volume, null, credentials), $"gRPC with a {what} certificate was served");
        await CertificateRefusals.ReachAsync(volume.Server(0).Metrics, Magics.Length + 1);
        Assert.Contains(says, volume.Server(0).Refusals.Last, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_says_in_one_sentence_why_it_does_not_believe_a_storage_process()
    {
        await using var volume = await OpenAsync();
        string other = Guid.NewGuid().ToString("D");
        string folder = volume.Certificates.Make("other", volume: other);
        using (var channel = volume.Channel(0, TlsIdentity.Open(folder, other)))
        {
            var error = await Assert.ThrowsAsync<RpcException>(async () => await new SegmentService.SegmentServiceClient(channel).GetStateAsync(volume.Id()));
            Assert.Contains($"its certificate is for volume {volume.Volume}, this process belongs to volume {other}", error.Status.Detail, StringComparison.Ordinal);
        }

        foreach (uint magic in Magics)
        {
            var error = Assert.Throws<AuthenticationException>(() => TlsStream.Connect(volume, magic, folder, other));
            Assert.Contains($"this process belongs to volume {other}", error.Message, StringComparison.Ordinal);
        }

        // A compute's certificate does not make a storage process.
        await using var posing = await TestVolume.StartAsync(1, tls: true, change: o => o with { Tls = TlsIdentity.Open(Path.Combine(Path.GetDirectoryName(o.DataDir)!, "tls", "compute"), o.Volume) }, untilJoined: false);
        var refused = Assert.Throws<AuthenticationException>(() => TlsStream.Connect(posing, LogStream.Magic, posing.Certificates.Compute));
        Assert.Contains("not for this end of a connection", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_shows_no_certificate_or_speaks_without_tls_gets_nothing()
    {
        await using var volume = await OpenAsync();
        byte[] preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];
        foreach (byte[] bytes in new[] { preface, new StreamHello(LogStream.Magic, volume.Volume, 0, Epoch).Encode(), new StreamHello(PageStream.Magic, volume.Volume, 0, Epoch).Encode() })
        {
            using var plain = RawStream.Connect(volume);
            plain.Send(bytes);
            Assert.True(RawStream.IsClosed(plain));
        }

        Assert.Equal((1, 2), (volume.Server(0).Metrics.RefusedFor(Refusals.Plain), volume.Server(0).Metrics.RefusedFor(Refusals.Certificate)));
        foreach (uint? magic in new uint?[] { null, LogStream.Magic, PageStream.Magic })
        {
            Assert.True(await IsRefusedAsync(volume, magic, new SslClientAuthenticationOptions { TargetHost = "x", RemoteCertificateValidationCallback = (_, _, _, _) => true }));
        }

        Assert.Contains("no certificate", volume.Server(0).Refusals.Last, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Renewed_files_are_in_force_for_the_next_connection_and_disturb_no_open_one()
    {
        await using var volume = await OpenAsync();
        await using var frames = new TestWriter(volume, Epoch);
        using var stream = TlsStream.OpenLog(volume, Epoch);
        string before = stream.Stream.RemoteCertificate!.GetSerialNumberString();
        volume.Certificates.Renew();
        await TestVolume.Until(
            () =>
            {
                using var next = TlsStream.OpenLog(volume, Epoch);
                return Task.FromResult(next.Stream.RemoteCertificate!.GetSerialNumberString() != before);
            },
            "the renewed certificate is shown");

        // Files that do not fit together leave the last good ones in force.
        File.WriteAllText(Path.Combine(volume.Certificates.Storage, "tls.key"), File.ReadAllText(Path.Combine(volume.Certificates.Compute, "tls.key")));
        await TestVolume.Until(
            () =>
            {
                using var next = TlsStream.OpenLog(volume, Epoch);
                return Task.FromResult(volume.Server(0).Tenants.Dedicated!.Options.Tls!.Problem?.Contains("do not belong together", StringComparison.Ordinal) == true);
            },
            "it is said that they do not");
        stream.Stream.Write(RawStream.Batch(frames.Frame([1])));
        Assert.Equal(frames.End, stream.Acked(frames.End));
        Assert.Equal(frames.End, (await volume.StateAsync(0)).Scl);
    }

    [Fact]
    public async Task Handshakes_that_stand_still_cost_no_thread_keep_nobody_out_and_end_in_time()
    {
        var (time, timeout) = (new SkippedTime(), TimeSpan.FromHours(1));
        await using var volume = await OpenAsync(o => o with { HelloTimeout = timeout, HelloTime = time });
        byte[] hello = TlsStream.ClientHello();
        var standing = new List<Socket>();
        for (int i = 0; i < 600; i++)
        {
            var socket = RawStream.Connect(volume);
            socket.Send(i % 3 == 0 ? hello[..(hello.Length / 2)] : i % 3 == 1 ? [.. BitConverter.GetBytes(Magics[i % 2]), .. hello] : [.. BitConverter.GetBytes(Magics[i % 2]), .. hello[..20]]);
            standing.Add(socket);
        }

        await using var frames = new TestWriter(volume, Epoch);
        using var stream = TlsStream.OpenLog(volume, Epoch);
        stream.Stream.Write(RawStream.Batch(frames.Frame([1])));
        Assert.Equal(frames.End, stream.Acked(frames.End));
        Assert.Equal(frames.End, (await volume.StateAsync(0)).Scl);
        time.Skip(timeout);
        foreach (var socket in standing)
        {
            Assert.True(RawStream.IsClosed(socket), "a handshake that stands still was left open");
            socket.Dispose();
        }

        stream.Stream.Write(RawStream.Batch(frames.Frame([2])));
        Assert.Equal(frames.End, stream.Acked(frames.End));
    }

    private static SslClientAuthenticationOptions Files(string folder, string volume)
    {
        // Without the look at its own certificate that a process takes before it connects.
        string Text(string name) => File.ReadAllText(Path.Combine(folder, name));
        var certificate = System.Security.Cryptography.X509Certificates.X509Certificate2.CreateFromPem(Text("tls.crt"), Text("tls.key"));
        Assert.Equal(volume, VolumeUri.Read(certificate));
        return new SslClientAuthenticationOptions
        {
            TargetHost = "x",
            ClientCertificates = [certificate],
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
        };
    }

    /// <summary>True when such a client gets no answer.</summary>
    private static async Task<bool> IsRefusedAsync(TestVolume volume, uint? magic, SslClientAuthenticationOptions options)
    {
        using var socket = RawStream.Connect(volume);
        if (magic is { } first)
        {
            socket.Send(BitConverter.GetBytes(first));
        }
        else
        {
            options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        }

        using var stream = new SslStream(new NetworkStream(socket));
        byte[] answer = new byte[100];
        try
        {
            await stream.AuthenticateAsClientAsync(options, Wait.Token());
            await stream.WriteAsync(magic is { } kind ? new StreamHello(kind, volume.Volume, 0, Epoch).Encode() : [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0]);
            return await stream.ReadAsync(answer, Wait.Token()) == 0;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return true;
        }
    }

    private static async Task<TestVolume> OpenAsync(Func<StorageOptions, StorageOptions>? change = null)
    {
        var volume = await TestVolume.StartAsync(1, change: change, tls: true);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.GrantAsync(0);
        return volume;
    }
}
