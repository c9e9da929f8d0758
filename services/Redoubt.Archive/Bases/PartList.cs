using System.Collections;
using System.Text.Json;

namespace Redoubt.Archive.Bases;

/// <summary>
/// Packs in key order. A short list stands in the manifest, and a long one in sections that load on demand (docs/decisions/0270).
/// Thread-safe. A section that is missing or damaged is an <see cref="ArchiveException"/>.
/// </summary>
/// <remarks>The members of <see cref="IReadOnlyList{T}"/> block while a section loads. They serve the library's released surface.</remarks>
internal sealed class PartList : IReadOnlyList<PagePart>
{
    /// <summary>The most sections that are cached in memory. Each takes up to 350 KB.</summary>
    private const int MostKept = 64;
    private readonly VolumeArchive? _archive;
    private readonly int _group;
    private readonly int[] _starts = [];
    private readonly Lock _gate = new();

    /// <summary>The loaded sections, least recently used first.</summary>
    private readonly List<(PartSection Section, Task<PagePart[]> Parts)> _kept = [];

    public PartList(VolumeArchive archive, int group, IReadOnlyList<PartSection> sections)
    {
        _archive = archive;
        _group = group;
        _starts = new int[sections.Count];
        Sections = sections;
        for (int i = 0; i < sections.Count; i++)
        {
            _starts[i] = Count;
            Count += sections[i].Count;
        }
    }

    private PartList(IReadOnlyList<PagePart> parts) => (Inline, Count) = (parts, parts.Count);

    /// <summary>Empty if there are <see cref="Sections"/>.</summary>
    public IReadOnlyList<PagePart> Inline { get; } = [];

    public IReadOnlyList<PartSection> Sections { get; } = [];

    public int Count { get; }

    public long Pages => Inline.Sum(part => (long)part.Pages) + Sections.Sum(section => (long)section.Pages);

    /// <summary>The lowest <see cref="PagePart.At"/>.</summary>
    public ulong Oldest => Inline.Select(part => part.At).Concat(Sections.Select(section => section.Oldest)).Append(ulong.MaxValue).Min();

    PagePart IReadOnlyList<PagePart>.this[int index] => AtAsync(index, default).AsTask().GetAwaiter().GetResult();

    public static PartList Of(IReadOnlyList<PagePart> parts) => parts as PartList ?? new PartList(parts);

    public async ValueTask<PagePart> AtAsync(int index, CancellationToken cancellation)
    {
        if (Sections.Count == 0)
        {
            return Inline[index];
        }

        int found = Array.BinarySearch(_starts, index);
        int section = found < 0 ? ~found - 1 : found;
        return (await LoadAsync(Sections[section], cancellation).ConfigureAwait(false))[index - _starts[section]];
    }

    /// <summary>The index of the last pack that begins at or before a hexadecimal key; -1 if the key is before all packs.</summary>
    public async ValueTask<int> IndexOfAsync(string key, CancellationToken cancellation)
    {
        int section = LastUpTo(Sections, s => s.First, key);
        return section < 0
            ? LastUpTo(Inline, part => part.First, key)
            : _starts[section] + LastUpTo(await LoadAsync(Sections[section], cancellation).ConfigureAwait(false), part => part.First, key);
    }

    /// <summary>The packs that may hold keys from <paramref name="first"/> to before <paramref name="end"/> (null: no limit).</summary>
    public async ValueTask<List<PagePart>> BetweenAsync(string first, string? end, CancellationToken cancellation)
    {
        var parts = new List<PagePart>();
        int last = end is null ? Count - 1 : await IndexOfAsync(end, cancellation).ConfigureAwait(false);
        for (int i = Math.Max(0, await IndexOfAsync(first, cancellation).ConfigureAwait(false)); i <= last; i++)
        {
            parts.Add(await AtAsync(i, cancellation).ConfigureAwait(false));
        }

        parts.RemoveAll(part => part.First == end);
        return parts;
    }

    /// <summary>Keeps the section in memory. Readers share its download, so a cancellation ends only the wait.</summary>
    public Task<PagePart[]> LoadAsync(PartSection section, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var known = _kept.FindLast(kept => ReferenceEquals(kept.Section, section)).Parts;
            var parts = known is { IsFaulted: false, IsCanceled: false } ? known : ReadAsync(section, CancellationToken.None);
            _kept.RemoveAll(kept => kept.Parts == known);
            _kept.Add((section, parts));
            _kept.RemoveRange(0, Math.Max(0, _kept.Count - MostKept));
            return parts.WaitAsync(cancellation);
        }
    }

    /// <summary>Reads a section from the store, and does not keep it.</summary>
    public async Task<PagePart[]> ReadAsync(PartSection section, CancellationToken cancellation)
    {
        var contents = await _archive!.ReadPartAsync(_group, section.Id, cancellation).ConfigureAwait(false);
        string name = $"{_archive.Volume}/{VolumeArchive.PartName(_group, section.Id)}";
        try
        {
            return JsonSerializer.Deserialize(contents.Span, ManifestJson.Default.PagePartArray) is { Length: > 0 } parts
                && BaseManifest.AreSound(parts) && PartSection.Of(section.Id, parts) == section
                    ? parts
                    : throw new ArchiveException($"{name} is not the section that its manifest describes");
        }
        catch (JsonException e)
        {
            throw new ArchiveException($"{name} is not a section of a manifest: {e.Message}");
        }
    }

    public IEnumerator<PagePart> GetEnumerator() =>
        Inline.Concat(Sections.SelectMany(section => LoadAsync(section, default).GetAwaiter().GetResult())).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static int LastUpTo<T>(IReadOnlyList<T> items, Func<T, string> firstOf, string key)
    {
        int low = 0, high = items.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = string.CompareOrdinal(firstOf(items[middle]), key) <= 0 ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }
}
