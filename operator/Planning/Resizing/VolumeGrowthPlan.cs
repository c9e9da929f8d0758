using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Resizing;

/// <summary>
/// Implements <c>spec.storage.autoGrow</c> (docs/decisions/0180). When one copy is short of space, all claims grow by one step. Each claim
/// finishes one resize before it gets the next, and one that is stuck holds back no other.
/// </summary>
internal sealed class VolumeGrowthPlan
{
    public const string LimitReached = "VolumeLimitReached";
    public const string CannotGrow = "VolumeCannotGrow";
    public const string ResizeFailed = "VolumeResizeFailed";
    public const string ResizesUsedUp = "VolumeResizesUsedUp";

    /// <summary>On a claim: the bytes of its file system when it was last asked to grow. A report of that size is from before.</summary>
    private const string GrownFromAnnotation = "redoubt.dev/grown-from";

    private static readonly TimeSpan LongResize = TimeSpan.FromMinutes(10);

    private readonly PlanDraft _draft;
    private readonly AutoGrowSpec _grow;
    private readonly List<CopyState> _copies;
    private decimal _size;
    private string _why = "another copy has that size";

    private VolumeGrowthPlan(PlanDraft draft, AutoGrowSpec grow)
    {
        (_draft, _grow) = (draft, grow);
        _copies = [.. draft.Copies.Where(c => c.Claim is { Metadata.DeletionTimestamp: null } claim && claim.IsBound())];
        _size = Math.Min(VolumeSizes.Of(VolumeSizes.ForNewClaim(draft)), Limit);
    }

    /// <summary>The condition <see cref="ConditionTypes.VolumesCanGrow"/>.</summary>
    public V1Condition? Condition { get; private set; }

    /// <summary>Since when at least one resize has been unfinished at all times, or null if none is.</summary>
    public DateTime? ResizingSince { get; private set; }

    private decimal Limit => Math.Floor(VolumeSizes.Of(_grow.Limit));

    /// <returns>Null when the volumes do not grow by themselves.</returns>
    public static VolumeGrowthPlan? Plan(PlanDraft draft)
    {
        if (draft.Spec.Storage.AutoGrow is not { } grow)
        {
            return null;
        }

        var plan = new VolumeGrowthPlan(draft, grow);
        plan.Decide();
        return plan;
    }

    /// <summary>False only when the class is known to allow no expansion.</summary>
    public static bool CanExpand(PlanDraft draft, V1PersistentVolumeClaim claim) => draft.Snapshot.StorageClasses.Count == 0
        || claim is PooledClaim
        || draft.Snapshot.StorageClasses.Any(s => s.Metadata.Name == claim.Spec.StorageClassName && s.AllowVolumeExpansion == true);

    /// <summary>Raises the request of a claim that is about to be applied, if it is its turn.</summary>
    /// <returns>Events to record once it is applied.</returns>
    public PlannedEvent[] Grow(CopyState copy, V1PersistentVolumeClaim wanted)
    {
        var claim = copy.Claim!;
        string? from = claim.Metadata.Annotation(GrownFromAnnotation);
        var quota = ResizeQuota.Of(_draft, claim);
        bool grows = _copies.Contains(copy) && wanted.Requested() < _size && CanExpand(_draft, claim) && !IsResizing(copy)
            && quota is not { Left: 0 };
        if (grows)
        {
            wanted.Spec.Resources.Requests["storage"] = new ResourceQuantity(VolumeSizes.Text(_size));
        }

        if (wanted.Requested() > claim.Requested())
        {
            from = claim.Capacity() >= wanted.Requested() ? null : FileSystemBytes(copy);
        }

        quota?.Record(wanted, isChange: wanted.Requested() > SizeOf(claim));
        if (from is not null)
        {
            wanted.Metadata.Annotations ??= new Dictionary<string, string>();
            wanted.Metadata.Annotations[GrownFromAnnotation] = from;
        }

        return grows ? [new PlannedEvent(false, "VolumesGrowing", $"The volumes grow to {VolumeSizes.Text(_size)}, because {_why}")] : [];
    }

    private static decimal SizeOf(V1PersistentVolumeClaim claim) => Math.Max(claim.Requested(), claim.Capacity() ?? 0);

    private static string? FileSystemBytes(CopyState copy) => copy.Report?.Storage?.Disk?.Total.ToString(CultureInfo.InvariantCulture);

    private static bool IsResizing(CopyState copy) => copy.Claim!.Capacity() < copy.Claim!.Requested()
        || (copy.Claim!.Metadata.Annotation(GrownFromAnnotation) is { } from && from == FileSystemBytes(copy));

    /// <summary>The error that the pool, the provider or the kubelet reports for the resize of a claim, or null.</summary>
    private static string? ErrorOf(V1PersistentVolumeClaim claim) => (claim as PooledClaim)?.Stored!.Status?.Message
        ?? claim.Status.Conditions?.FirstOrDefault(
            c => c is { Type: "ControllerResizeError" or "NodeResizeError", Status: "True" })?.Message
        ?? claim.Status.AllocatedResourceStatuses?.Values.FirstOrDefault(
            s => s.EndsWith("Infeasible", StringComparison.Ordinal) || s.EndsWith("Failed", StringComparison.Ordinal));

