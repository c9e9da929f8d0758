namespace Redoubt.Protocol;

/// <summary>Identifies the snapshot that storage takes by itself while it writes a base backup, as right after a first start.</summary>
internal static class ArchivePin
{
    /// <summary>Distinguishes this snapshot from all others. It is stored with the pin.</summary>
    public const string NeededBy = "the archive, until a base is written";
}
