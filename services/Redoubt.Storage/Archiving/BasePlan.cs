using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Decides which packs and change sets of the previous base backup the next one reuses (docs/decisions/0183).</summary>
/// <remarks>
/// A pack is an object with pages in key order. It covers all keys from its first one to the next pack's, so a new page always falls into
/// some pack's range. A change set holds the pages that changed up to its LSN. A pack together with the first N change sets gives its pages
/// as of the LSN of set N. The newest sets can therefore be dropped and merged into the new one, if every pack is read that has changed
/// since the last set that is kept. A section is a part of the manifest's list of packs. It is treated as one large pack, and is loaded
/// ("opened") only if one of its packs may have to be read.
/// </remarks>
internal sealed class BasePlan
{
    /// <summary>The most change sets that are kept beside a new one. Reading a page searches each of them.</summary>
    private const int MostKept = 4;

    /// <summary>To merge more change sets, a base backup may read up to this many times the pages that it must read anyway.</summary>
    private const int MergeFactor = 2;
    private readonly ChangeMarks? _marks;
    private readonly HashSet<string> _lost;

    /// <summary>The sections that are not loaded, by id. <see cref="_parts"/> has one entry for each.</summary>
    private readonly Dictionary<string, PartSection> _closed = [];
    private PagePart[] _parts = [];
    private KeyRange[] _ranges = [];

    /// <summary>
    /// For each pack, an LSN after which its range has not changed. It is <see cref="ulong.MaxValue"/> if the pack is lost or its changes
    /// are unknown, so that the pack is read.
    /// </summary>
    private ulong[] _changedAt = [];

    /// <param name="before">The previous base backup; null: there is none.</param>
    /// <param name="marks">The changes in the WAL up to the next base backup; null: anything may have changed.</param>
    public BasePlan(BaseManifest? before, ChangeMarks? marks, BaseObjects objects, CancellationToken cancellation)
    {
        (_marks, _lost) = (marks, objects.Lost);
        if (before is null)
        {
            return;
        }

        var (packs, sets) = (PartList.Of(before.Parts), before.Changes);
        _closed = packs.Sections.Where(section => !_lost.Contains(section.Id)).ToDictionary(section => section.Id);
        Take([.. packs.Inline, .. packs.Sections.Select(s => new PagePart(s.First, s.Id, s.Pages, s.Oldest))]);
        int kept = sets.Take(MostKept).TakeWhile(set => IsWhole(PartList.Of(set.Parts))).Count();
        Open((i, section) => IsChangedAfter(i, EndOf(kept)) || HasLoss(packs, section));

        // If sets must be merged, as many are merged as MergeFactor allows, so that the next merge is far away.
        if (kept < sets.Count || kept == MostKept)
        {
            long allowed = MergeFactor * PagesChangedAfter(EndOf(kept));
            kept = Enumerable.Range(0, kept + 1).First(count => PagesChangedAfter(EndOf(count)) <= allowed);
        }

        (Kept, KeptUpTo) = ([.. sets.Take(kept)], EndOf(kept));
        Open((i, _) => IsChangedAfter(i, KeptUpTo));
        Stored = _parts.Where(part => !_lost.Contains(part.Id) && !_closed.ContainsKey(part.Id)).ToDictionary(part => part.First);

        bool IsWhole(PartList list) => !list.Inline.Any(part => _lost.Contains(part.Id)) && !list.Sections.Any(s => HasLoss(list, s));

        bool HasLoss(PartList list, PartSection section) => _lost.Count > 0
            && (_lost.Contains(section.Id) || objects.Load(list, section, cancellation).Any(part => _lost.Contains(part.Id)));

        void Open(Func<int, PartSection, bool> opens) => Take([.. _parts.SelectMany((part, i) =>
            _closed.TryGetValue(part.Id, out var section) && opens(i, section) ? objects.Load(packs, section, cancellation) : [part])]);

        // Returns the LSN up to which the first "count" change sets have the changes.
        ulong EndOf(int count) => count switch
        {
            _ when count == sets.Count => before.At,
            0 => 0,
            _ => sets[count - 1].At,
        };
    }

    /// <summary>The loaded packs that the archive still has, by their first keys.</summary>
    public Dictionary<string, PagePart> Stored { get; } = [];

    /// <summary>Ids of the loaded packs, including lost ones.</summary>
    public IEnumerable<string> Ids => _parts.Select(part => part.Id);

    /// <summary>The change sets of the previous base backup that the new one keeps.</summary>
    public IReadOnlyList<PageChanges> Kept { get; } = [];

    /// <summary>A pack's changes up to this LSN are in <see cref="Kept"/>. Later ones go into the new change set.</summary>
    public ulong KeptUpTo { get; }

    /// <summary>Pages of the previous base backup that are read again.</summary>
    public long PagesRead => PagesChangedAfter(KeptUpTo);

    /// <summary>
    /// Returns the closed section that an entry of <see cref="Steps"/> stands for, or null if the entry is a single pack.
    /// </summary>
    public PartSection? SectionOf(PagePart reused) => _closed.GetValueOrDefault(reused.Id);

    /// <summary>
    /// Covers all keys in order. A range comes with the pack that is reused for it, or with null if its pages must be read.
    /// </summary>
    public IEnumerable<(KeyRange Range, PagePart? Reused)> Steps()
    {
        var rest = KeyRange.All;
        for (int i = 0; i < _parts.Length; i++)
        {
            if (!IsChangedAfter(i, KeptUpTo))
            {
                if (rest.First != _ranges[i].First)
                {
                    yield return (rest with { End = _ranges[i].First }, null);
                }

                yield return (_ranges[i], _parts[i]);
                rest = rest with { First = _ranges[i].End };
            }
        }

        if (rest.First != rest.End)
        {
            yield return (rest, null);
        }
    }

    /// <returns>Null: the manifest's keys are malformed or out of order, and nothing of it is used.</returns>
    private static KeyRange[]? RangesOf(PagePart[] parts)
    {
        var (ranges, end) = (new KeyRange[parts.Length], KeyRange.All.End);
        Span<byte> bytes = stackalloc byte[PageKey.EncodedLength];
        for (int i = parts.Length - 1; i >= 0; i--)
        {
            if (Convert.FromHexString(parts[i].First, bytes, out _, out int length) != System.Buffers.OperationStatus.Done
                || length != bytes.Length || PageKey.Read(bytes).CompareTo(end) >= 0)
            {
                return null;
            }

            ranges[i] = new KeyRange(i == 0 ? KeyRange.All.First : PageKey.Read(bytes), end);
            end = ranges[i].First;
        }

        return ranges;
    }

    private void Take(PagePart[] parts)
    {
        // A closed section keeps the LSN that it got first. The applier keeps adding marks, but those lie after the backup's pin, and must
        // not turn a closed section into a range to read.
        var known = _parts.Zip(_changedAt).Where(pair => _closed.ContainsKey(pair.First.Id)).ToDictionary();
        (_parts, _ranges) = RangesOf(parts) is { } ranges ? (parts, ranges) : ([], []);
        ulong[]? marked = _marks?.LastChanges(_ranges);
        _changedAt =
            [.. _parts.Select((p, i) => marked is null || _lost.Contains(p.Id) ? ulong.MaxValue : known.GetValueOrDefault(p, marked[i]))];
    }

    private bool IsChangedAfter(int part, ulong lsn) => _changedAt[part] > Math.Max(_parts[part].At, lsn);

    private long PagesChangedAfter(ulong lsn) => _parts.Where((_, i) => IsChangedAfter(i, lsn)).Sum(part => (long)part.Pages);
}
