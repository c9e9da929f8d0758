using System.Globalization;
using System.Net.Sockets;
using Redoubt.Processes;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Compute.Replica;

/// <summary>
/// What PostgreSQL's walreceiver takes for a primary: the agent, on a unix socket, with storage's durable log [I]. Each connection follows the log by itself, on a thread of its own.
/// </summary>
internal sealed class WalSender : IAsyncDisposable
{
    /// <summary>In the socket's name; PostgreSQL's own has the port on which it listens.</summary>
    private const int Port = 1;

    private readonly string _folder;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<WalReceiver, WalSenderSession> _makeSession;
    private readonly ILogger _logger;
    private readonly TaskCompletionSource<string> _outdated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _accepting;

    /// <summary>Listens at once.</summary>
    /// <param name="folder">Where the socket is: only PostgreSQL's user can enter.</param>
    /// <param name="owner">That user.</param>
    /// <param name="makeSession">Serves one connection.</param>
    /// <param name="logger">Told when one ends.</param>
    public WalSender(string folder, OsAccount owner, Func<WalReceiver, WalSenderSession> makeSession, ILogger logger)
    {
        _folder = folder;
        _makeSession = makeSession;
        _logger = logger;
        string path = Path.Combine(folder, $".s.PGSQL.{Port}");
        File.Delete(path);
        _listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        NativeFile.ChangeOwner(path, owner);
        _listener.Listen(8);
        _accepting = Task.Run(() => SessionThreads.AcceptAsync(_listener, Serve, _stop.Token));
    }

    /// <summary>Completes, with the reason, when PostgreSQL cannot go on with the log.</summary>
    public Task<string> Outdated => _outdated.Task;

    /// <summary><c>primary_conninfo</c>.</summary>
    /// <param name="name">The replica's, as <c>application_name</c>.</param>
    public string ConnectionInfo(string name)
    {
        string Quoted(string value) => "'" + value.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal) + "'";
        return string.Create(CultureInfo.InvariantCulture, $"host={Quoted(_folder)} port={Port} user=redoubt sslmode=disable gssencmode=disable application_name={Quoted(name)}");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _listener.Dispose();
        await _accepting.ConfigureAwait(false);
        _stop.Dispose();
    }

    private void Serve(Socket socket)
    {
        using var channel = new StreamChannel(socket);
        using var ending = _stop.Token.Register(channel.Break);
        try
        {
            using var session = _makeSession(new WalReceiver(channel));
            session.Run();
        }
        catch (OutdatedReplicaException e)
        {
            _outdated.TrySetResult(e.Message);
        }
        catch (Exception e) when (e is EndOfStreamException || _stop.IsCancellationRequested)
        {
            // It ends, or the replica does.
        }
        catch (Exception e)
        {
            // The walreceiver sees its connection end, and comes again.
            _logger.WalReceiverGone(e.Message);
        }
    }
}
