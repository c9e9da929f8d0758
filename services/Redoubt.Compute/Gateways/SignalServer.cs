using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Redoubt.Control.Gateway;
using Redoubt.Processes;

namespace Redoubt.Compute.Gateways;

/// <summary>
/// Passes <c>pg_cancel_backend</c> and <c>pg_terminate_backend</c> from pgshim (identity/signals.c) on to the gateways. Each connection
/// sends one request: a little-endian 32-bit process ID, and a <see cref="SessionSignal"/> in one byte. The answer is the session's role,
/// or empty if no gateway has the session. With <see cref="SessionList.Request"/> in that byte, the answer is a session list.
/// </summary>
internal sealed class SignalServer : IDisposable
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly GatewayLinks _links;

    /// <param name="owner">The user that PostgreSQL runs as.</param>
    public SignalServer(string path, OsAccount owner, GatewayLinks links)
    {
        _links = links;
        File.Delete(path);
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        NativeFile.ChangeOwner(path, owner);
        _listener.Listen();
        _ = AcceptAsync();
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptAsync().ConfigureAwait(false));
            }
            catch (Exception e) when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(PauseAfterFailure).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        using var stream = new NetworkStream(socket, ownsSocket: true);
        byte[] request = new byte[sizeof(int) + 1];
        try
        {
            await stream.ReadExactlyAsync(request).ConfigureAwait(false);
            int id = BinaryPrimitives.ReadInt32LittleEndian(request);
            byte[] answer = request[^1] == SessionList.Request
                ? await _links.ListAsync(id).ConfigureAwait(false)
                : Encoding.UTF8.GetBytes(await _links.SignalAsync(id, (SessionSignal)request[^1]).ConfigureAwait(false) ?? "");
            await stream.WriteAsync(answer).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The backend needs no answer, or has ended.
        }
    }
}
