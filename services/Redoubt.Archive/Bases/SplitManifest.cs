using System.Text.Json;

namespace Redoubt.Archive.Bases;

/// <summary>The JSON of a manifest in format 4.</summary>
/// <param name="Base">As in format 3, but a list of packs that has sections is empty.</param>
/// <param name="Sections">The sections of the pack list, then those of each change set.</param>
/// <param name="FreeSpace">Ids of the objects with the free space of heaps.</param>
/// <param name="Confirmed"><see cref="BaseManifest.IsConfirmed"/>.</param>
internal sealed record SplitManifest(
    BaseManifest Base, IReadOnlyList<IReadOnlyList<PartSection>> Sections, IReadOnlyList<string> FreeSpace, bool Confirmed)
{
    /// <summary>Serializes a manifest in its own format.</summary>
    public static byte[] Encode(BaseManifest manifest)
    {
        if (!manifest.IsSplit)
        {
            return JsonSerializer.SerializeToUtf8Bytes(manifest, ManifestJson.Default.BaseManifest);
        }

        var inline = manifest with
        {
            Parts = PartList.Of(manifest.Parts).Inline,
            Changes = [.. manifest.Changes.Select(set => set with { Parts = PartList.Of(set.Parts).Inline })],
        };
        var split = new SplitManifest(inline, [.. manifest.Lists().Select(l => l.Sections)], manifest.FreeSpace, manifest.IsConfirmed);
        return JsonSerializer.SerializeToUtf8Bytes(split, ManifestJson.Default.SplitManifest);
    }

    /// <returns>Null if the manifest is inconsistent.</returns>
    public BaseManifest? Open(VolumeArchive archive)
    {
        if (Base?.IsSound != true || Sections?.Count != Base.Changes.Count + 1 || FreeSpace?.Contains(null!) != false
            || !Base.Lists().Zip(Sections).All(pair => AreSound(pair.Second) && (pair.First.Count == 0 || pair.Second.Count == 0)))
        {
            return null;
        }

        PartList[] lists = [.. Base.Lists().Zip(Sections, (inline, s) => s.Count == 0 ? inline : new PartList(archive, Base.Group, s))];
        return lists[0].Pages != Base.Pages ? null : Base with
        {
            IsSplit = true,
            IsConfirmed = Confirmed,
            FreeSpace = FreeSpace,
            Parts = lists[0],
            Changes = [.. Base.Changes.Select((set, i) => set with { Parts = lists[i + 1] })],
        };
    }

    private static bool AreSound(IReadOnlyList<PartSection>? sections) =>
        sections?.All(section => section is { First: not null, Id: not null, Count: > 0 and <= PartSection.MostParts }) == true
        && sections.Zip(sections.Skip(1)).All(pair => string.CompareOrdinal(pair.First.First, pair.Second.First) < 0);
}
