using System.Net.Sockets;
using Redoubt.Processes;

namespace Redoubt.Compute.Replica;

/// <summary>Listens where pgshim asks for WAL that is not in the files, and serves each backend on a thread of its own.</summary>
internal sealed class ShimWalServer : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stop = new();
    private readonly Action<Socket, CancellationToken> _serve;
    private readonly ILogger _logger;
    private readonly Task _accepting;

    /// <summary>Listens at once.</summary>
    /// <param name="path">Of the socket, in a folder that only PostgreSQL's user can enter.</param>
    /// <param name="owner">That user.</param>
    /// <param name="serve">Serves one connection.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public ShimWalServer(string path, OsAccount owner, Action<Socket, CancellationToken> serve, ILogger logger)
    {
        (_serve, _logger) = (serve, logger);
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
            _serve(socket, _stop.Token);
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
