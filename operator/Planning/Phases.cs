using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Planning;

/// <summary>The short words that <c>kubectl get</c> shows; the sentences are in the status' message and in the conditions.</summary>
public static class Phases
{
    private static readonly Dictionary<string, string> Words = new()
    {
        ["AdministrationFailed"] = "passwords",
        ["AllVolumesLost"] = "volumes lost",
        ["ApplyFailed"] = "refused",
        ["ArchiveBehind"] = "archive",
        ["ArchiveMismatch"] = "archive",
        ["ArchiveNotRestorable"] = "archive",
        ["ArchiveUnchecked"] = "archive",
        ["AuthorityDamaged"] = "certificates",
        ["ComputeFails"] = "PostgreSQL",
        ["ComputeNotReady"] = "PostgreSQL",
        ["ComputeSilent"] = "PostgreSQL",
        ["ContainerNotCreated"] = "container",
        ["CopySlow"] = "slow copy",
        ["CrashLoop"] = "crash loop",
        ["DeclarationFailed"] = "databases",
        [Extensions.ExtensionPlan.Unavailable] = "extensions",
        ["FollowBehind"] = "archive",
        ["FollowSuperseded"] = "archive",
        [PeerPlan.Diverged] = "peer",
        [PeerPlan.Refused] = "peer",
        ["GatewayUnavailable"] = "gateway",
        ["GatewayUnreachable"] = "gateway",
        ["ImagePullFailed"] = "image",
        [Imports.ImportHealth.CutoverRefused] = "import",
        [Imports.ImportHealth.Failed] = "import",
        [Imports.ImportHealth.Refused] = "import",
        [Imports.ImportHealth.Stalled] = "import",
        [InventoryPlan.Incomplete] = "holders",
        [InventoryPlan.Lost] = "data lost",
        ["LimitRange"] = "limits",
        ["NameTaken"] = "name taken",
        ["NamespaceTerminating"] = "namespace",
        ["NodeLost"] = "node",
        ["NodeNotReady"] = "node",
        ["NodeStarved"] = "node",
        ["NotReady"] = "PostgreSQL",
        ["OperatorForbidden"] = "permissions",
        [PageLayoutPlan.Invalid] = "pages",
        [PageLayoutPlan.NoHolder] = "pages",
        [PageLayoutPlan.OneHolder] = "pages",
        ["ParametersInvalid"] = "parameters",
        [Access.OwnPasswords.Missing] = "passwords",
        [Access.RoleSecretsPlan.Invalid] = "passwords",
        [Access.ExtraServicesPlan.Invalid] = "service",
        ["Placement"] = "placement",
        ["Paused"] = "paused",
        ["PodMetadataInvalid"] = "labels",
        ["PodNotStarted"] = "container",
        ["PodSecurity"] = "pod security",
        [PointInTimePlan.Failed] = "replica",
        ["QuotaExceeded"] = "quota",
        [OldReleasePlan.TooOld] = "old release",
        ["RestoreFailed"] = "restore",
        ["RestoreDiffers"] = "restore",
        ["ReplicaFails"] = "replica",
        ["RetainedVolumesDiffer"] = "old volumes",
        [Origins.OriginPlan.Differs] = "old volumes",
        [Origins.StartOverPlan.DataExists] = "old data",
        ["SegmentFailed"] = "segments",
        ["SegmentsIncomplete"] = "segments",
        ["ServerError"] = "API server",
        ["ServerCertificate"] = "certificates",
        ["StandbyMissing"] = "commits wait",
        ["StorageClassMissing"] = "storage class",
        ["Unfit"] = "scheduling",
        ["Unschedulable"] = "scheduling",
        [Control.Resources.UpgradeStatus.BlockedReason] = "upgrade",
        [Control.Resources.UpgradeStatus.ConsentReason] = "upgrade",
        [Control.Resources.UpgradeStatus.FailedReason] = "upgrade",
        [Control.Resources.UpgradeStatus.LoweredReason] = "version",
        ["VolumeCannotGrow"] = "size",
        ["VolumeDeletionHeld"] = "volume",
        ["VolumeLimitReached"] = "size",
        ["VolumeLost"] = "volume",
        ["VolumeNotMade"] = "volume",
        ["VolumeResizeFailed"] = "size",
        [Moves.MovePlan.TooSmall] = "size",
        [TenantPlan.Refused] = "pool",
        [TenantPlan.Unserved] = "pool",
        ["MoveStalled"] = "network",
        ["VolumeResizesUsedUp"] = "size",
        [KeptClaims.NotArchived] = "archive",
        ["WebhookRefused"] = "webhook",
        [Control.Resources.RolloutReasons.WindowInvalid] = "window",
    };

    private const string Unknown = "see describe";

    /// <summary>All words that there are for reasons.</summary>
    public static IEnumerable<string> AllWords => Words.Values.Distinct();

    /// <summary>The word for the reason of a problem.</summary>
    public static string WordFor(string reason) => Words.GetValueOrDefault(reason, Unknown);

    /// <summary>The phase of a state and its reason.</summary>
    public static string Of(string state, string reason) => $"{state}: {WordFor(reason)}";
}
