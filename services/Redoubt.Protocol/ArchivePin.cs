namespace Redoubt.Protocol;

/// <summary>The snapshot that storage holds by itself while it writes a base backup, as it does right after a first start.</summary>
internal static class ArchivePin
{
    /// <summary>Tells it from all other snapshots. It is stored with the pin.</summary>
    public const string NeededBy = "the archive, until a base is written";
}
