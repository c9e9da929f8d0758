using Redoubt.Manifests;

namespace Redoubt.Kubectl.Conversion.Fields;

/// <summary>A document of the input, or an item of a List.</summary>
internal sealed class InputObject
{
    private readonly List<ManifestError> _refusals = [];
    private readonly string _file;
    private readonly ManifestNode _node;

    private InputObject(string file, ManifestNode node)
    {
        _file = file;
        _node = node;
        Root = new Field(node, _refusals);
    }

    public Field Root { get; }

    public Field Spec => Root["spec"];

    public string Kind => _node["kind"]?.Text ?? "";

    public string Name => _node.At("metadata.name")?.Text ?? "";

    public string? Namespace => _node.At("metadata.namespace") is { Text: not "" } written ? written.Text : null;

    /// <summary>Whether it belongs to CloudNativePG or to its Barman Cloud plugin.</summary>
    public bool IsCloudNativePg => _node["apiVersion"]?.Text.Split('/')[0] is "postgresql.cnpg.io" or "barmancloud.cnpg.io";

    /// <summary>What messages call it.</summary>
    public string Title => Kind.Length == 0
        ? $"the document in {_file}, line {_node.Line}" : $"{ManifestNode.Show(Kind)} {ManifestNode.Show(Name)}".TrimEnd();

    /// <summary>A sentence for each refused field, with its file and line.</summary>
    public IEnumerable<string> Refusals =>
        _refusals.Distinct().OrderBy(error => error.Line).Select(error => (error with { Message = $"{Title}: {error.Message}" }).In(_file));

    /// <exception cref="CliException">The text is not YAML.</exception>
    public static IEnumerable<InputObject> AllOf(string file, string text) =>
        YamlComposer.Compose(file, text).SelectMany(Unlisted).Select(node => new InputObject(file, node));

    public bool Is(string kind) => IsCloudNativePg && Kind == kind;

    /// <summary>The objects that a name in this one may mean. A manifest often leaves its namespace to kustomize or kubectl.</summary>
    public List<InputObject> Resolve(IEnumerable<InputObject> inputs, string kind, string? name)
    {
        List<InputObject> named = [.. inputs.Where(other => other.Is(kind) && other.Name == name)];
        var beside = named.FindAll(other => other.Namespace == Namespace);
        return beside.Count > 0 ? beside : named.FindAll(other => other.Namespace is null || Namespace is null);
    }

    private static IEnumerable<ManifestNode> Unlisted(ManifestNode document) =>
        document["kind"]?.Text.EndsWith("List", StringComparison.Ordinal) == true && document["items"]?.Items is { } items
            ? items.SelectMany(Unlisted) : [document];
}
