using System.Text.Json.Nodes;

namespace Redoubt.Kubectl.Conversion.Fields;

/// <summary>Reads and writes the output by paths such as <c>storage.size</c>.</summary>
internal static class JsonPaths
{
    public static JsonNode? Find(this JsonObject root, string path) =>
        path.Split('.').Aggregate((JsonNode?)root, (node, key) => node?[key]);

    /// <summary>Sets a field, and creates the mappings above it. A missing or empty value is left out.</summary>
    public static void Put(this JsonObject root, string path, JsonNode? value)
    {
        if (value is null or JsonObject { Count: 0 } or JsonArray { Count: 0 })
        {
            return;
        }

        string[] keys = path.Split('.');
        var parent = keys[..^1].Aggregate(root, (mapping, key) => (mapping[key] ??= new JsonObject()).AsObject());
        parent[keys[^1]] = value;
    }

    /// <summary>Adds an item to a list, which it creates if necessary. A missing item is left out.</summary>
    public static void Append(this JsonObject root, string path, JsonNode? item)
    {
        if (item is null)
        {
            return;
        }

        if (root.Find(path) is JsonArray items)
        {
            items.Add(item);
        }
        else
        {
            root.Put(path, new JsonArray(item));
        }
    }

    /// <summary>Whether a list has a mapping with that <c>name</c>.</summary>
    public static bool Lists(this JsonObject root, string path, string name) =>
        root.Find(path) is JsonArray items && items.Any(item => (string?)item!["name"] == name);
}
