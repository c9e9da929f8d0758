namespace Redoubt.Control.Status;

/// <summary>A collation whose version in the catalog is not the one that ICU or the C library now reports.</summary>
/// <param name="Name">Its name as SQL, with the schema; <see cref="Default"/> for the database's own.</param>
/// <param name="Recorded">The version in the catalog.</param>
public sealed record CollationVersion(string Name, string Recorded, string Actual)
{
    public const string Default = "default";
}
