namespace Redoubt.Archive.Bases;

/// <summary>An object that lists neighbouring packs. Base backups share it as long as none of those packs changes.</summary>
/// <param name="First">The key of the first pack.</param>
/// <param name="Oldest">The lowest <see cref="PagePart.At"/> among them.</param>
internal sealed record PartSection(string First, string Id, int Count, int Pages, ulong Oldest)
{
    public const int MostParts = 1024;

    public static PartSection Of(string id, PagePart[] parts) =>
        new(parts[0].First, id, parts.Length, (int)parts.Sum(part => (long)part.Pages), parts.Min(part => part.At));
}
