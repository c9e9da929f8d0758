using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Gateway.Relay;

namespace Redoubt.Gateway.Tests.Relay;

/// <summary>A relayed socket that echoes, with .NET's TLS client as its peer.</summary>
public sealed class TlsRelayTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Bytes_pass_unchanged_however_their_records_are_cut(bool isTls13)
    {
        using var peer = new Peer();
        await peer.ConnectAsync(isTls13);

        // The stream has read a part of a record when the relay starts.
        byte[] records = [.. peer.Encrypt([1]), .. peer.Encrypt([2, 3])];
        await peer.Socket.SendAsync(records.AsMemory(..^4), Cancellation);
        await peer.Server!.Stream.ReadExactlyAsync(new byte[1], Cancellation);
        Assert.False(await peer.RelayAsync());
        await peer.Socket.SendAsync(records.AsMemory(^4..), Cancellation);
        Assert.Equal([2, 3], await peer.ReadAsync(2));

        var random = new Random(55);
        foreach (int length in (int[])[1, 100, 16_383, 16_384, 16_385, 65_536, 65_537, 3 << 20, 7])
        {
            byte[] sent = new byte[length];
            random.NextBytes(sent);
            for (ReadOnlyMemory<byte> rest = peer.Encrypt(sent); !rest.IsEmpty;)
            {
                int piece = Math.Min(rest.Length, random.Next(1, length < 1000 ? 9 : 200_000));
                rest = rest[await peer.Socket.SendAsync(rest[..piece], Cancellation)..];
            }

            byte[] echoed = await peer.ReadAsync(length);
            Assert.True(sent.AsSpan().SequenceEqual(echoed), $"{length} bytes");
        }

        Assert.Equal(isTls13, peer.Relay!.HasOwnRecords);

        // Both sides end with an alert, while the TCP connection is still open.
        await peer.Client!.ShutdownAsync();
        await peer.Ended.Task.WaitAsync(Cancellation);
        peer.Loop.Post(peer.Relay.EndSending);
        Assert.Equal(0, await peer.Client.ReadAsync(new byte[1], Cancellation));
    }

    [Fact]
    public async Task A_damaged_record_ends_the_input_after_the_records_before_it()
    {
        using var peer = new Peer();
        await peer.ConnectAsync(isTls13: true);
        Assert.True(await peer.RelayAsync());
        byte[] first = peer.Encrypt([1]), second = peer.Encrypt([2]);
        second[^1] ^= 1;
        await peer.Socket.SendAsync((byte[])[.. first, .. second, .. peer.Encrypt([3])], Cancellation);
        await peer.Ended.Task.WaitAsync(Cancellation);
        Assert.Equal(1, peer.Delivered);
    }

    private sealed class Peer : ISocketOwner, IDisposable
    {
        private Recorder? _wire;

        public EventLoop Loop { get; } = new();

        public Socket Socket { get; } = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SslStream? Client { get; private set; }

        public Connection? Server { get; private set; }

        public RelaySocket? Relay { get; private set; }

        public int Delivered { get; private set; }

        public async Task ConnectAsync(bool isTls13)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
                .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            await Socket.ConnectAsync(listener.LocalEndpoint, Cancellation);
            Server = new Connection(new WireStream(listener.AcceptSocket()), null);
            Client = new SslStream(_wire = new Recorder(Socket));
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "",
#pragma warning disable CA5398 // The version is what is tested.
                EnabledSslProtocols = isTls13 ? SslProtocols.Tls13 : SslProtocols.Tls12,
#pragma warning restore CA5398
                RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown),
            };
            await Task.WhenAll(Server.BeginTls().AuthenticateAsServerAsync(certificate), Client.AuthenticateAsClientAsync(options));
        }

        /// <returns>Whether the relay has taken the records over at once.</returns>
        public Task<bool> RelayAsync() => Loop.RunAsync(() =>
        {
            Relay = new RelaySocket(Loop, Server!, this);
            Relay.Start();
            return Task.FromResult(Relay.HasOwnRecords);
        });

        /// <summary>The client's next records, which are not sent.</summary>
        public byte[] Encrypt(byte[] bytes)
        {
            using var kept = _wire!.Kept = new MemoryStream();
            Client!.Write(bytes);
            _wire.Kept = null;
            return kept.ToArray();
        }

        public async Task<byte[]> ReadAsync(int length)
        {
            byte[] bytes = new byte[length];
            await Client!.ReadExactlyAsync(bytes, Cancellation);
            return bytes;
        }

        public void OnData(RelaySocket source, ReadOnlySpan<byte> data)
        {
            Delivered += data.Length;
            source.Send(data);
        }

        public void OnEnd(RelaySocket source) => Ended.TrySetResult();

        public void OnFlushed(RelaySocket source)
        {
        }

        public void OnFault(Exception exception) => Ended.TrySetException(exception);

        public void Dispose()
        {
            Loop.Post(() => Relay?.Dispose());
            Loop.Dispose();
            Client?.Dispose();
            _wire?.Dispose();
            Socket.Dispose();
        }
    }

    private sealed class Recorder(Socket socket) : NetworkStream(socket)
    {
        public MemoryStream? Kept { get; set; }

        public override void Write(byte[] buffer, int offset, int count) => Kept!.Write(buffer, offset, count);
    }
}
