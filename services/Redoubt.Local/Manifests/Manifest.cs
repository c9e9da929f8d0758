using Redoubt.Control.Resources;

namespace Redoubt.Local.Manifests;

/// <summary>A DatabaseCluster that the API server would take.</summary>
/// <param name="File">Where it is from, for messages.</param>
/// <param name="Cluster">As the operator would get it, with defaults.</param>
/// <param name="Written">As it is written: which fields are there, and in which lines.</param>
/// <param name="Others">Kind and name of the file's objects that are no DatabaseCluster, Secret or ConfigMap in use.</param>
/// <param name="Warnings">Sentences about values that may not mean what their author thinks.</param>
internal sealed record Manifest(
    string File, DatabaseCluster Cluster, ManifestNode Written, IReadOnlyList<string> Others, IReadOnlyList<string> Warnings)
{
    public DatabaseClusterSpec Spec => Cluster.Spec;

    public IReadOnlyList<ManifestSecret> Secrets { get; init; } = [];

    /// <summary>The ConfigMaps that the spec names.</summary>
    public IReadOnlyList<ManifestNode> ConfigMaps { get; init; } = [];

    /// <summary>Whether a field such as <c>spec.storage.copies</c> is written, not just defaulted.</summary>
    public bool Has(string path) => Written.At(path) is not null;

    /// <summary>A number, if it is written.</summary>
    public int? Number(string path) => (int?)(Written.At(path)?.Value as long?);

    /// <summary>The refusal of a field, with its line.</summary>
    public CliException Refusal(string path, string message) =>
        ManifestError.Refusal(File, (Written.At(path) ?? Written["spec"] ?? Written).Line, message);
}
