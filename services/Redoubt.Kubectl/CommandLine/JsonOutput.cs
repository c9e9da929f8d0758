using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;

namespace Redoubt.Kubectl.CommandLine;

/// <summary>What <c>-o json</c> prints: a resource, a part of one, or an array of resources.</summary>
internal static class JsonOutput
{
    private static readonly JsonSerializerOptions Layout =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Without the managed fields, which kubectl hides too.</summary>
    public static string Of(object value)
    {
        var document = JsonNode.Parse(KubernetesJson.Serialize(value))!;
        JsonNode?[] resources = document is JsonArray array ? [.. array] : [document];
        foreach (var resource in resources)
        {
            resource?["metadata"]?.AsObject().Remove("managedFields");
        }

        return document.ToJsonString(Layout);
    }
}
