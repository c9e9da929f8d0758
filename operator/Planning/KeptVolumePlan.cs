using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Orchestration.Kept;

namespace Redoubt.Operator.Planning;

/// <summary>Plans one round of <see cref="KeptUpkeep"/> for an earlier volume of the cluster, and reports its health.</summary>
internal sealed class KeptVolumePlan
{
    /// <summary>The time for pods to start, and for all restored claims to arrive.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromMinutes(2);

    /// <summary>How long the old volume's pods may hold the new volume's resources, to archive their last WAL.</summary>
    private static readonly TimeSpan HandoverTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly PlanDraft _draft, _volume;
    private readonly KeptClaims _claims;
    private readonly KeptHealth _health;
    private readonly List<(string Id, string Name)> _snapshots;
    private readonly bool _isSource;

    /// <param name="cluster">A copy of the cluster object whose status names the kept volume.</param>
    public KeptVolumePlan(PlanDraft draft, DatabaseCluster cluster, bool isSource)
    {
        (_draft, _isSource) = (draft, isSource);
        _volume = new PlanDraft(draft.Snapshot with { Cluster = cluster }) { IsKept = true };
        _claims = new KeptClaims(draft, _volume);
        _snapshots =
        [
            .. (draft.Snapshot.Snapshots ?? []).Where(s => s.Status is { Pin: not null } taken && taken.VolumeId == _volume.VolumeId)
                .Select(s => (s.Status!.Pin!, Name: s.Name())).OrderBy(s => s.Name, StringComparer.Ordinal),
        ];
        _health = new KeptHealth(_claims.Copies, _volume.Shape.WriteQuorum, _snapshots);
    }

    public DatabaseCluster Cluster => _volume.Cluster;

    /// <summary>The volume must not be deleted, even if all its snapshots are.</summary>
    public bool IsNeeded => _isSource || !IsArchived;

    /// <summary>A volume that an in-place restore has left without a snapshot was never opened.</summary>
    private bool IsArchived => _claims.IsArchived
        || (_draft.Restore is { Id: not null, Before: null } && _volume.StorageGeneration == _draft.StorageGeneration - 1);

    /// <summary>Snapshots whose objects are absent count too, until an order deletes them.</summary>
    private bool HasSnapshots => _snapshots.Count > 0
        || VolumeLedger.Of(_draft.Name, _claims.All).Exists(ledger => !ledger.IsReleased && !ledger.IsDiscardedBy(_draft.Cluster));

    private bool AreDisksChecked => _claims.CheckedCount == _volume.Shape.Copies;

    private string Title =>
        $"the kept volume {_volume.VolumeId}" + (_snapshots is [var first, ..] ? $" of DatabaseSnapshot {first.Name}" : "");

    /// <returns>Whether the volume's pods keep running.</returns>
    public bool Plan()
    {
        if (_draft.Snapshot.Snapshots is null && !_isSource)
        {
            KeepReport();
            return Obstacle() is null;
        }

        var backlog = IsArchived ? null : _claims.Backlog;
        var view = new KeptUpkeep.View
        {
            Runs = _claims.Pods.Count > 0,

            // Pods that run only to list snapshots or to move a copy still make way for the present volume (see Obstacle).
            IsInUse = _isSource || _draft.Snapshot.UnlistedVolumes.Any(unlisted => unlisted.Id == _volume.VolumeId)
                || (HasSnapshots && _volume.Moves.NeedsPods),
            HasSnapshots = HasSnapshots,
            IsArchived = IsArchived,
            HasArchivedAll = backlog is null,
            AreDisksChecked = AreDisksChecked,
            IsScrubDue = _draft.Snapshot.Now - _claims.ScrubbedAt > KeptUpkeep.ScrubInterval,
            IsWhole = _health.IsWhole && _claims.All.Count(claim => claim.Status?.Phase == "Bound") == _volume.Shape.Copies,
            IsScrubbed = _health.IsScrubbed,
        };
        var steps = KeptUpkeep.Plan(view);
        if (steps is [KeptUpkeep.Step.RecordArchived])
        {
            _claims.RecordArchived();
            steps = KeptUpkeep.Plan(view with { IsArchived = true });
        }

        if (steps.Contains(KeptUpkeep.Step.Stop) && view.IsWhole)
        {
            _draft.Steps.AddRange(_volume.Moves.Prove());
            _claims.RecordChecked();
            if (steps.Contains(KeptUpkeep.Step.RecordScrub) || _claims.ScrubbedAt is null)
            {
                _claims.RecordScrub();
            }
        }

        if (steps is not [KeptUpkeep.Step.Run])
        {
            return false;
        }

        string? obstacle = _isSource ? null : Obstacle();
        if (obstacle is null)
        {
            Run();
        }

        Report(backlog, obstacle);
        return obstacle is null;
    }

    /// <summary>Why the volume's pods must make way for those of the present volume, or null.</summary>
    private string? Obstacle()
    {
        var switchedAt = _draft.Claims.Min(claim => claim.Metadata.CreationTimestamp) ?? _draft.Snapshot.Now;
        if (_volume.Moves.IsEvacuating || (_claims.Pods.Count > 0 && _draft.Waits(switchedAt + HandoverTime - _draft.Snapshot.Now)))
        {
            return null;
        }

        if (VolumeChange.TooFewNodes(_draft) is not null)
        {
            return "there are too few nodes for its pods; set spec.storage.antiAffinity to Preferred";
        }

        bool lacksResources = _draft.Copies.Any(
            c => c.Pod is null ? _draft.IsRefused(Names.Storage) : c.Pod.Trouble() is { Reason: "Unschedulable" });
        return lacksResources ? "its pods wait until those of the present volume have room" : null;
    }

