using System.Globalization;
using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Imports;

/// <summary>
/// Turns <c>spec.bootstrap.import</c> or <c>spec.export</c> into an order for the primary's agent, and the agent's report into
/// <c>status.import</c>. An import that the spec no longer asks for is cancelled before another one begins.
/// </summary>
/// <param name="Status">Null: there is no import or export.</param>
/// <param name="Order">Null: the agent gets none.</param>
internal sealed record ImportPlan(ImportStatus? Status, ImportOrder? Order)
{
    public const string OrderKey = "import.json";

    /// <summary>Reason of the event that says what stays on the other server.</summary>
    public const string LeftBehind = "ImportLeftBehind";

    /// <summary>The most findings or warnings in the status, because the API server limits the size of an object.</summary>
    private const int MostListed = 200;

    /// <summary>A refused start has changed nothing, so it is retried: the user may have fixed the source or the Secret.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    /// <summary>How long a cancel that nobody can withdraw may hold up a deletion, or the next import.</summary>
    private static readonly TimeSpan CancelLimit = TimeSpan.FromMinutes(2);

    /// <summary>Whether the primary owes an answer, for which it must be awake.</summary>
    public bool AwaitsAnswer => Order is not null && (!Status!.IsAnswered || Order.VerifyRequest is not null);

    /// <summary>Whether the other server may have a slot or a subscription, or is about to.</summary>
    public bool IsUnfinished => Order is { Goal: not ImportGoal.Check } && !Status!.IsSettled;

    /// <summary>
    /// Whether PostgreSQL needs <c>wal_level=logical</c>. It does with any logical order, so no later goal needs a restart.
    /// </summary>
    public bool NeedsLogical => Order is { Method: ImportMethod.Logical };

    /// <summary>Whether the order stays out of the ConfigMap, because a pod would begin it with the server of another Secret.</summary>
    private bool IsWithheld { get; init; }

    /// <summary>The order as it is written to the ConfigMap, or null if there is none or it is withheld.</summary>
    private string? Handed => IsWithheld ? null : Order?.ToJson();

    private string Hash => PodParts.Hash(Handed ?? "");

    /// <summary>Decides the import's status and order. Call it only once in a plan, because it may add an event.</summary>
    public static ImportPlan Of(PlanDraft draft)
    {
        var (spec, isExport) = (draft.Spec.Export ?? draft.Spec.Bootstrap.Import, draft.Spec.Export is not null);
        bool isDeleted = draft.Cluster.Metadata.DeletionTimestamp is not null;
        var primary = draft.Snapshot.Reports.GetValueOrDefault(draft.OldStatus.Primary ?? "")?.Compute;
        var old = draft.OldStatus.Import is { } known ? Observe(known, primary?.Import) : null;
        if (draft.Spec.Paused && !isDeleted)
        {
            return new(old, null);
        }

        if (old is not null && spec?.IsSubjectOf(old, isExport) == true && !isDeleted)
        {
            // After an in-place restore the volume may be empty again, and must not be filled again unasked.
            return old.VolumeId == draft.VolumeId ? Steer(draft, spec, old) : new(old, null);
        }

        // The spec no longer asks for an import that is under way, so that import is cancelled.
        if (old is { IsSettled: false } && old.VolumeId == draft.VolumeId && draft.OldStatus.ComputeGeneration is not null)
        {
            var cancel = Ordered(old, ImportGoal.Cancel, "", draft.Snapshot.Now);
            bool hasAgent = !isDeleted || draft.ComputePods.Any(p => p.IsLiving());

            // A cluster that stays must first drop a slot of its own: PostgreSQL would not start with it at a lower wal_level.
            bool isOwed = !isDeleted && !cancel.Status!.IsAnswered;
            if (hasAgent && (isOwed || draft.Waits(cancel.Status!.Since + CancelLimit - draft.Snapshot.Now)))
            {
                return cancel;
            }

            draft.Event(LeftBehind, old.LeftBehind().ReplaceLineEndings(" "), warning: true);
        }

        if (spec is null || isDeleted || draft.OldStatus.Restoring is not null || draft.IsFollowing)
        {
            return new(null, null);
        }

        var first = new ImportOrder
        {
            Id = spec.OrderId(isExport, draft.VolumeId),
            Direction = isExport ? ImportDirection.Export : ImportDirection.Import,
            Method = Enum.Parse<ImportMethod>(spec.Method ?? nameof(ImportMethod.Logical)),
        };

        // A cluster that has lost its status cannot tell whether an earlier volume has already done this import. It is marked as begun, so
        // the agent continues only what the volume itself records, and starts nothing anew.
        bool mayBeMet = draft is { OldStatus.Import: null, StorageGeneration: > 1 } && spec.Goal != nameof(ImportGoal.Check)
            && draft.OldStatus is { VolumeId: null } or { Phase: Adoption.ClusterAdoption.Adopting };
        var status = ImportStatus.Of(first) with { VolumeId = draft.VolumeId, Reached = mayBeMet ? nameof(ImportMilestone.Begun) : null };
        return Steer(draft, spec, status);
    }

