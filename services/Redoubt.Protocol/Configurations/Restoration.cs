using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// Restores a volume when so many disks are older copies that no blocking set of members is left to rebuild them from
/// (docs/decisions/0156). The former members become the members. Every copy must answer, so that nothing newer is left out.
/// </summary>
/// <param name="answers">Every process that was asked, with its answer; the answer is null if it is silent.</param>
internal sealed class Restoration(VolumeShape shape, IReadOnlyList<(StorageTarget Target, ProcessState? State)> answers)
{
    /// <summary>The configuration that restores the volume; null: none is needed, or none is possible now.</summary>
    public VolumeConfiguration? Next(VolumeConfiguration? record)
    {
        List<ProcessState> copies = [.. answers.Where(a => !a.Target.IsLeaving).Select(a => a.State).OfType<ProcessState>()];
        if (record is null || answers.Count != shape.Copies || copies.Count != shape.Copies
            || copies.SelectMany(c => c.Segments).Any(s => s.Membership != record.Generation))
        {
            return null;
        }

        copies.Sort((a, b) => a.Index.CompareTo(b.Index));
        int blocking = new Quorum(null, shape, 0).Needed(QuorumKind.Blocking);
        var groups = Enumerable.Range(0, shape.Groups).Select(g => copies.ConvertAll(c => c.Segments[g])).ToList();
        var chosen = groups.ConvertAll(group => Choose(record, group, blocking));
        bool isNeeded = groups.Exists(group => group.Count(s => IsMember(record, s)) < blocking);
        if (!isNeeded || chosen.Exists(group => group.Count < blocking) || groups.Zip(chosen).Any(g => HasLearnerAhead(g.First, g.Second)))
        {
            return null;
        }

        // Any other disk gets a name that no disk has, and then takes that place as a new disk does.
        ulong generation = record.Generation + 1;
        var members = copies.Select(copy => new ConfigurationMember
        {
            Copy = copy.Index,
            Zone = copy.Zone,
            Disks = { copy.Segments.Select((s, g) => chosen[g].Contains(s) ? s.Disk : $"lost-{generation}-{copy.Index}") },
        }.With(record.AssignedTo((int)copy.Index)));
        return new VolumeConfiguration { Generation = generation, Restored = generation, Members = { members } };
    }

    private static bool IsMember(VolumeConfiguration record, SegmentState state) =>
        record.Members.Any(m => m.Disks[(int)state.Segment.Group] == state.Disk);

    /// <summary>Such a learner would join with WAL that the restore undoes. The others fetch that WAL from it if they can.</summary>
    private static bool HasLearnerAhead(List<SegmentState> group, List<SegmentState> chosen) =>
        group.Exists(s => !s.Abandoned && !chosen.Contains(s) && chosen.TrueForAll(c => PositionOf(c).CompareTo(PositionOf(s)) < 0));

    private static (ulong Epoch, ulong Scl) PositionOf(SegmentState state) => (state.Truncations.LastOrDefault()?.Epoch ?? 0, state.Scl);

    /// <summary>Disks from before an earlier restore never mix with disks from after it: the same epoch may have other WAL there.</summary>
    private static List<SegmentState> Choose(VolumeConfiguration record, List<SegmentState> group, int blocking)
    {
        var later = group.FindAll(s => !s.Abandoned && (s.FormerMember || IsMember(record, s)));
        bool areAllOlder = group.TrueForAll(s => s.Abandoned || s.Epoch == 0 || (s.FormerMember && !IsMember(record, s)));
        return areAllOlder && later.Count < blocking ? group.FindAll(s => s.Abandoned) : later;
    }
}
