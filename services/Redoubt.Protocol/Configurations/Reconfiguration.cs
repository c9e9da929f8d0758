using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// Decides the next configuration from the issuer's record and one round of answers (docs/decisions/0115). A member's disk is replaced in
/// two steps: a joint configuration names the old and the next set, and a later one only the next set. The new disk is a learner until it
/// has caught up. This class does no I/O and keeps nothing between rounds, so an issuer that was killed can continue from any step.
/// </summary>
/// <param name="answers">Every process that was asked, with its answer; the answer is null if it is silent.</param>
public sealed class Reconfiguration(VolumeShape shape, IReadOnlyList<(StorageTarget Target, ProcessState? State)> answers)
{
    /// <summary>
    /// A learner that lacks more bytes of log than this is still copying. With less, the joint phase may begin, and lasts until it has
    /// fetched the rest.
    /// </summary>
    private const ulong MaxBehindBytes = 16 << 20;

    /// <summary>The placeholder that a learner of release 0.4.0 lists as the member of its own copy.</summary>
    private const string NoDisk = "none";

    /// <summary>
    /// Which copies shall hold which pages; null to change nothing. Only a volume of six copies and one group can be divided.
    /// </summary>
    public PageLayout? Layout { get; init; }

    private IEnumerable<int> Groups => Enumerable.Range(0, shape.Groups);

    private IEnumerable<int> Copies => Enumerable.Range(0, shape.Copies);

    private IEnumerable<SegmentState> Segments => answers.SelectMany(a => a.State?.Segments ?? []);

    private bool AllAnswer => Copies.All(copy => Wanted(copy) is not null);

    /// <summary>The configuration to store next; null if none is due.</summary>
    /// <param name="record">The issuer's record; null: there is none.</param>
    /// <param name="mayCreate">Whether the volume has never had a database, so that empty disks are a new volume and not a lost
    /// one.</param>
    public VolumeConfiguration? Next(VolumeConfiguration? record, bool mayCreate)
    {
        if (ConfigurationRules.Newest(Segments) is { } heard && heard.IsNewerThan(record))
        {
            // The copies know a newer configuration, so the record was lost or restored from a backup. That configuration is adopted only
            // if all copies or a write quorum confirm it, because a minority may be as outdated as the record.
            return AllAnswer || Groups.All(g => IsMet(heard, g, QuorumKind.Write)) ? heard.WithoutAddresses() : null;
        }

        if (record is null && Segments.Any(s => s.Joined))
        {
            return Adopt();
        }

        // A new volume gets all its disks as members. So does one that was never opened, and has lost too many of its disks since.
        if (mayCreate && IsBlank() && (record is null || !Groups.All(g => NamedDisks(record, g) >= Needed(QuorumKind.Blocking))))
        {
            return Issue(record, Copies.Select(copy => MemberOf(Wanted(copy)!, record)));
        }

        // Otherwise the first of these that is due: a step in replacing a disk, a restore from older disks, a step of the page layout.
        return record is null ? null
            : (record.Next.Count == 0 ? Begin(record) : Finish(record)) ?? new Restoration(shape, answers).Next(record) ?? Divide(record);
    }

    /// <summary>False while the record does not assign pages as <see cref="Layout"/> wants.</summary>
    public bool HasLayout(VolumeConfiguration? record) => record is null || ChangeOf(record) is not { IsIssued: false };

    /// <summary>
    /// Whether a copy's wanted process is its member, no change is under way, and a write quorum has stored that. The copy's other disks
    /// may then be erased.
    /// </summary>
    public bool IsMember(VolumeConfiguration? record, int copy) => record is { Next.Count: 0 }
        && Wanted(copy) is { } wanted && Has(wanted, record.Members[copy]) && Groups.All(g => IsMet(record, g, QuorumKind.Write));

    /// <summary>The configuration with the address of each member that has answered.</summary>
    public VolumeConfiguration Locate(VolumeConfiguration record) =>
        record.WithAddresses(member => answers.FirstOrDefault(a => a.State is { } state && Has(state, member)).Target?.Address ?? "");

    /// <summary>Whether a process has exactly a member's disks.</summary>
    private static bool Has(ProcessState process, ConfigurationMember member) =>
        member.Disks.SequenceEqual(process.Segments.Select(s => s.Disk));

    private static bool HasFailed(ProcessState process) => process.Segments.Any(s => s.State == "failed");

