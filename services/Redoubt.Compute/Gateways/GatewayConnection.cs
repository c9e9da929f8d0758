using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Redoubt.Control.Gateway;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Gateways;

/// <summary>One link to one gateway. Messages leave in the order in which they are posted, and posting never waits.</summary>
internal sealed class GatewayConnection(Stream stream, IPEndPoint address) : IDisposable
{
    /// <summary>A gateway that leaves this many messages unread loses its link.</summary>
    private const int MaxQueued = 16_384;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private readonly GatewayLink _link = new(stream);
    private readonly Channel<LinkMessage> _outbox = Channel.CreateBounded<LinkMessage>(MaxQueued);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<LinkMessage>> _asked = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastId;

    public IPEndPoint Address => address;

    /// <summary>Why this gateway must refuse all clients; null if it may serve them.</summary>
    public string? Refusal { get; set; }

    /// <exception cref="OperationCanceledException">Cancelled, or the gateway does not answer in time.</exception>
    public static async Task<GatewayConnection> OpenAsync(IPEndPoint address, TlsIdentity? identity, CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(ConnectTimeout);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        Stream? stream = null;
        try
        {
            await socket.ConnectAsync(address, timeout.Token).ConfigureAwait(false);
            TcpLiveness.Apply(socket);
            stream = new NetworkStream(socket, ownsSocket: true);
            if (identity is not null)
            {
                stream = new SslStream(stream);
                await identity.Current.AuthenticateGatewayAsync((SslStream)stream, timeout.Token).ConfigureAwait(false);
            }

            return new GatewayConnection(stream, address);
        }
        catch
        {
            stream?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    public void Post(LinkMessage message)
    {
        if (!_outbox.Writer.TryWrite(message))
        {
            _ended.TrySetResult();
        }
    }

    /// <summary>Ends the link after what has been posted.</summary>
    public void Complete() => _outbox.Writer.TryComplete();

    /// <summary>Posts a request at once. The answer is null when the link ends or <paramref name="giveUp"/> comes first.</summary>
    public async Task<T?> AskAsync<T>(Func<long, LinkMessage> request, CancellationToken giveUp)
        where T : LinkMessage
    {
        long id = Interlocked.Increment(ref _lastId);
        var answer = _asked[id] = new TaskCompletionSource<LinkMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = giveUp.Register(() => answer.TrySetResult(new LinkMessage()));
        Post(request(id));
        await Task.WhenAny(answer.Task, _ended.Task).ConfigureAwait(false);
        _asked.TryRemove(id, out _);
        return answer.Task.IsCompleted ? await answer.Task.ConfigureAwait(false) as T : null;
    }

    /// <param name="take">Receives every message that is not an answer to a request.</param>
    public async Task RunAsync(Action<LinkMessage> take, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task sending = SendAsync(end.Token), receiving = ReceiveAsync(take, end.Token);
        var first = await Task.WhenAny(sending, receiving, _ended.Task).ConfigureAwait(false);
        _ended.TrySetResult();
        await end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    public void Dispose() => _link.Dispose();

    private async Task SendAsync(CancellationToken cancellation)
    {
        await foreach (var message in _outbox.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            await _link.SendAsync(message, cancellation).ConfigureAwait(false);
        }
    }

    private async Task ReceiveAsync(Action<LinkMessage> take, CancellationToken cancellation)
    {
        while (await _link.ReceiveAsync(cancellation).ConfigureAwait(false) is { } message)
        {
            long? answerId = (message as ActivityAnswer)?.Id ?? (message as DrainAnswer)?.Id ?? (message as SignalAnswer)?.Id;
            if (answerId is not { } id)
            {
                take(message);
            }
            else if (_asked.TryGetValue(id, out var answer))
            {
                answer.TrySetResult(message);
            }
        }
    }
}
