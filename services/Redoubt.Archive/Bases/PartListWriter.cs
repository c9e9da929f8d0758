using System.Text.Json;

namespace Redoubt.Archive.Bases;

/// <summary>Builds a <see cref="PartList"/> from new packs and reused sections. Both must be added in key order.</summary>
/// <param name="store">Stores a section, and returns its id.</param>
/// <param name="most">Packs per section. A list of up to a quarter of that is stored inline in the manifest.</param>
internal sealed class PartListWriter(Func<byte[], string> store, int most = PartSection.MostParts)
{
    private readonly List<PagePart> _pending = [];
    private readonly List<PartSection> _sections = [];

    public void Add(PagePart part)
    {
        _pending.Add(part);
        if (_pending.Count == 2 * most)
        {
            Store(most);
        }
    }

    public void Add(PartSection section)
    {
        Flush();
        _sections.Add(section);
    }

    public PartList Finish(VolumeArchive archive, int group)
    {
        if (_sections.Count == 0 && _pending.Count <= most / 4)
        {
            return PartList.Of(_pending);
        }

        Flush();
        return new PartList(archive, group, _sections);
    }

    /// <summary>A section that overflows is halved, so that repeated inserts leave no tiny ones.</summary>
    private void Flush()
    {
        while (_pending.Count > 0)
        {
            Store(_pending.Count > most ? _pending.Count / 2 : _pending.Count);
        }
    }

    private void Store(int count)
    {
        PagePart[] parts = [.. _pending.Take(count)];
        _sections.Add(PartSection.Of(store(JsonSerializer.SerializeToUtf8Bytes(parts, ManifestJson.Default.PagePartArray)), parts));
        _pending.RemoveRange(0, count);
    }
}
