using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Confluent.Kafka;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>
/// A proxy on loopback that adds to a <see cref="BundledMock"/> what it lacks: TLS, SASL, and the requests about topics.
/// It allows no consumer group, and denies a topic's existence to the first DescribeConfigs, as a broker that is behind does.
/// </summary>
internal sealed class KafkaFront : IAsyncDisposable
{
    private const short Fetch = 1;
    private const short FindCoordinator = 10;
    private const short SaslHandshake = 17;
    private const short ApiVersions = 18;
    private const short CreateTopics = 19;
    private const short DescribeConfigs = 32;
    private const short SaslAuthenticate = 36;
    private const short IncrementalAlterConfigs = 44;
    private const short None = 0;
    private const short NullText = -1;

    private readonly BundledMock _mock = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;
    private readonly ConcurrentDictionary<string, bool> _described = new();

    public KafkaFront()
    {
        _listener.Start();
        _mock.LimitVersions(ApiVersions, 2);
        _mock.Advertise(((IPEndPoint)_listener.LocalEndpoint).Port);
        _accepting = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public SslServerAuthenticationOptions? Tls { get; set; }

    /// <summary>The only login that it takes; null: it asks for none.</summary>
    public (string Mechanism, string User, string Password)? Login { get; set; }

    public bool HasAdminRequests { get; init; } = true;

    public ErrorCode CreateError { get; set; }

    public ErrorCode DescribeError { get; set; }

    /// <summary>Each fetch waits for it. The token is cancelled when the proxy ends.</summary>
    public Func<CancellationToken, Task> BeforeFetch { get; set; } = _ => Task.CompletedTask;

    public ConcurrentDictionary<string, (int Partitions, string CleanupPolicy)> Created { get; } = new();

    /// <summary>The <c>max.message.bytes</c> of each topic. It is not enforced.</summary>
    public ConcurrentDictionary<string, string> Limits { get; } = new();

    public BundledMock Mock => _mock;

    /// <summary>Appends commit markers without records between them, which is what compaction leaves of old transactions.</summary>
    public async Task AppendMarkersAsync(string topic, int count, int bytesEach)
    {
        byte[] value = [.. VarInt(bytesEach), .. new byte[bytesEach]];
        byte[] record = KafkaFrame.Of(new byte[3], VarInt(4), None, (short)1, value, VarInt(0));
        byte[] batch = KafkaFrame.Of(
            0, (byte)2, 0, (short)0x20, 0, new byte[16], -1, -1, (short)-1, -1, 1, VarInt(record.Length), record);
        var records = new KafkaFrame(KafkaFrame.Of(new byte[8], new KafkaFrame(batch)));
        byte[] request = KafkaFrame.Of(BundledMock.Produce, (short)3, 0, NullText, NullText, (short)1, 10_000, 1, topic, 1, 0, records);
        using var broker = new TcpClient { NoDelay = true };
        await broker.ConnectAsync(IPEndPoint.Parse(_mock.Address), _stop.Token);
        for (int i = 0; i < count; i++)
        {
            await broker.GetStream().WriteAsync(KafkaFrame.Of(new KafkaFrame(request)), _stop.Token);
            var answer = (await KafkaFrame.ReadAsync(broker.GetStream(), _stop.Token))!;
            _ = (answer.Take(8), answer.Text(), answer.Take(8));
            Assert.Equal(None, answer.Short());
        }

        static byte[] VarInt(int number) => Groups(2 * number);
        static byte[] Groups(int bits) => bits < 0x80 ? [(byte)bits] : [(byte)(bits | 0x80), .. Groups(bits >> 7)];
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
        _mock.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var broker = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        try
        {
            await using Stream front = Tls is null ? client.GetStream() : new SslStream(client.GetStream());
            if (front is SslStream tls)
            {
                await tls.AuthenticateAsServerAsync(Tls!, _stop.Token);
            }

            await broker.ConnectAsync(IPEndPoint.Parse(_mock.Address), _stop.Token);
            var sasl = Login is var (mechanism, user, password) ? new SaslServer(mechanism, user, password) : null;
            while (await KafkaFrame.ReadAsync(front, _stop.Token) is { } request && await AnswerAsync(request, sasl, broker) is { } answer)
            {
                await front.WriteAsync(KafkaFrame.Of(new KafkaFrame(answer)), _stop.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // The connection ends, as a broker's would.
        }
    }

    /// <returns>Null closes the connection.</returns>
    private async Task<byte[]?> AnswerAsync(KafkaFrame request, SaslServer? sasl, TcpClient broker)
    {
        var (kind, version, correlation, _) = (request.Short(), request.Short(), request.Number(), request.Text());
        switch (kind)
        {
            case SaslHandshake:
                var offered = request.Text() == Login?.Mechanism ? ErrorCode.NoError : ErrorCode.UnsupportedSaslMechanism;
                return KafkaFrame.Of(correlation, (short)offered, 1, Login?.Mechanism ?? "GSSAPI");
            case SaslAuthenticate:
                return sasl!.Answer(Encoding.UTF8.GetString(request.Take(request.Number()))) is { } reply
                    ? KafkaFrame.Of(correlation, None, NullText, new KafkaFrame(Encoding.UTF8.GetBytes(reply)))
                    : KafkaFrame.Of(correlation, (short)ErrorCode.SaslAuthenticationFailed, "invalid credentials", 0);
            case not ApiVersions when sasl is { IsLoggedIn: false }:
                return null;
            case FindCoordinator when request.Text().Length > 0 && request.Take(1) is [0]:
                return KafkaFrame.Of(correlation, 0, (short)ErrorCode.GroupAuthorizationFailed, NullText, -1, "", -1);
            case CreateTopics:
                return KafkaFrame.Of(correlation, 0, 1, Create(request), (short)CreateError, NullText);
            case DescribeConfigs:
                var (_, type, topic) = (request.Number(), request.Take(1), request.Text());
                byte[] policy = KafkaFrame.Of("cleanup.policy", Created[topic].CleanupPolicy, (byte)0, (byte)1, (byte)0, 0);
                byte[] limit = KafkaFrame.Of("max.message.bytes", Limits[topic], (byte)0, (byte)1, (byte)0, 0);
                var error = _described.TryAdd(topic, true) ? ErrorCode.UnknownTopicOrPart : DescribeError;
                return KafkaFrame.Of(correlation, 0, 1, (short)error, NullText, type, topic, 2, policy, limit);
            case IncrementalAlterConfigs:
                var (_, resource, altered, _, name) = (request.Number(), request.Take(1), request.Text(), request.Number(), request.Text());
                Assert.Equal(("max.message.bytes", (byte)0), (name, request.Take(1)[0]));
                Limits[altered] = request.Text();
                return KafkaFrame.Of(correlation, 0, 1, None, NullText, resource, altered);
            case Fetch:
                await BeforeFetch(_stop.Token);
                break;
        }

        await broker.GetStream().WriteAsync(KafkaFrame.Of(request), _stop.Token);
        var answer = await KafkaFrame.ReadAsync(broker.GetStream(), _stop.Token);
        if (answer is null || kind != ApiVersions || version > 2)
        {
            return answer?.Bytes;
        }

        byte[] added = KafkaFrame.Of(SaslHandshake, None, (short)1, SaslAuthenticate, None, None);
        byte[] admin = KafkaFrame.Of(CreateTopics, None, (short)4, DescribeConfigs, None, (short)1, IncrementalAlterConfigs, None, None);
        added = HasAdminRequests ? [.. added, .. admin] : added;
        return KafkaFrame.Of(answer.Take(6), answer.Number() + (added.Length / 6), added, answer.Bytes[10..]);
    }

    private string Create(KafkaFrame request)
    {
        var (_, topic, partitions, _, _) = (request.Number(), request.Text(), request.Number(), request.Short(), request.Number());
        var settings = Enumerable.Range(0, request.Number()).ToDictionary(_ => request.Text(), _ => request.Text());
        bool validatesOnly = request.Take(5)[4] != 0;
        if (CreateError == ErrorCode.NoError && !validatesOnly)
        {
            Limits[topic] = settings.GetValueOrDefault("max.message.bytes", "1048588");
            Created[topic] = (partitions, settings.GetValueOrDefault("cleanup.policy", "delete"));
            _mock.CreateTopic(topic, partitions < 0 ? 1 : partitions);
        }

        return topic;
    }
}
