using System.Text.RegularExpressions;

namespace Redoubt.Local.Manifests;

/// <summary>Advice for mistakes in a manifest that its schema can describe only by a type or a pattern.</summary>
internal static partial class Remedies
{
    /// <summary>The end of a message about a wrong type: the value, then the advice.</summary>
    public static string ForType(ManifestNode node, ManifestNode schema, string type) => (node.Value, type) switch
    {
        (string text, "integer" or "number") when YamlScalar.Resolve(text) is long => $"the text \"{node.Shown}\"; remove the quotes",
        (string text, "boolean") when YamlScalar.Resolve(text) is bool => $"the text \"{node.Shown}\"; remove the quotes",
        (long or double, "string") when IsQuantity(ValidationRules.FormOf(schema)?.Pattern) =>
            $"{node.Shown}; write it with a unit, such as {node.Shown}Gi",
        (long or double or bool, "string" or "integer or string") when !IsRetention(ValidationRules.FormOf(schema)?.Pattern) =>
            $"{node.Shown}; put it in quotes",
        (long, "string") => $"{node.Shown}; write it with a unit, such as {node.Shown}d",
        (_, "integer") => $"{node.Shown}; write a whole number",
        (_, "boolean") => $"{node.Shown}; write true or false",
        (_, "array") => $"{node.Shown}; write [a, b], or a line with - for each item",
        (_, "object") => $"{node.Shown}; write its fields below it, indented, each as name: value",
        _ => $"{node.Shown}; write a single value",
    };

    public static string ForPattern(string text, string pattern, string remedy, string path)
    {
        if (text.EndsWith('\n'))
        {
            return "it ends in a line break: write it on one line, without | or >";
        }

        if (IsQuantity(pattern))
        {
            return BytesPattern().Match(text) is { Success: true } bytes
                ? $"write {bytes.Groups[1].Value}{bytes.Groups[2].Value.ToUpperInvariant()}i" : "write a quantity such as 10Gi";
        }

        return path.EndsWith(".url", StringComparison.Ordinal)
            ? $"{remedy}; a folder is given on the command line, as file:///folder" : remedy;
    }

    public static string ForUnknownField(string name, ManifestNode schema, string path)
    {
        string[] known = [.. schema["properties"]?.Fields?.Keys ?? Enumerable.Empty<string>()];
        if (known.FirstOrDefault(field => field.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } spelling)
        {
            return $"write {spelling}";
        }

        var nearest = HomesOf(name, SchemaValidator.Cluster, "", levels: 3)
            .GroupBy(other => other.Count(c => c == '.')).MinBy(level => level.Key);
        return nearest?.ToList() is [var home]
            ? $"it belongs {(home.Length == 0 ? "at the top" : $"under {home}")}: correct its indentation"
            : $"{(path.Length == 0 ? "a DatabaseCluster" : path)} takes {string.Join(", ", known)}";
    }

    /// <summary>The paths of the objects in a schema that have a field of that name, down to the given depth.</summary>
    private static IEnumerable<string> HomesOf(string name, ManifestNode schema, string path, int levels) =>
        levels == 0 ? [] : (schema["properties"]?.Fields ?? []).SelectMany(field => field.Key == name ? [path]
            : HomesOf(name, field.Value, path.Length == 0 ? field.Key : $"{path}.{field.Key}", levels - 1));

    private static bool IsQuantity(string? pattern) => pattern?.Contains("Ki|Mi|Gi", StringComparison.Ordinal) == true;

    private static bool IsRetention(string? pattern) => pattern?.EndsWith("[dh]$", StringComparison.Ordinal) == true;

    [GeneratedRegex(@"^([0-9]+(?:\.[0-9]+)?) ?([KMGTP])i?B?\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex BytesPattern();
}