    private static ConfigurationMember MemberOf(ProcessState process, VolumeConfiguration? record) =>
        new ConfigurationMember { Copy = process.Index, Disks = { process.Segments.Select(s => s.Disk) }, Zone = process.Zone }
            .With(record.AssignedTo((int)process.Index));

    /// <summary>A configuration of the next generation with these members.</summary>
    private static VolumeConfiguration Issue(VolumeConfiguration? record, IEnumerable<ConfigurationMember> members) =>
        new() { Generation = (record?.Generation ?? 0) + 1, Restored = record?.Restored ?? 0, Members = { members } };

    private LayoutChange? ChangeOf(VolumeConfiguration record) =>
        Layout is { } layout && shape is { Copies: 6, Groups: 1 } ? new LayoutChange(record, layout) : null;

    /// <summary>The next step towards the wanted page layout. It is taken only while all members answer and none is moving.</summary>
    private VolumeConfiguration? Divide(VolumeConfiguration record) =>
        ChangeOf(record) is { } change && Copies.All(copy => IsMember(record, copy) && !HasLeaving(copy))
        && change.Next([.. Copies.Select(copy => Wanted(copy)!)]) is { } members ? Issue(record, members) : null;

    /// <summary>Whether the volume was never opened: all copies answer, none has granted an epoch, and they agree on the SCL.</summary>
    private bool IsBlank() => AllAnswer && Segments.All(s => s.Epoch == 0) && Groups.All(g => Of(g).DistinctBy(s => s.Scl).Count() == 1);

    /// <summary>
    /// Builds generation 1 for a volume of an older release, from the disks that were members by that release's rules. There a disk counted
    /// only after a blocking set of the others had stored its id, so any write quorum knows each member.
    /// </summary>
    private VolumeConfiguration? Adopt()
    {
        if (!AllAnswer && Groups.Any(g => Of(g).Count(s => s.Joined) < shape.WriteQuorum))
        {
            return null;
        }

        return Issue(null, Copies.Select(copy => new ConfigurationMember
        {
            Copy = (uint)copy,
            Zone = Wanted(copy)?.Zone ?? "",
            Disks = { Groups.Select(g => NewestHolder(g, copy)?.Id ?? ConfigurationRules.FirstDisk(copy)) },
        }));
    }

    /// <summary>The latest disk that any segment of an older release lists for a copy.</summary>
    private Member? NewestHolder(int group, int copy) => Of(group).SelectMany(s => s.Members)
        .Where(m => m.Copy == copy && m.Id != NoDisk)
        .OrderBy(m => m.Epoch).ThenBy(m => m.Id, StringComparer.Ordinal).LastOrDefault();

    /// <summary>Issues a joint configuration for the first learner that is ready. One copy changes at a time.</summary>
    private VolumeConfiguration? Begin(VolumeConfiguration record)
    {
        if (Copies.FirstOrDefault(copy => IsReady(record, copy), -1) is >= 0 and int ready)
        {
            var joint = Issue(record, record.Members);
            joint.Next.AddRange(record.Members.Select(m => m.Copy == ready ? MemberOf(Wanted(ready)!, record) : m));
            return joint;
        }

        // A member that was silent when its volume was upgraded has no zone yet.
        var zoned = record.Members.Select(m => Wanted((int)m.Copy) is { } process && Has(process, m) ? MemberOf(process, record) : m)
            .ToList();
        return zoned.SequenceEqual(record.Members) && !WantsNewer(record) ? null : Issue(record, zoned);
    }

    /// <summary>
    /// Whether a member asks for a new generation, because it has lost a branch's folder. Its earlier votes in that branch would count for
    /// as long as the current generation lasts.
    /// </summary>
    private bool WantsNewer(VolumeConfiguration record) => Segments.Any(
        s => s.WantedGeneration > record.Generation && record.Members.Any(m => m.Disks[(int)s.Segment.Group] == s.Disk));

    /// <summary>
    /// Whether a joint configuration may begin for a copy's learner. If the old member still runs (a move), it loses its vote during the
    /// joint phase, because callers reach only one process for each copy. So the learner must have copied the data first, and the other
    /// members must form a write quorum. If the old disk is lost, there is no vote to lose, and a blocking set is enough. The learner then
    /// finds out at once what it must catch up with, and can finish even if another member fails during the rebuild.
    /// </summary>
    private bool IsReady(VolumeConfiguration record, int copy)
    {
        var member = record.Members[copy];
        var needed = HasLeaving(copy) ? QuorumKind.Write : QuorumKind.Blocking;
        return Wanted(copy) is { } learner && !Has(learner, member) && !HasFailed(learner)
            && (!HasLeaving(copy) || HasCopied(learner, member))
            && Groups.All(g => learner.Segments[g].Disk == member.Disks[g] || OthersMeet(record, g, copy, needed));
    }

