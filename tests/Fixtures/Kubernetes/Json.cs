using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Redoubt.Shared;

/// <summary>Reads JSON trees by paths of field names. What is missing, or of another type, is null or empty.</summary>
internal static class Json
{
    public static JsonObject Clone(this JsonObject value) => (JsonObject)value.DeepClone();

    public static JsonNode? At(this JsonNode? node, params ReadOnlySpan<string> path)
    {
        foreach (string step in path)
        {
            node = (node as JsonObject)?[step];
        }

        return node;
    }

    public static string? Text(this JsonNode? node, params ReadOnlySpan<string> path) =>
        node.At(path) is JsonValue value && value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;

    public static long? Integer(this JsonNode? node, params ReadOnlySpan<string> path) =>
        long.TryParse(node.At(path)?.ToJsonString(), CultureInfo.InvariantCulture, out long number) ? number : null;

    public static bool? Flag(this JsonNode? node, params ReadOnlySpan<string> path) =>
        node.At(path) is JsonValue value && value.TryGetValue(out bool flag) ? flag : null;

    public static JsonObject? Object(this JsonNode? node, params ReadOnlySpan<string> path) => node.At(path) as JsonObject;

    public static IEnumerable<JsonObject> Objects(this JsonNode? node, params ReadOnlySpan<string> path) =>
        (node.At(path) as JsonArray)?.OfType<JsonObject>() ?? [];

    public static IEnumerable<string> Strings(this JsonNode? node, params ReadOnlySpan<string> path) =>
        (node.At(path) as JsonArray)?.Select(item => item?.ToString() ?? "") ?? [];

    /// <summary>The object in a field, made when it is missing.</summary>
    public static JsonObject Child(this JsonObject parent, string name) => (parent[name] ??= new JsonObject()).AsObject();

    public static string Name(this JsonObject value) => value.Text("metadata", "name") ?? "";

    public static string Namespace(this JsonObject value) => value.Text("metadata", "namespace") ?? "";

    public static string Uid(this JsonObject value) => value.Text("metadata", "uid") ?? "";
}
