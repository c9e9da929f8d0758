using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Redoubt.WebConsole.Server;

/// <summary>Checks a request's host, method and token, and routes it. The page's files have no cluster data, and need no token.</summary>
internal sealed class Router(string token, ConsoleApi api)
{
    /// <summary>With Trusted Types the browser refuses to parse any string as markup.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private readonly byte[] _authorization = Encoding.UTF8.GetBytes($"Bearer {token}");

    public async Task ServeAsync(HttpContext context)
    {
        var reply = await AnswerAsync(context);
        var (response, headers) = (context.Response, context.Response.Headers);
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.StatusCode = reply.Status;
        response.ContentType = reply.ContentType;
        response.ContentLength = reply.Body.Length;
        await response.Body.WriteAsync(reply.Body, CancellationToken.None);
    }

    private async Task<Reply> AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        string host = request.Headers.Host.ToString(), path = request.Path.Value ?? "";
        int port = context.Connection.LocalPort;

        // This stops DNS rebinding: another site can make its own name resolve to 127.0.0.1, but its requests still carry that name.
        if (host.Split(':')[0] is not ("127.0.0.1" or "localhost") || (request.Host.Port ?? 80) != port
            || (request.Headers.Origin.Count > 0 && request.Headers.Origin != $"http://{host}"))
        {
            return Reply.Error(StatusCodes.Status403Forbidden, $"The console answers only at http://127.0.0.1:{port}; open that address.");
        }

        if (request.Method != HttpMethods.Get)
        {
            context.Response.Headers.Allow = HttpMethods.Get;
            return Reply.Error(StatusCodes.Status405MethodNotAllowed, "The console is read-only; use GET.");
        }

        if (PageFiles.Find(path) is { } file)
        {
            return file;
        }

        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(request.Headers.Authorization.ToString()), _authorization))
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
            return Reply.Error(StatusCodes.Status401Unauthorized, "The token is missing or wrong; open the address that console printed.");
        }

        return await api.AnswerAsync(path, new QueryValues(request.Query), context.RequestAborted);
    }
}
