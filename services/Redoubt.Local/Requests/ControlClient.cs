using System.Net.Sockets;
using System.Text.Json;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>Talks to the supervisor of a cluster.</summary>
internal static class ControlClient
{
    /// <summary>The supervisor's answer; null when no supervisor runs.</summary>
    /// <exception cref="CliException">It refused, or its release is too old for the request.</exception>
    public static async Task<ControlAnswer?> TryAskAsync(ClusterPaths paths, ControlRequest request, CancellationToken cancellation)
    {
        // A supervisor of any release can be looked at and stopped.
        if (request is not (ControlRequest.Status or ControlRequest.Starting or ControlRequest.Down))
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

    /// <exception cref="CliException">The cluster runs under a supervisor that cannot read this release's <c>cluster.json</c>.</exception>
    public static async Task RequireReleaseAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        if (await ExchangeAsync(paths, new ControlRequest.Release(), cancellation) is { Error: not null })
        {
            string name = paths.RequireSpec().Name, options = paths.Options(name);
            throw new CliException($"{name} runs release 0.4.0 or older", $"run ./redoubt down {options}, then ./redoubt up {options}");
        }
    }

    /// <summary>Has the supervisor do something, and prints its sentence about that.</summary>
    public static async Task RunAsync(ClusterPaths paths, ControlRequest request, CancellationToken cancellation) =>
        Console.WriteLine((await AskAsync(paths, request, cancellation)).Done);

    /// <summary>The cluster's status; null when no supervisor runs.</summary>
    public static async Task<ClusterStatus?> TryStatusAsync(ClusterPaths paths, CancellationToken cancellation) =>
        (await TryAskAsync(paths, new ControlRequest.Status(), cancellation))?.Status;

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
        (await AskAsync(paths, new ControlRequest.Status(), cancellation)).Status!;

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