    private void Decide()
    {
        var pressed = _copies.FindAll(c => DiskPressure.Of(c.Report) is not null);
        var cause = pressed.Find(c => c.Claim!.Requested() >= _size && !IsResizing(c) && CanExpand(_draft, c.Claim!) && HasQuota(c));
        if (cause is not null && SizeOf(cause.Claim!) < Limit)
        {
            decimal size = SizeOf(cause.Claim!);
            decimal least = ResizeQuota.Of(_draft, cause.Claim!)?.Step(size, cause.Report!.FillRate) ?? 0;
            _size = Math.Min(VolumeSizes.Next(size, _grow.Step, least), Limit);
            _why = Describe(cause);
        }

        var resizing = _copies.FindAll(IsResizing);
        ResizingSince = resizing.Count == 0 ? null : _draft.OldStatus.StorageResizingSince ?? _draft.Snapshot.Now;
        var obstacle = Failure(resizing) ?? NoExpansion() ?? AtLimit() ?? NoQuota();
        if (obstacle is null && resizing.Count > 0)
        {
            _draft.Activities.Add($"Waiting until the volume of {resizing[0].Name} has grown");
        }

        if (obstacle is not null && pressed.Find(c => obstacle.Reason == ResizeFailed || !IsResizing(c)) is { } starved)
        {
            obstacle = obstacle with { Message = $"{obstacle.Message}; {Describe(starved)}" };
            _draft.Problems.Add(obstacle);
        }

        var old = _draft.OldStatus.Conditions;
        Condition = new ConditionBuilder(old, _draft.Cluster.Metadata.Generation, _draft.Snapshot.Now).Build(
            ConditionTypes.VolumesCanGrow, obstacle is null, obstacle?.Reason ?? (resizing.Count > 0 ? "Resizing" : "BelowLimit"),
            obstacle?.Message ?? $"The volumes {(resizing.Count > 0 ? "are growing to" : "have")} {VolumeSizes.Text(_size)}, "
            + $"and may grow to {_grow.Limit}");
        if (obstacle is not null && old?.FirstOrDefault(c => c.Type == ConditionTypes.VolumesCanGrow)?.Reason != obstacle.Reason)
        {
            _draft.Event(obstacle.Reason, obstacle.Message, warning: true);
        }
    }

    /// <summary>The last change is left to a person, who may know the final size, until the volume is low on space.</summary>
    private bool HasQuota(CopyState copy)
    {
        int spared = copy.Report?.Storage?.Disk?.State is null or DiskStates.Ample ? 1 : 0;
        return ResizeQuota.Of(_draft, copy.Claim!) is not { } quota || quota.Left > spared
            || !_draft.Waits(quota.RenewsAt - _draft.Snapshot.Now);
    }

    private Problem? NoQuota()
    {
        var until = _copies.Where(c => !IsResizing(c)).Select(c => ResizeQuota.Of(_draft, c.Claim!))
            .Where(quota => quota is { Left: 0 }).Max(quota => quota?.RenewsAt);
        return !_draft.Waits(until - _draft.Snapshot.Now) ? null : new Problem(
            ResizesUsedUp, $"The volumes cannot grow before {until:u}, because EBS allows four changes in 24 hours: write less until then");
    }

    private static string Describe(CopyState copy) => $"{copy.Name} {DiskPressure.Of(copy.Report)}{DiskPressure.Causes(copy.Report)}";

    private Problem? Failure(List<CopyState> resizing)
    {
        foreach (var copy in _copies)
        {
            var subject = StepSubject.Of(ResourceType.Claims, copy.Name);
            var refusal = _draft.Snapshot.Refusals.FirstOrDefault(r => r.IsTold && r.Subject == subject);
            if ((resizing.Contains(copy) ? ErrorOf(copy.Claim!) : refusal?.Error.Message) is { } error)
            {
                return new Problem(ResizeFailed, $"The volume of {copy.Name} cannot be resized: {error}");
            }
        }

        return resizing is [var first, ..] && !_draft.Waits(ResizingSince + LongResize - _draft.Snapshot.Now)
            ? new Problem(ResizeFailed, $"The volume of {first.Name} has not grown in ten minutes: see kubectl describe pvc {first.Name}")
            : null;
    }

    private Problem? NoExpansion() => _copies.Find(c => !CanExpand(_draft, c.Claim!))?.Claim is not { } claim ? null : new Problem(
        CannotGrow,
        $"The volumes cannot grow, because StorageClass {claim.Spec.StorageClassName} does not allow expansion: "
        + "set allowVolumeExpansion: true on the class, or remove spec.storage.autoGrow");

    private Problem? AtLimit() => _copies.Exists(c => !IsResizing(c) && SizeOf(c.Claim!) >= Limit)
        ? new Problem(LimitReached, $"The volumes have reached their limit of {_grow.Limit}: raise spec.storage.autoGrow.limit")
        : null;
}
