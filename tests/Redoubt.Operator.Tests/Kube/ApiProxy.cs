using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>What the operator, kubectl and Helm talk to in a test: it forwards to the real API server, or injects a fault.</summary>
internal sealed class ApiProxy : IAsyncDisposable
{
    private static readonly string[] ForwardedHeaders = ["Authorization", "Accept", "User-Agent"];
    private readonly ControlPlane _plane;
    private readonly LoopbackServer _server;
    private readonly ConcurrentDictionary<Task, bool> _writes = new();

    public ApiProxy(ControlPlane plane)
    {
        _plane = plane;
        Faults = new Faults(plane.Registry);
        _server = new LoopbackServer(HandleAsync);
    }

    /// <summary>Told of each request that is no watch, failed ones too: method and path.</summary>
    public event Action<string, string>? Requested;

    public Faults Faults { get; }

    /// <summary>Without TLS, for clients in this process.</summary>
    public Uri Address => _server.Http;

    /// <summary>What the server held against the chart's ServiceAccount: a right that it lacks, or an unknown field that it sent.</summary>
    public ConcurrentQueue<string> Complaints { get; } = new();

    /// <summary>The text of a kubeconfig that leads here.</summary>
    /// <param name="token">Null: the administrator's.</param>
    public string Kubeconfig(string? token = null) => KubeApiServer.Kubeconfig(_server.Https, token ?? _plane.Server.AdminToken);

    /// <summary>Waits for the writes that the server is carrying out, though their clients may have hung up.</summary>
    public async Task DrainAsync() => await Task.WhenAll(_writes.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public async ValueTask DisposeAsync()
    {
        Faults.DropWatches();
        await _server.DisposeAsync();
        await DrainAsync();
    }

    private static JsonObject Status(int code, string message) => new()
    {
        ["apiVersion"] = "v1", ["kind"] = "Status", ["status"] = "Failure", ["code"] = code, ["message"] = message,
        ["reason"] = code == 410 ? "Expired" : $"{(HttpStatusCode)code}",
    };

    private static Task AnswerAsync(HttpContext context, int code, JsonObject body)
    {
        (context.Response.StatusCode, context.Response.ContentType) = (code, "application/json");
        return context.Response.WriteAsync(body.ToJsonString() + "\n");
    }

    private async Task HandleAsync(HttpContext context)
    {
        var (request, over, dropped) = (context.Request, Faults.OutageOver, Faults.WatchesDropped);
        if (Faults.Outage is { } outage)
        {
            if (outage == Outage.HalfOpen)
            {
                await over.WaitAsync(context.RequestAborted);
            }

            context.Abort();
            return;
        }

        bool isWatch = $"{request.Query["watch"]}" is "1" or "true";
        if (!isWatch)
        {
            Requested?.Invoke(request.Method, request.Path);
        }

        await Task.Delay(Faults.Latency, context.RequestAborted);
        if (Faults.Take(request.Method, request.Path) is { } code)
        {
            await AnswerAsync(context, code, Status(code, "injected fault"));
        }
        else if (isWatch && Faults.IsExpired(request.Query["resourceVersion"]))
        {
            await AnswerAsync(context, 200, new() { ["type"] = "ERROR", ["object"] = Status(410, "too old resource version") });
        }
        else if (isWatch)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
            var watch = ForwardAsync(context, null, end.Token);
            await Task.WhenAny(watch, dropped);
            await end.CancelAsync();
            await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (HttpMethods.IsGet(request.Method))
        {
            await ForwardAsync(context, null, context.RequestAborted);
        }
        else
        {
            await WriteAsync(context);
        }
    }

    /// <summary>A write is never cancelled: it might be carried out at any later time, even in the next test.</summary>
    private async Task WriteAsync(HttpContext context)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _writes[done.Task] = true;
        try
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            using var content = new ByteArrayContent(body.ToArray());
            content.Headers.TryAddWithoutValidation("Content-Type", context.Request.ContentType);
            await ForwardAsync(context, content, CancellationToken.None);
        }
        finally
        {
            _writes.TryRemove(done.Task, out _);
            done.SetResult();
        }
    }

    private async Task ForwardAsync(HttpContext context, HttpContent? content, CancellationToken cancel)
    {
        var target = new Uri(_plane.Server.Address, context.Request.GetEncodedPathAndQuery());
        using var request = new HttpRequestMessage(HttpMethod.Parse(context.Request.Method), target)
        {
            Version = HttpVersion.Version20, Content = content,
        };
        foreach (string name in ForwardedHeaders.Where(context.Request.Headers.ContainsKey))
        {
            request.Headers.TryAddWithoutValidation(name, (string?)context.Request.Headers[name]);
        }

        using var response = await _plane.Upstream.SendAsync(request, cancel);
        if (context.Request.Headers.Authorization == $"Bearer {_plane.OperatorToken}")
        {
            await NoteComplaintsAsync(response, cancel);
        }

        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            context.Response.Headers[name] = values.ToArray();
        }

        if (response.Content.Headers.ContentLength is null)
        {
            await context.Response.Body.FlushAsync(cancel); // the headers of a watch must not wait for its first event
        }

        await response.Content.CopyToAsync(context.Response.Body, cancel);
    }

    private async Task NoteComplaintsAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        string text = response.StatusCode == HttpStatusCode.Forbidden
            ? JsonNode.Parse(await response.Content.ReadAsStringAsync(cancel)).Text("message") ?? ""
            : response.Headers.NonValidated.TryGetValues("Warning", out var warnings) ? warnings.ToString() : "";
        if (((string[])["\" cannot ", "forbidden: cannot set ", "unknown field"]).Any(text.Contains))
        {
            Complaints.Enqueue(text);
        }
    }
}
