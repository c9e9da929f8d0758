using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>
/// A validating admission webhook, <c>policy.example.com</c>, that the real server calls for each creation and update outside
/// <c>kube-system</c>, subresources aside. Each method returns when the server heeds it.
/// </summary>
internal sealed class Webhook(Registry registry) : IAsyncDisposable
{
    private const string Name = "policy.example.com";
    private const string ProbeName = "webhook-probe";
    private const string Probe = $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {ProbeName}}}}}";
    private Func<string, JsonObject, string?> _refusal = (_, _) => null;
    private bool _fails;
    private LoopbackServer? _server;

    /// <param name="refusal">From the operation (CREATE or UPDATE) and the object: why it is denied; null when it is allowed.</param>
    public void Refuse(Func<string, JsonObject, string?> refusal) => Register(refusal, fails: false);

    /// <summary>Answers with an HTTP error where <paramref name="which"/> is true, as a webhook does that is broken.</summary>
    public void Fail(Func<string, JsonObject, bool> which) =>
        Register((operation, value) => which(operation, value) ? "" : null, fails: true);

    public void AllowAll() => _refusal = (_, _) => null;

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            registry.Delete(BuiltInTypes.Webhooks, "", Name, new DeleteOptions());
            Wait.Until("admission to forget the webhook", () => registry.RefusalOf(Probe) is null);
            await _server.DisposeAsync();
        }
    }

    private void Register(Func<string, JsonObject, string?> refusal, bool fails)
    {
        (_refusal, _fails) = (refusal, fails);
        if (_server is not null)
        {
            return;
        }

        _server = new LoopbackServer(ReviewAsync);
        registry.Create($$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: {name: {{Name}} }
            webhooks:
              - name: {{Name}}
                clientConfig: {url: '{{_server.Https}}', caBundle: {{KubeApiServer.CaBundle}} }
                admissionReviewVersions: [v1]
                sideEffects: None
                timeoutSeconds: 30
                namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}]}
                rules: [{operations: [CREATE, UPDATE], apiGroups: ['*'], apiVersions: ['*'], resources: ['*']}]
            """);
        Wait.Until("admission to call the webhook", () => registry.RefusalOf(Probe) is not null);
    }

    private async Task ReviewAsync(HttpContext context)
    {
        var request = (await JsonNode.ParseAsync(context.Request.Body)).Object("request");
        var value = request.Object("object")!;
        string? why = value.Name() == ProbeName ? "a probe" : _refusal(request.Text("operation")!, value);
        if (why is not null && _fails)
        {
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
            return;
        }

        await context.Response.WriteAsJsonAsync(new
        {
            apiVersion = "admission.k8s.io/v1",
            kind = "AdmissionReview",
            response = new { uid = request.Text("uid"), allowed = why is null, status = new { message = why } },
        });
    }
}
