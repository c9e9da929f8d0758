using System.Net.Sockets;
using System.Text.Json;
using Redoubt.Local.Clusters;
using Redoubt.Protocol;

namespace Redoubt.Local.Requests;

/// <summary>Talks to the supervisor of a cluster.</summary>
internal static class ControlClient
{
    /// <summary>The supervisor's answer; null when no supervisor runs.</summary>
    /// <exception cref="CliException">It refused, or its release is too old for the request.</exception>
    public static async Task<ControlAnswer?> TryAskAsync(ClusterPaths paths, ControlRequest request, CancellationToken cancellation)
    {
        // A supervisor of any release can be looked at and stopped.
        if (request.Command is not ("status" or "starting" or "down"))
        {
            await RequireReleaseAsync(paths, cancellation);
        }

        var answer = await ExchangeAsync(paths, request, cancellation);
        if (answer?.ToFailure() is { } failure)
        {
            throw failure;
        }

        return answer;
    }

    /// <exception cref="CliException">The cluster runs, under a release before <see cref="Releases.Oldest"/>.</exception>
    public static async Task RequireReleaseAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        if (await ExchangeAsync(paths, new ControlRequest("release"), cancellation) is null or { Error: null })
        {
            return;
        }

        // The oldest release does not name itself, but it is the first whose status says what the cluster survives.
        if (await ExchangeAsync(paths, new ControlRequest("status"), cancellation) is { Status: { Survives: null } old })
        {
            string options = paths.Options(old.Name);
            throw new CliException(
                $"{old.Name} runs a release before {Releases.Oldest}", $"run ./redoubt down {options}, then ./redoubt up {options}");
        }
    }

    /// <summary>The supervisor's answer.</summary>
    /// <exception cref="CliException">No supervisor runs, or it refused.</exception>
    public static async Task<ControlAnswer> AskAsync(ClusterPaths paths, ControlRequest request, CancellationToken cancellation) =>
        await TryAskAsync(paths, request, cancellation)
        ?? throw new CliException(
            $"The cluster in {paths.Folder} is not running",
            $"start it with ./redoubt up {paths.Options(paths.RequireSpec().Name)}",
            FailureCode.NotRunning);

    /// <summary>The running cluster's status.</summary>
    public static async Task<ClusterStatus> StatusAsync(ClusterPaths paths, CancellationToken cancellation) =>
        (await AskAsync(paths, new ControlRequest("status"), cancellation)).Status!;

    private static async Task<ControlAnswer?> ExchangeAsync(ClusterPaths paths, ControlRequest request, CancellationToken cancellation)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(paths.ControlSocket), cancellation);
        }
        catch (SocketException)
        {
            return null;
        }

        try
        {
            await using var stream = new NetworkStream(socket);
            await using var writer = new StreamWriter(stream, leaveOpen: true) { AutoFlush = true };
            using var reader = new StreamReader(stream, leaveOpen: true);
            await writer.WriteLineAsync(JsonSerializer.Serialize(request, ControlJson.Line.ControlRequest).AsMemory(), cancellation);
            if (await reader.ReadLineAsync(cancellation) is not { } line)
            {
                return null;
            }

            return JsonSerializer.Deserialize(line, ControlJson.Line.ControlAnswer);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
