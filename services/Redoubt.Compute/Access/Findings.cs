namespace Redoubt.Compute.Access;

/// <summary>Where the server differs from the manifest and the Secrets, as sentences.</summary>
internal sealed class Findings
{
    /// <summary>What could not be applied, and is tried again.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>What SQL has changed since it was applied, and stays so.</summary>
    public List<string> Differences { get; } = [];

    /// <summary>Those of the <see cref="Differences"/> in which a declared object is gone.</summary>
    public List<string> Dropped { get; } = [];
}
