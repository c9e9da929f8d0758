using System.Net.Sockets;
using Redoubt.Compute.Replica;
using Redoubt.Processes;

namespace Redoubt.Compute.Reader;

/// <summary>Listens where pgshim asks for a decoder's WAL, and serves each backend on a thread of its own.</summary>
internal sealed class DecoderWalServer : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<Socket, DecoderWalSession> _makeSession;
    private readonly ILogger _logger;
    private readonly Task _accepting;

    /// <summary>Listens at once.</summary>
    /// <param name="path">Of the socket, in a folder that only PostgreSQL's user can enter.</param>
    /// <param name="owner">That user.</param>
    /// <param name="makeSession">Serves one connection.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public DecoderWalServer(string path, OsAccount owner, Func<Socket, DecoderWalSession> makeSession, ILogger logger)
    {
        (_makeSession, _logger) = (makeSession, logger);
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        NativeFile.ChangeOwner(path, owner);
        _listener.Listen();
        _accepting = Task.Run(() => SessionThreads.AcceptAsync(_listener, Serve, _stop.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        _listener.Dispose();
        _stop.Dispose();
    }

    private void Serve(Socket socket)
    {
        using var connection = socket;
        using var ending = _stop.Token.Register(socket.Dispose);
        try
        {
            using var session = _makeSession(socket);
            session.Run(_stop.Token);
        }
        catch (Exception e) when (e is IOException || _stop.IsCancellationRequested)
        {
            // The backend ends, or its server does.
        }
        catch (Exception e)
        {
            // The backend's read fails, and its client starts over.
            _logger.Unexpected(e);
        }
    }
}