    private void Run()
    {
        // A kept volume gets no more data, so its claims do not grow with the spec. Once archived, it only reads from the archive.
        var spec = _volume.Spec;
        spec.Storage.Size = _claims.All.Select(c => c.Spec.Resources.Requests["storage"]).MinBy(size => size.ToDecimal())?.ToString()
            ?? spec.Storage.Size;
        bool onlyReads = (IsArchived || _claims.Backlog is null) && _draft.Upgrade?.Phase != UpgradePhases.Switched;
        if (_volume.VolumeId != _draft.GatewayVolumeId)
        {
            TlsPlan.Plan(_volume);
        }

        StoragePlan.Keep(_volume);
        Move();

        // An empty claim would take the name of one that may come back, and without a write quorum nothing could fill it.
        bool mayRebuild = _claims.All.Count >= _volume.Shape.WriteQuorum
            && !_draft.Waits(_claims.RestoredAt + StartTime - _draft.Snapshot.Now);
        foreach (var step in _volume.Steps.Where(step => mayRebuild || step is not PlanStep.Create { Object: V1PersistentVolumeClaim }))
        {
            var pod = (step as PlanStep.Create)?.Object as V1Pod;
            var variables = pod?.Spec.Containers.Single(c => c.Name == Names.Storage).Env;
            variables?.Add(new V1EnvVar { Name = Variables.ScrubAtStart, Value = "1" });
            if (onlyReads && variables?.FirstOrDefault(variable => variable.Name == Variables.Archive) is { } archive)
            {
                archive.Name = Variables.RepairArchive;
            }

            _draft.Steps.Add(pod is null ? step : step with { Told = [] });
        }

        _draft.Problems.AddRange(_volume.Problems.Select(problem => problem with { Blocks = problem.Blocks && _isSource }));
        _draft.CheckAgain(PollInterval);
    }

    /// <summary>Plans its moves. An evacuation reads from the drained nodes, where the scheduler starts no pod.</summary>
    private void Move()
    {
        int known = _volume.Activities.Count;
        _volume.Moves.Plan();
        _draft.Activities.AddRange(_volume.Activities.Skip(known).Select(activity => $"{activity} ({Title})"));
        foreach (var copy in _volume.Moves.IsEvacuating ? _volume.Copies : [])
        {
            if (_volume.Moves.LocalNode(copy) is not { } node || !_volume.Drains.IsLeaving(node))
            {
                continue;
            }

            var created = _volume.Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Pod>();
            if (created.FirstOrDefault(pod => pod.Name() == copy.Name)?.Spec is { } spec)
            {
                // No budget protects a pod that is still starting. Karpenter leaves alone those that tolerate its taint.
                spec.NodeName = node.Name();
                spec.Tolerations = [.. spec.Tolerations ?? [], new() { OperatorProperty = "Exists", Effect = "NoSchedule" }];
            }
            else if (copy.Pod is { Spec.NodeName: null } pending)
            {
                _volume.DeletePod(pending, $"it has to start on node {node.Name()}, which is being drained");
            }
        }
    }

    private void Report(ArchiveBacklog? backlog, string? obstacle)
    {
        // An operator that has just started has not asked every pod yet.
        if (_volume.Copies.Any(copy => copy is { IsReady: true, Report: null }) && (AreDisksChecked || _isSource))
        {
            KeepReport();
            return;
        }

        if (backlog is not null && !HasSnapshots && !_isSource)
        {
            _draft.Activities.Add($"Waiting until the WAL of {Title} is archived; to give it up, run {_claims.DiscardCommand}");
        }

        string? shortage = !HasSnapshots || IsStarting() ? null : obstacle ?? _health.Shortage;
        if (shortage is not null && AreDisksChecked)
        {
            _claims.RecordDoubt();
        }

        int holders = obstacle is null ? _health.Holders : _claims.All.Count;
        _draft.KeptIncomplete.AddRange(_health.LostRows(_draft.Spec.ObjectStore is not null));
        if (backlog is not null && (backlog.IsStalled || obstacle is not null))
        {
            Add($"the archive may lack WAL of {Title} ({obstacle ?? backlog.Reason}); "
                + $"fix that, or give the WAL up with {_claims.DiscardCommand}");
        }

        if (shortage is not null && _health.Lost.Count == 0)
        {
            Add($"{Title} {(obstacle is null ? "is incomplete" : "cannot be checked")}: {shortage}");
        }

        void Add(string message) =>
            _draft.KeptIncomplete.Add(new() { Kind = HoldingKinds.Volume, Id = _volume.VolumeId, Holders = holders, Message = message });
    }

    /// <summary>Disks that were checked count while their pods start, unless one turns out to be empty or damaged.</summary>
    private bool IsStarting() => AreDisksChecked && _health.Lost.Count == 0
        && !_claims.Copies.SelectMany(copy => copy.Segments)
            .Any(s => s is { Membership: MembershipStates.Learner } or { State: SegmentStates.Failed })
        && _claims.Pods.All(pod => _draft.Snapshot.Now - pod.Metadata.CreationTimestamp < StartTime);

    private void KeepReport() => _draft.KeptIncomplete.AddRange((_draft.OldStatus.Incomplete ?? [])
        .Where(row => row.Id == _volume.VolumeId || _snapshots.Exists(snapshot => snapshot.Id == row.Id)));
}
