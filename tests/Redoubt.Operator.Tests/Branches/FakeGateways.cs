using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>The status ports of a cluster's gateways: signed lists of routes, and long polls.</summary>
/// <param name="authority">The cluster's CA, PEM.</param>
internal sealed class FakeGateways(Func<string> authority)
{
    private readonly ConcurrentDictionary<string, byte[]> _lists = new();
    private volatile string[] _wanted = [];
    private volatile News _news = new();

    /// <summary>What each reports beside its routes.</summary>
    public GatewayReport Report { get; init; } = new();

    /// <summary>The route of a name at each gateway that has it.</summary>
    public IReadOnlyList<BranchRoute> Routes(string name) =>
        [.. _lists.Values.SelectMany(body => RouteList.Parse(body).Routes).Where(r => r.Name == name)];

    /// <summary>Sets the routes for which clients wait.</summary>
    public void Want(params string[] names)
    {
        _wanted = names;
        Tell();
    }

    public void Restart()
    {
        _lists.Clear();
        Tell();
    }

    public async Task<HttpResponseMessage> AnswerAsync(string pod, HttpRequestMessage request, CancellationToken cancel)
    {
        var news = _news;
        if (request.Method == HttpMethod.Put)
        {
            byte[] body = await request.Content!.ReadAsByteArrayAsync(cancel);
            using var certificate = X509Certificate2.CreateFromPem(authority());
            using var key = certificate.GetECDsaPublicKey()!;
            byte[] signature = Convert.FromBase64String(request.Headers.GetValues(AgentOrder.SignatureHeader).Single());
            if (!key.VerifyData(RouteList.SignedBytes(pod + Hash(pod), body), signature, HashAlgorithmName.SHA256))
            {
                return new HttpResponseMessage(HttpStatusCode.Forbidden);
            }

            _lists[pod] = body;
        }
        else if (request.RequestUri!.Query.EndsWith("&seen=" + news.Version, StringComparison.Ordinal))
        {
            await news.Newer.Task.WaitAsync(cancel);
        }

        var report = Report with { Version = _news.Version, Wanted = _wanted, RoutesHash = Hash(pod), RoutesNonce = pod + Hash(pod) };
        return new HttpResponseMessage(HttpStatusCode.OK) { Content = JsonContent.Create(report, StatusJson.Gateway) };
    }

    private string? Hash(string pod) => _lists.TryGetValue(pod, out byte[]? body) ? RouteList.Hash(body) : null;

    private void Tell() => Interlocked.Exchange(ref _news, new News()).Newer.SetResult();

    private sealed class News
    {
        public string Version { get; } = Guid.NewGuid().ToString("N");

        public TaskCompletionSource Newer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
