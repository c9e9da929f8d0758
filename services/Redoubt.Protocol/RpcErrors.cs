using System.Net.Sockets;
using System.Text.RegularExpressions;
using Grpc.Core;

namespace Redoubt.Protocol;

/// <summary>Describes failed gRPC calls for a status or an error message.</summary>
public static partial class RpcErrors
{
    /// <summary>Whether a call has failed because no process listens at the address, as during every start.</summary>
    public static bool IsNotListening(Exception? error) =>
        (error as RpcException)?.Status.DebugException?.GetBaseException()
            is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    /// <summary>The server's own sentence, or what kept the call from reaching it, without the names of exception types.</summary>
    public static string Reason(this RpcException error)
    {
        if (error.Status.DebugException is not { } cause)
        {
            return error.Status.Detail;
        }

        return cause.GetBaseException() switch
        {
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "it is not listening",

            // HttpClient's message for a failed connect is the socket's, with the host and port.
            SocketException socket => cause.InnerException == socket ? cause.Message : socket.Message,
            _ => ExceptionNames().Replace(error.Status.Detail, ""),
        };
    }

    [GeneratedRegex(@"^Error [a-z]+ [A-Za-z ]+\. |\b\w*Exception: ")]
    private static partial Regex ExceptionNames();
}
