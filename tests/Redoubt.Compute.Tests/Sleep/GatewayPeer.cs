using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Redoubt.Control.Gateway;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Tests.Sleep;

/// <summary>The gateway's end of links, with answers that a test chooses. It talks to the agent that has linked last.</summary>
internal sealed class GatewayPeer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Channel<LinkMessage> _received = Channel.CreateUnbounded<LinkMessage>();
    private readonly ConcurrentBag<GatewayLink> _links = [];
    private GatewayLink? _link;
    private long _lastId;

    public GatewayPeer(RealVolume volume)
    {
        _listener.Start();
        _ = AcceptAsync(volume.ServerIdentity());
    }

    /// <summary>The answer to an activity query.</summary>
    public ActivityAnswer Activity { get; set; } = new(0, [], 0, long.MaxValue / 2) { Sessions = [] };

    /// <summary>False: the test answers drains itself, or nobody does.</summary>
    public bool AnswersDrains { get; set; } = true;

    /// <summary>The text of a gateway file that names it.</summary>
    public string Settings(long? sleepAfterMs = null) =>
        new GatewaySettings([$"{_listener.LocalEndpoint}"], sleepAfterMs) { ClientAddress = "db.example:5432" }.ToJson();

    public Task SendAsync(LinkMessage message) => _link!.SendAsync(message, TestContext.Current.CancellationToken);

    /// <summary>Skips messages up to the next one of a kind.</summary>
    public Task<T> NextAsync<T>(Func<T, bool>? isWanted = null) => Wait.ForAsync(
        $"a {typeof(T).Name}",
        _received.Reader.ReadAllAsync().OfType<T>().FirstAsync(message => isWanted?.Invoke(message) != false).AsTask());

    public Task<ComputeState> StateAsync(string state) => NextAsync<ComputeState>(told => told.State == state);

    public async Task<RoleLogin?> LoginAsync(string role)
    {
        long id = ++_lastId;
        await SendAsync(new LoginQuery(id, role));
        return (await NextAsync<LoginAnswer>(answer => answer.Id == id)).Login;
    }

    /// <summary>Closes the link, as a gateway that restarts does.</summary>
    public void Drop() => _link!.Dispose();

    public void Dispose()
    {
        _listener.Dispose();
        Array.ForEach([.. _links], link => link.Dispose());
    }

    private async Task AcceptAsync(TlsIdentity identity)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptSocketAsync(), identity);
        }
    }

    private async Task ServeAsync(Socket socket, TlsIdentity identity)
    {
        socket.NoDelay = true;
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await identity.Current.AuthenticateAsServerAsync(stream, admitsBranches: true);
        var link = _link = new GatewayLink(stream);
        _links.Add(link);
        while (await link.ReceiveAsync(CancellationToken.None) is { } message)
        {
            if (message is ActivityQuery query)
            {
                await link.SendAsync(Activity with { Id = query.Id }, CancellationToken.None);
            }
            else if (message is DrainRequest drain && AnswersDrains)
            {
                await link.SendAsync(new DrainAnswer(drain.Id, 0), CancellationToken.None);
            }

            _received.Writer.TryWrite(message);
        }
    }
}
