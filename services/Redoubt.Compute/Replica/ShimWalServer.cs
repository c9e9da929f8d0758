using System.Buffers.Binary;
using System.Net.Sockets;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>Listens where pgshim asks for WAL that is not in the files, and serves each backend on a thread of its own.</summary>
/// <remarks>pgshim's decoder.c has the protocol.</remarks>
internal sealed class ShimWalServer : IAsyncDisposable
{
    public const int MostAnswerBytes = 256 << 10;

    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<IShimWalSession> _open;
    private readonly ILogger _logger;
    private readonly Task _accepting;

    /// <param name="path">The socket's path, in a folder that only PostgreSQL's user can enter.</param>
    /// <param name="open">Makes the session of one connection.</param>
    public ShimWalServer(string path, OsAccount owner, Func<IShimWalSession> open, ILogger logger)
    {
        (_open, _logger) = (open, logger);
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
        var session = _open();
        try
        {
            Answer(socket, session);
        }
        catch (Exception e) when (e is IOException || _stop.IsCancellationRequested)
        {
            // The backend has disconnected, or this server is stopping.
        }
        catch (Exception e)
        {
            // The backend's read fails, and its client starts over.
            _logger.Unexpected(e);
        }
        finally
        {
            session.Forget();
        }
    }

    private void Answer(Socket socket, IShimWalSession session)
    {
        using var stream = new NetworkStream(socket);
        byte[] number = new byte[sizeof(ulong)];
        while (true)
        {
            if (!socket.Poll(session.KeepFor, SelectMode.SelectRead))
            {
                session.Forget();
            }

            stream.ReadExactly(number);
            var answer = session.Read(new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(number)), _stop.Token);
            BinaryPrimitives.WriteInt32LittleEndian(number, answer.Length);
            stream.Write(number, 0, sizeof(int));
            stream.Write(answer);
        }
    }
}