    /// <summary>Ends a joint configuration with the next set, or with the old one when the change cannot finish or is in the way.</summary>
    private VolumeConfiguration? Finish(VolumeConfiguration record)
    {
        int copy = Copies.FirstOrDefault(c => !record.Members[c].Equals(record.Next[c]));
        var learner = Wanted(copy);

        // The learner has been replaced by yet another disk, so the change is abandoned.
        if (learner is not null && !Has(learner, record.Next[copy]))
        {
            return Issue(record, record.Members);
        }

        // The learner votes, and the old generation can no longer form a quorum, so the change is complete.
        if (learner is not null && Groups.All(g => learner.Segments[g].Vote?.Generation == record.Generation && IsFenced(record, g)))
        {
            return Issue(record, record.Next);
        }

        // Otherwise the change is abandoned only if it does harm. A move does once it is stuck, or the others cannot commit alone. The
        // replacement of a lost disk does if it is stuck and keeps another copy's change waiting.
        bool isStuck = learner is null || HasFailed(learner);
        bool isInTheWay = HasLeaving(copy)
            ? isStuck || !Groups.All(g => OthersMeet(record, g, copy, QuorumKind.Write, orOlder: true))
            : isStuck && Copies.Any(other => other != copy && IsReady(record, other));
        return isInTheWay ? Issue(record, record.Members) : null;
    }

    /// <summary>
    /// True when too few members are left on older generations to renew a fenced writer's lease: a write quorum of them has stored this
    /// one, or is known to be lost because its copy's only process has another disk.
    /// </summary>
    private bool IsFenced(VolumeConfiguration record, int group) => shape.WriteQuorum <= Copies.Count(copy =>
    {
        string disk = record.Members[copy].Disks[group];
        return Of(group).FirstOrDefault(s => s.Disk == disk) is { } member
            ? member.Configuration?.Generation == record.Generation
            : Wanted(copy) is not null && !HasLeaving(copy);
    });

    /// <summary>Whether a learner has the member's pages, and nearly all the log that the voting copies have.</summary>
    private bool HasCopied(ProcessState learner, ConfigurationMember member) => Groups.All(g =>
    {
        var own = learner.Segments[g];
        return own.Applied >= own.LogStart && own.Pages().Covers(member.Assigned())
            && Of(g).Where(s => s.Joined).All(s => s.Scl <= own.Scl + MaxBehindBytes && s.LogStart <= own.Scl);
    });

    /// <param name="copy">The copy whose member is left out of the count.</param>
    /// <param name="orOlder">Whether members count that have not stored this generation yet.</param>
    private bool OthersMeet(VolumeConfiguration record, int group, int copy, QuorumKind kind, bool orOlder = false)
    {
        var quorum = new Quorum(record, shape, group);
        var others = Of(group).Where(s => s.Joined && quorum.SeatOf(s.Disk).Copy != copy);
        return quorum.IsMet(kind, others.Select(s => orOlder ? new Vote { Disk = s.Disk, Generation = record.Generation } : s.Vote));
    }

    private bool IsMet(VolumeConfiguration record, int group, QuorumKind kind) =>
        new Quorum(record, shape, group).IsMet(kind, Of(group).Select(s => s.Vote));

    private int NamedDisks(VolumeConfiguration record, int group) =>
        Of(group).Count(s => record.Members.Any(m => m.Disks[group] == s.Disk));

    private int Needed(QuorumKind kind) => new Quorum(null, shape, 0).Needed(kind);

    private IEnumerable<SegmentState> Of(int group) => Segments.Where(s => s.Segment.Group == group);

    /// <summary>
    /// The state of the process that shall be a copy's member, which is the one that is not leaving; null if it is silent.
    /// </summary>
    private ProcessState? Wanted(int copy) => answers.FirstOrDefault(a => a.Target.Copy == copy && !a.Target.IsLeaving).State;

    /// <summary>Whether a copy is moving, so that it also has an old process that is leaving.</summary>
    private bool HasLeaving(int copy) => answers.Any(a => a.Target.Copy == copy && a.Target.IsLeaving);
}
