using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Gateway.Hosting;

/// <summary>Serves <c>PUT /routes</c>. Anybody can reach the status port, so a list must be signed by the cluster's CA.</summary>
/// <remarks>Without TLS there is no CA, and every list is taken, as every agent is.</remarks>
internal sealed class RoutesEndpoint(int maxUploads)
{
    private const string NotSigned = "the list is not signed by a CA that this process trusts, or not for the current routesNonce";

    // A body is in memory before its signature can be checked. One more upload ends the oldest, so slow ones block nobody.
    private readonly ConnectionPlaces _uploads = new(maxUploads);

    public async Task<IResult> PutAsync(ClusterGateway gateway, HttpContext context)
    {
        string header = context.Request.Headers[AgentOrder.SignatureHeader].ToString();
        byte[] signature = new byte[header.Length];
        if (!Convert.TryFromBase64String(header, signature, out int length) || (length == 0 && gateway.Options.Tls is not null))
        {
            return Refuse(StatusCodes.Status403Forbidden, NotSigned);
        }

        try
        {
            return Take(gateway, await ReadAsync(context), signature[..length]);
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return Refuse(e.StatusCode, $"the list is longer than {RouteList.MaxBytes} bytes");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return Refuse(StatusCodes.Status400BadRequest, "the list did not arrive completely; send it again");
        }
        catch (JsonException e)
        {
            return Refuse(StatusCodes.Status400BadRequest, $"the body is no list of routes: {e.Message}");
        }
    }

    private static IResult Refuse(int status, string sentence) => Results.Text(sentence + "\n", statusCode: status);

    private async Task<byte[]> ReadAsync(HttpContext context)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = RouteList.MaxBytes;
        using var displaced = new CancellationTokenSource();
        using var place = _uploads.Enter(() => ClientServer.Displace(displaced), out _);
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, displaced.Token);
        return body.ToArray();
    }

    private static IResult Take(ClusterGateway gateway, byte[] body, byte[] signature)
    {
        string? nonce = gateway.Options.Tls is null ? null : gateway.Routes.State.Nonce;
        if (nonce is not null && !gateway.Options.Tls!.Current.IsSignedByAuthority(RouteList.SignedBytes(nonce, body), signature))
        {
            return Refuse(StatusCodes.Status403Forbidden, NotSigned);
        }

        var list = RouteList.Parse(body);
        if (list.ProblemFor(gateway.Options.Volume) is { } problem)
        {
            return Refuse(StatusCodes.Status400BadRequest, problem);
        }

        // If a branch's port is in use, the routes still apply. Their hash is not reported, so the list is sent again.
        string? portProblem = gateway.Ports?.Open(list.Routes);
        if (!gateway.TakeRoutes(list, portProblem is null ? RouteList.Hash(body) : "", nonce))
        {
            return Refuse(StatusCodes.Status403Forbidden, NotSigned);
        }

        return portProblem is null
            ? Results.Json(gateway.Report(), StatusJson.Gateway)
            : Refuse(StatusCodes.Status409Conflict, portProblem);
    }
}
