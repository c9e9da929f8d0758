using System.Text.Json.Nodes;

namespace Redoubt.Kubectl.Api;

/// <summary>Sends the headers for <c>as</c>, <c>as-uid</c>, <c>as-groups</c> and <c>as-user-extra</c> of a kubeconfig's user.</summary>
internal sealed class Impersonation : DelegatingHandler
{
    private readonly List<(string Name, string Value)> _headers = [];

    public Impersonation(JsonNode? user)
    {
        Add("Impersonate-User", user?["as"]);
        Add("Impersonate-Uid", user?["as-uid"]);
        Add("Impersonate-Group", user?["as-groups"]);
        foreach (var (key, values) in user?["as-user-extra"]?.AsObject() ?? [])
        {
            Add($"Impersonate-Extra-{Uri.EscapeDataString(key)}", values);
        }
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        foreach (var (name, value) in _headers)
        {
            request.Headers.Add(name, value);
        }

        return base.SendAsync(request, cancellationToken);
    }

    private void Add(string header, JsonNode? values)
    {
        IEnumerable<JsonNode?> each = values is JsonArray array ? array : new[] { values };
        _headers.AddRange(each.OfType<JsonNode>().Select(value => (header, (string)value!)));
    }
}
