using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Kept;
using Redoubt.Orchestration.Storage;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Reads and writes the annotations in which a volume's claims remember its state while its storage is stopped: whether it is archived,
/// when it was scrubbed, and whether its disks were checked (docs/decisions/0228).
/// </summary>
/// <param name="present">The plan of the cluster.</param>
/// <param name="volume">The plan of the same cluster with the volume in question.</param>
internal sealed class KeptClaims(PlanDraft present, PlanDraft volume)
{
    /// <summary>Reason when a volume stays only because the archive lacks its WAL.</summary>
    public const string NotArchived = "WalNotArchived";

    /// <summary>The user's order to delete the volume although the archive lacks WAL.</summary>
    public const string DiscardWal = "redoubt.dev/discard-wal";

    private const string Archived = "redoubt.dev/archived", Scrubbed = "redoubt.dev/scrubbed-at", Yes = "yes";

    /// <summary>
    /// The annotation for the last check that found the volume whole. Its value is the claim's uid, the id of the cluster's present volume,
    /// and that volume's disk ids, separated by spaces. An empty value means that the claim is in doubt.
    /// </summary>
    private const string Checked = "redoubt.dev/checked";

    /// <summary>The claims that are not being deleted.</summary>
    public IReadOnlyList<V1PersistentVolumeClaim> All { get; } = [.. volume.Claims.Where(c => c.Metadata.DeletionTimestamp is null)];

    public IReadOnlyList<InventoryCopy> Copies { get; } =
        [.. volume.Copies.Select(copy => new InventoryCopy(copy.Name, copy.Zone, copy.Answers ? copy.Report!.Storage : null))];

    public IReadOnlyList<V1Pod> Pods { get; } = [.. volume.Copies.Select(copy => copy.Pod).OfType<V1Pod>().Where(pod => pod.IsLiving())];

    public bool IsWalDiscarded => All.Any(claim => claim.Metadata.Annotation(DiscardWal) == Yes);

    /// <summary>The volume's WAL is recorded as archived, or the user has given it up.</summary>
    public bool IsArchived => IsWalDiscarded || All.Any(claim => claim.Metadata.Annotation(Archived) == ArchivedMark);

    /// <summary>What the archive lacks; null: nothing, or the volume has no archive.</summary>
    public ArchiveBacklog? Backlog => present.Spec.ObjectStore is null || IsKeptWithoutArchive ? null
        : ArchiveBacklog.Of(Copies, volume.Shape.WriteQuorum, LastState, awaitsDisks: true);

    /// <summary>The command with which a user gives up the unarchived WAL.</summary>
    public string DiscardCommand =>
        $"kubectl -n {present.Cluster.Namespace()} annotate {All.Kinds()} -l {Names.VolumeLabel}={volume.VolumeId} {DiscardWal}={Yes}";

    /// <summary>When the volume was last scrubbed, in UTC. Null if its storage has not been stopped yet.</summary>
    public DateTime? ScrubbedAt => All.Max(claim => DateTimeOffset.TryParse(
        claim.Metadata.Annotation(Scrubbed), CultureInfo.InvariantCulture, out var at) ? at.UtcDateTime : (DateTime?)null);

    /// <summary>How many claims have unchanged disks since the last check, as far as can be seen without their pods.</summary>
    public int CheckedCount => volume.Copies.Count(copy => copy.Claim is { Metadata.DeletionTimestamp: null, Status.Phase: "Bound" } claim
        && claim.Metadata.Annotation(Checked)?.Split(' ') is [var uid, var beside, .. var disks] && uid == claim.Uid()
        && (beside != present.VolumeId || !PresentDisks.Except(disks).Any()) && !RepairPlan.HasLostNode(volume, copy));

    /// <summary>When a claim last came back from a backup of the objects, UTC; null: none has since the last check.</summary>
    public DateTime? RestoredAt => All
        .Where(claim => claim.Metadata.Annotation(Checked)?.Split(' ') is [var uid, _, ..] && uid != claim.Uid())
        .Max(claim => claim.Metadata.CreationTimestamp);

    private bool IsKeptWithoutArchive =>
        volume.VolumeId != present.VolumeId && Pods.Count == volume.Shape.Copies && Pods.All(pod => ArchiveOf(pod) is null);

    /// <summary>
    /// The disk ids of the present volume. A new one may mean that a node has lost a device, and a kept volume's copy with it.
    /// </summary>
    private IEnumerable<string> PresentDisks => present.Copies.Select(copy => copy.Segment(0)?.Disk).OfType<string>();

    /// <summary>
    /// The value that marks the volume as archived. For the present volume it is the cluster's uid, because that volume may be retained
    /// after all, and get more WAL under another cluster object.
    /// </summary>
    private string ArchivedMark => volume.VolumeId == present.VolumeId ? present.Cluster.Uid() : Yes;

    /// <summary>The LSN of the snapshot that saved this volume's last state before an in-place restore, or null.</summary>
    private Lsn? LastState =>
        present.Snapshot.Snapshots?.FirstOrDefault(s => s.Name() == present.OldStatus.Restore?.Before)?.Status is { } last
        && last.VolumeId == volume.VolumeId && Lsn.TryParse(last.Lsn, out var lsn) ? lsn : null;

    /// <summary>Id and generation of each volume that the cluster had before.</summary>
    public static IEnumerable<(string Id, int? Generation)> Volumes(PlanDraft draft) => draft.Snapshot.Claims
        .Where(claim => claim.Metadata.DeletionTimestamp is null && claim.Metadata.Label(Names.VolumeLabel) is not null)
        .Select(claim => (claim.Metadata.Label(Names.VolumeLabel)!, Generation: (int?)Names.StorageGeneration(draft.Name, claim.Name())))
        .Where(kept => kept.Generation > 0 && kept.Generation < draft.StorageGeneration).Distinct().OrderBy(kept => kept.Generation);

    /// <summary>Whether an annotation applies to the whole volume, and so follows a copy that moves.</summary>
    public static bool IsOfVolume(string annotation) =>
        annotation is Archived or Scrubbed or DiscardWal or Adoption.VolumeLedger.SnapshotsAnnotation;

    /// <summary>Where a storage pod archives to; null: nowhere.</summary>
    public static string? ArchiveOf(V1Pod pod) =>
        pod.Spec.Containers.SelectMany(c => c.Env ?? []).FirstOrDefault(e => e.Name == Variables.Archive)?.Value;

    public void RecordArchived() => Annotate(Archived, _ => ArchivedMark, "no archive waits for its WAL");

    public void RecordScrub() =>
        Annotate(Scrubbed, _ => present.Snapshot.Now.ToString("u", CultureInfo.InvariantCulture), "it is scrubbed");

    public void RecordChecked() =>
        Annotate(Checked, claim => string.Join(' ', [claim.Uid(), present.VolumeId, .. PresentDisks]), "every copy of its volume is whole");

    public void RecordDoubt() => Annotate(Checked, _ => "", "its volume is incomplete");

    private void Annotate(string key, Func<V1PersistentVolumeClaim, string> value, string why) => present.Steps.AddRange(
        All.Where(claim => claim.Metadata.Annotation(key) != value(claim)).Select(claim =>
            new PlanStep.Annotate(ResourceType.Claims, ObjectKey.Of(claim), new Dictionary<string, string> { [key] = value(claim) }, why)));
}
