using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Redoubt.Processes;

namespace Redoubt.Gateway.Wire;

/// <summary>A listening port that serves each connection on the thread pool.</summary>
internal sealed class Listener : IDisposable
{
    private const int Backlog = 4096;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private readonly Socket _socket;
    private readonly ILogger _logger;
    private readonly LogLimit _logLimit = new();

    /// <param name="variable">The setting that has the address, for the error message.</param>
    /// <exception cref="IOException">The address is in use, or not this machine's.</exception>
    public Listener(IPEndPoint address, string variable, ILogger logger)
    {
        _logger = logger;
        try
        {
            _socket = SocketTransportOptions.CreateDefaultBoundListenSocket(
                address.Address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6
                    ? new IPEndPoint(IPAddress.Any, address.Port)
                    : address);
            _socket.Listen(Backlog);
        }
        catch (SocketException e)
        {
            throw new IOException($"Cannot listen on {variable}={address}: {e.Message}", e);
        }

        Address = (IPEndPoint)_socket.LocalEndPoint!;
    }

    public IPEndPoint Address { get; }

    /// <summary>An address as pg_hba.conf sees it: an IPv4 peer of a dual-stack socket has its IPv4 address.</summary>
    public static IPAddress AddressOf(EndPoint? endPoint)
    {
        var address = ((IPEndPoint)endPoint!).Address;
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    /// <summary>Accepts connections until the listener is disposed.</summary>
    /// <param name="serve">Gets each socket, and owns it. If it throws, the listener closes the socket.</param>
    public async Task RunAsync(Func<Socket, Task> serve)
    {
        while (true)
        {
            try
            {
                var accepted = await _socket.AcceptAsync();
                Descriptors.Spare(accepted);
                _ = Task.Run(() => ServeAsync(accepted, serve));
            }
            catch (Exception e) when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The peer left before it was accepted.
            }
            catch (SocketException e)
            {
                if (_logLimit.Allows())
                {
                    _logger.AcceptFailed(Address, e.Message);
                }

                await Task.Delay(RetryDelay);
            }
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task ServeAsync(Socket socket, Func<Socket, Task> serve)
    {
        try
        {
            await serve(socket);
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (!Connections.IsBroken(e) && _logLimit.Allows())
            {
                _logger.Unexpected(e);
            }
        }
    }
}
