using System.Text.RegularExpressions;
using YamlDotNet.RepresentationModel;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The fields of the custom resources, from their definitions in <c>crds/</c>.</summary>
internal static partial class CustomResourceReference
{
    private static readonly string[] Header = ["field", "type", "default", "description"];

    public static void Write(MarkdownWriter page)
    {
        var files = Directory.GetFiles(Repository.PathOf("crds"), "*.yaml").Order(StringComparer.Ordinal);
        foreach (string file in files.OrderBy(file => !file.Contains("databaseclusters.", StringComparison.Ordinal)))
        {
            var definition = Repository.ReadYaml(file)["spec"];
            string kind = definition["names"]["kind"].ToString();
            var schema = definition["versions"][0]["schema"]["openAPIV3Schema"];
            page.Heading(2, kind);
            page.Paragraph(page.Describe(kind, Text(schema, "description")));
            page.Paragraph($"`apiVersion: {definition["group"]}/{definition["versions"][0]["name"]}`. "
                + $"Short name: {CodeList(Texts(definition["names"], "shortNames"))}.");
            foreach (string part in (string[])["spec", "status"])
            {
                var node = schema["properties"][part];
                page.Heading(3, $"{kind} {part}");
                page.Paragraph(page.Describe($"{kind}.{part}", Text(node, "description")));
                page.Table(Header, Rows(page, node, part));
            }
        }
    }

    private static IEnumerable<string[]> Rows(MarkdownWriter page, YamlNode parent, string parentPath)
    {
        foreach (var (name, field) in Properties(parent))
        {
            string path = $"{parentPath}.{name}";
            var items = Child(field, "items");
            var element = items ?? field;
            bool isOpaque = Opaque().IsMatch(path);
            string[] sentences =
            [
                Texts(parent, "required").Contains(name) ? "Required." : "",
                page.Describe(path, Text(field, "description")),
                Child(field, "enum") is null ? "" : $"One of {CodeList(Texts(field, "enum"))}.",
                Text(field, "minimum") is { } least && Text(field, "maximum") is { } most ? $"From {least} to {most}." : "",
                isOpaque && !IsOpen(element) ? $"Kubernetes fields: {CodeList(Properties(element).Select(p => p.Name))}." : "",
            ];
            yield return [Code(path), TypeOf(field), Code(Text(field, "default")), string.Join(' ', sentences.Where(s => s.Length > 0))];
            foreach (string[] row in isOpaque ? [] : Rows(page, element, items is null ? path : path + "[]"))
            {
                yield return row;
            }
        }
    }

    private static string TypeOf(YamlNode field) => Text(field, "type") switch
    {
        "array" => $"list of {TypeOf(field["items"])}",
        "object" when IsOpen(field) => "map",
        null when IsOpen(field) => "string or object",
        null => "integer or string",
        var type => type,
    };

    private static bool IsOpen(YamlNode field) =>
        Child(field, "additionalProperties") is not null || Text(field, "x-kubernetes-preserve-unknown-fields") == "true";

    private static IEnumerable<(string Name, YamlNode Field)> Properties(YamlNode schema) =>
        (Child(schema, "properties") as YamlMappingNode)?.Children.Select(p => (p.Key.ToString(), p.Value)) ?? [];

    private static YamlNode? Child(YamlNode node, string key) =>
        ((YamlMappingNode)node).Children.TryGetValue(key, out var child) ? child : null;

    private static string? Text(YamlNode node, string key) => (Child(node, key) as YamlScalarNode)?.Value;

    private static IEnumerable<string> Texts(YamlNode node, string key) =>
        (Child(node, key) as YamlSequenceNode)?.Select(item => item.ToString()) ?? [];

    /// <summary>Fields whose members Kubernetes or PostgreSQL documents.</summary>
    [GeneratedRegex(@"\.(podTemplate\.\w+|tolerations|scheduling\.(\w+Affinity|topologySpreadConstraints)|conditions|parameters)$")]
    private static partial Regex Opaque();
}
