using System.Runtime.CompilerServices;

namespace Redoubt.Archive.Bases;

/// <summary>Enumerates the objects of a base backup without loading its whole manifest into memory.</summary>
internal static class ManifestObjects
{
    /// <summary>Ids begin with a hash, so the first names of a listing are a fair sample of what the store has lost.</summary>
    private const int SampledNames = 10_000;
    private const int SampledSections = 10;
    private static readonly ReadAhead Ahead = new(16, long.MaxValue);

    /// <summary>The manifest's lists of packs: first the list of whole packs, then one for each change set.</summary>
    public static IEnumerable<PartList> Lists(this BaseManifest manifest) =>
        manifest.Changes.Select(set => set.Parts).Prepend(manifest.Parts).Select(PartList.Of);

    /// <summary>Ids of all objects but the packs.</summary>
    public static IEnumerable<string> Metadata(this BaseManifest manifest) =>
        manifest.Rows.Concat(manifest.FreeSpace).Concat(manifest.Lists().SelectMany(list => list.Sections).Select(section => section.Id));

    /// <summary>The ids that are known without reading a section.</summary>
    public static IEnumerable<string> Listed(this BaseManifest manifest) =>
        manifest.Metadata().Concat(manifest.Lists().SelectMany(list => list.Inline).Select(part => part.Id));

    /// <summary>Starts to read the sections whose ids <paramref name="reads"/> accepts, and returns each with its running read.</summary>
    public static IAsyncEnumerable<(PartSection Section, Task<PagePart[]> Read)> SectionsAsync(
        this BaseManifest manifest, Func<string, bool> reads, CancellationToken cancellation) =>
        manifest.Lists().ToAsyncEnumerable().SelectMany(list =>
            Ahead.ReadAsync(list.Sections.Where(section => reads(section.Id)).ToAsyncEnumerable(), _ => 0, list.ReadAsync, cancellation));

    /// <summary>Returns the <see cref="Listed"/> ids, then the packs of the sections whose ids meet a condition.</summary>
    /// <exception cref="ArchiveException">Such a section is missing or damaged.</exception>
    public static async IAsyncEnumerable<string> ObjectsAsync(
        this BaseManifest manifest, Func<string, bool> reads, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (string id in manifest.Listed().Distinct())
        {
            yield return id;
        }

        await foreach (var (_, read) in manifest.SectionsAsync(reads, cancellation).ConfigureAwait(false))
        {
            foreach (var part in await read.ConfigureAwait(false))
            {
                yield return part.Id;
            }
        }
    }

    /// <summary>Looks for lost and cold objects with at most 20 requests: among all of a small archive, or else in a sample.</summary>
    public static async Task<(int Missing, int Looked)> SampleAsync(
        this BaseManifest manifest, VolumeArchive archive, CancellationToken cancellation)
    {
        var names = await archive.PartsAsync(manifest.PartFolder, cancellation).Take(SampledNames).ToListAsync(cancellation)
            .ConfigureAwait(false);
        var there = names.ToHashSet();
        bool IsLooked(string id) => names.Count < SampledNames || string.CompareOrdinal(id, names[^1]) <= 0;
        var sections = manifest.Lists().SelectMany(list => list.Sections).Select(section => section.Id)
            .Where(id => there.Contains(id) || !IsLooked(id)).Order(StringComparer.Ordinal).Take(SampledSections).ToHashSet();
        var looked = await manifest.ObjectsAsync(sections.Contains, cancellation).Where(IsLooked).ToListAsync(cancellation)
            .ConfigureAwait(false);
        return (looked.Count(id => !there.Contains(id)), looked.Count);
    }
}
