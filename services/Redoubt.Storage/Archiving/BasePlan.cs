using Redoubt.Archive;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Which packs and change sets of the previous base backup the next one takes over unread (docs/decisions/0183).</summary>
/// <remarks>
/// A pack answers for all keys from its first one to the next pack's, so a new page always falls into some pack's range. A pack and the
/// change sets up to one of them give its pages as of that set's LSN. So the newest sets can be left out and merged into the next one,
/// if every pack is read that has changed since the last set that stays.
/// </remarks>
internal sealed class BasePlan
{
    /// <summary>Change sets that stay beside a new one. Who reads a page looks into each of them.</summary>
    private const int MostKept = 4;

    /// <summary>A base backup reads up to so many times the packs that it must, to merge more change sets.</summary>
    private const int MergeFactor = 2;
    private readonly IReadOnlyList<PagePart> _parts = [];
    private readonly KeyRange[] _ranges = [];

    /// <summary>For each pack an LSN after which its range has not changed; the highest one for a pack that is lost.</summary>
    private readonly ulong[] _changedAt = [];

    /// <param name="before">The previous base backup; null: there is none.</param>
    /// <param name="marks">Of the WAL up to the next one; null: anything may have changed.</param>
    /// <param name="isStored">Whether the archive still has an object.</param>
    public BasePlan(BaseManifest? before, ChangeMarks? marks, Func<string, bool> isStored)
    {
        if (before is null || RangesOf(before.Parts) is not { } ranges)
        {
            return;
        }

        (_parts, _ranges) = (before.Parts, ranges);
        ulong[]? marked = marks?.LastChanges(ranges);
        _changedAt = [.. _parts.Select((part, i) => marked is not null && isStored(part.Id) ? marked[i] : ulong.MaxValue)];
        Stored = _parts.Where(part => isStored(part.Id)).ToDictionary(part => part.First);

        var sets = before.Changes;
        int kept = sets.Take(MostKept).TakeWhile(set => set.Parts.All(part => isStored(part.Id))).Count();
        if (kept < sets.Count || kept == MostKept)
        {
            long allowed = MergeFactor * PagesChangedAfter(EndOf(kept));
            kept = Enumerable.Range(0, kept + 1).First(count => PagesChangedAfter(EndOf(count)) <= allowed);
        }

        (Kept, KeptUpTo) = ([.. sets.Take(kept)], EndOf(kept));

        ulong EndOf(int count) => count == sets.Count ? before.At : count == 0 ? 0 : sets[count - 1].At;
    }

    /// <summary>The packs that the archive still has, by their first keys.</summary>
    public Dictionary<string, PagePart> Stored { get; } = [];

    /// <summary>The change sets that stay.</summary>
    public IReadOnlyList<PageChanges> Kept { get; } = [];

    /// <summary>A pack's changes up to this LSN are in <see cref="Kept"/>. Later ones go into the new change set.</summary>
    public ulong KeptUpTo { get; }

    /// <summary>Pages of the previous base backup that are read again.</summary>
    public long PagesRead => PagesChangedAfter(KeptUpTo);

    /// <summary>All keys in order: ranges with the pack that stays for them, and ranges without one, which are read.</summary>
    public IEnumerable<(KeyRange Range, PagePart? Reused)> Steps()
    {
        var rest = KeyRange.All;
        for (int i = 0; i < _parts.Count; i++)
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
    private static KeyRange[]? RangesOf(IReadOnlyList<PagePart> parts)
    {
        var (ranges, end) = (new KeyRange[parts.Count], KeyRange.All.End);
        Span<byte> bytes = stackalloc byte[PageKey.EncodedLength];
        for (int i = parts.Count - 1; i >= 0; i--)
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

    private bool IsChangedAfter(int part, ulong lsn) => _changedAt[part] > Math.Max(_parts[part].At, lsn);

    private long PagesChangedAfter(ulong lsn) => _parts.Where((_, i) => IsChangedAfter(i, lsn)).Sum(part => (long)part.Pages);
}