    /// <summary>Adds the order to the cluster's ConfigMap, and makes the kubelets renew the mounts that have an older one.</summary>
    public void Hand(PlanDraft draft, V1ConfigMap config)
    {
        if (Handed is { } order)
        {
            config.Data[OrderKey] = order;
        }

        draft.Apply(config);
        foreach (var pod in draft.ComputePods.Concat(draft.Replicas).Where(p => p.IsLiving() && ImportParts.IsMounted(p)))
        {
            if (pod.Metadata.Annotation(ImportParts.OrderAnnotation) != Hash)
            {
                draft.Steps.Add(new PlanStep.AnnotatePod(
                    ObjectKey.Of(pod), new Dictionary<string, string> { [ImportParts.OrderAnnotation] = Hash }, "its order has changed"));
            }
        }
    }

    /// <summary>Gives a new primary or replica the Secret and the order.</summary>
    public void AddTo(V1Pod pod)
    {
        if (Order is not null)
        {
            ImportParts.Mount(pod, Status!.SecretName!, OrderKey, Hash);
        }
    }

    /// <summary>
    /// Whether a pod mounts the Secret that the order needs. A pod is not replaced for a Secret that is no longer needed.
    /// </summary>
    public bool Fits(V1Pod pod) => Order is null || ImportParts.IsMounted(pod, Status!.SecretName);

    /// <summary>A refusal stays while its check is repeated, so that the conditions do not flap.</summary>
    private static ImportStatus Observe(ImportStatus old, ImportReport? report)
    {
        bool isRechecked = old.Phase == ImportPhases.Refused && report?.Phase == ImportPhases.Checking;
        return isRechecked ? old : old.With(report is null ? null : report with
        {
            Findings = report.Findings?.OrderBy(finding => !finding.Blocks).Take(MostListed).ToList(),
            Warnings = report.Warnings?.Take(MostListed).ToList(),
        });
    }

    /// <summary>Builds the order that moves an import towards the spec's goal. <c>spec.promote</c> counts as a cutover.</summary>
    private static ImportPlan Steer(PlanDraft draft, ImportSpec spec, ImportStatus old)
    {
        var goal = Enum.Parse<ImportGoal>(spec.Goal ?? nameof(ImportGoal.Follow));
        goal = goal == ImportGoal.Follow && !old.IsExport && draft.Spec.Promote is not null ? ImportGoal.Cutover : goal;
        bool isRepeated = old is { Phase: ImportPhases.Refused, IsAnswered: true } && goal is ImportGoal.Follow or ImportGoal.Cutover
            && draft.OldStatus.Restoring is null && !draft.Waits(old.Since + RetryAfter - draft.Snapshot.Now);
        string asked = $"{spec.Request}/{(spec.Reverse == true ? "reverse" : "")}";
        var plan = Ordered(old with { SecretName = spec.SecretName }, goal, asked, draft.Snapshot.Now, isRepeated);
        string own = $"{Names.ReadWriteService(draft.Name)}.{draft.Cluster.Metadata.NamespaceProperty}.svc:{Ports.Postgres}";
        return plan with
        {
            // A physical import's order is never withheld, because a new pod without it would create an empty database.
            IsWithheld = old is { IsPhysical: false, Phase: ImportPhases.Checking or ImportPhases.Checked or ImportPhases.Refused }
                && goal != ImportGoal.Cancel && draft.ComputePods.Concat(draft.Replicas)
                    .Any(p => p.IsLiving() && ImportParts.IsMounted(p) && !ImportParts.IsMounted(p, spec.SecretName)),
            Order = plan.Order! with
            {
                Databases = spec.Databases?.ToList(),
                Skip = spec.Skip?.ToList(),
                Reverse = spec.Reverse == true,
                RefusedRequest = plan.Status!.RefusedRequest,
                ClusterAddress = spec.Address ?? own,
                VerifyRequest = old.Verification?.Request == spec.VerifyRequest || old.IsCopying ? null : spec.VerifyRequest,
            },
        };
    }

    /// <summary>
    /// Builds an order, with a new request if the goal or the user's request has changed. A request has the form "ASKED/GOAL/SERIAL". The
    /// serial number makes a return to an earlier goal a new request too.
    /// </summary>
    private static ImportPlan Ordered(ImportStatus status, ImportGoal goal, string asked, DateTime now, bool isRepeated = false)
    {
        string prefix = $"{asked}/{goal}/";
        if (isRepeated || status.Request?.StartsWith(prefix, StringComparison.Ordinal) != true)
        {
            _ = int.TryParse(status.Request?.Split('/')[^1], CultureInfo.InvariantCulture, out int serial);
            status = status with { Request = string.Create(CultureInfo.InvariantCulture, $"{prefix}{serial + 1}"), Since = now };
        }

        return new(status, new ImportOrder
        {
            Id = status.Id!,
            Direction = Enum.Parse<ImportDirection>(status.Direction!),
            Method = Enum.Parse<ImportMethod>(status.Method!),
            Goal = goal,
            Request = status.Request,
            Reached = status.Milestone,
        });
    }
}
