using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>A new cluster while the mappings fill it in, with the objects that it is made from.</summary>
internal sealed class ClusterDraft
{
    /// <summary>What tells a new name from the old one.</summary>
    public const string Suffix = "-redoubt";

    private static readonly Reason WrittenByServer = Reason.Needless("Kubernetes and CloudNativePG write these.");
    private static readonly Reason Merged = Reason.Needless("These objects become parts of another, which has its own metadata.");

    private readonly List<InputObject> _parts = [];
    private readonly List<string> _borrowedSecrets = [];

    public ClusterDraft(InputObject cluster, string name, IReadOnlyList<InputObject> inputs)
    {
        Cluster = cluster;
        Name = name;
        Inputs = inputs;
        TakeHeader(cluster);
        AddResource(DatabaseCluster.KindName, name, Spec);
    }

    public InputObject Cluster { get; }

    public IReadOnlyList<InputObject> Inputs { get; }

    /// <summary>The other objects that are converted with the Cluster.</summary>
    public IReadOnlyList<InputObject> Parts => _parts;

    /// <summary>The spec of the old cluster.</summary>
    public Field Old => Cluster.Spec;

    public string Name { get; }

    public JsonObject Spec { get; } = [];

    /// <summary>The DatabaseCluster comes first.</summary>
    public List<JsonObject> Resources { get; } = [];

    /// <summary>What the user must know or do, as sentences.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The role of <c>spec.database.owner</c>.</summary>
    public string Owner => (string?)Spec.Find("database.owner") ?? ApplicationMapping.DefaultName;

    public IEnumerable<InputObject> PartsOf(string kind) => _parts.Where(part => part.Kind == kind);

    public void Include(InputObject part)
    {
        _parts.Add(part);
        TakeHeader(part);
        part.Root["metadata.labels"].Omit(Merged);
        part.Root["metadata.annotations"].Omit(Merged);
    }

    public void AddResource(string kind, string name, JsonObject spec)
    {
        var resource = new JsonObject { ["apiVersion"] = $"{DatabaseCluster.Group}/{DatabaseCluster.Version}", ["kind"] = kind };
        resource.Put("metadata.name", name);
        resource.Put("metadata.namespace", Cluster.Namespace);
        resource["spec"] = spec;
        Resources.Add(resource);
    }

    /// <summary>Returns the name of a Secret that CloudNativePG owns, and remembers to warn of that.</summary>
    public string Borrow(string secret)
    {
        _borrowedSecrets.Add(secret);
        return secret;
    }

    /// <summary>Whether the role exists in the new cluster before the import has copied any.</summary>
    public bool HasRole(string role) =>
        role == "postgres" || role == Owner || role.StartsWith("pg_", StringComparison.Ordinal) || Spec.Lists("roles", role);

    /// <summary>Adds the notes that depend on the complete spec.</summary>
    public void Finish()
    {
        string written = Resources[0].ToJsonString();
        List<string> used = [.. _borrowedSecrets.Distinct().Where(secret => written.Contains($"\"{secret}\"", StringComparison.Ordinal))];
        if (used.Count > 0)
        {
            Notes.Add(
                $"It reads Secrets that CloudNativePG owns and deletes with its objects: {string.Join(", ", used)}. "
                + "Remove their metadata.ownerReferences before you delete the old cluster.");
        }

        if (Field.HasVariable(written))
        {
            Notes.Add("The output has the input's ${…} variables. Substitute them before a dry run.");
        }

        if (Cluster.Namespace is null)
        {
            Notes.Add("Apply it in the old cluster's namespace, where the Secrets are.");
        }
    }

    private static void TakeHeader(InputObject input)
    {
        input.Root["apiVersion"].Take();
        input.Root["kind"].Take();
        input.Root["metadata.namespace"].Take();
        input.Root["metadata"].TakeName();
        if (!input.Root["metadata"].Exists || !input.Spec.Exists)
        {
            input.Root.Refuse("it lacks metadata or spec; give the whole object");
        }

        input.Root["metadata"].OmitRest(WrittenByServer);
        input.Root["status"].Omit(WrittenByServer);
    }
}
