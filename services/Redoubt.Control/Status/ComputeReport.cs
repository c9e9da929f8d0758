using System.Text.Json.Serialization;
using Redoubt.Control.Imports;
using Redoubt.Control.Postgres;

namespace Redoubt.Control.Status;

/// <summary>The <c>/status</c> document of a compute. A member that the compute's release does not know yet is null or 0.</summary>
public sealed record ComputeReport
{
    public string? Name { get; init; }

    /// <summary>One of <see cref="ProcessRoles"/>.</summary>
    public string? Role { get; init; }

    /// <summary>One of <see cref="ProcessStates"/>.</summary>
    public string? State { get; init; }

    /// <summary>What the compute waits for, or what is wrong; empty when all is well.</summary>
    public string? Message { get; init; }

    /// <summary>True while the compute's start or its commits wait for a quorum of storage copies; otherwise null.</summary>
    public bool? AwaitsQuorum { get; init; }

    /// <summary>For a point-in-time replica whose point is too old: the earliest LSN that it could show.</summary>
    public string? EarliestLsn { get; init; }

    /// <summary>The writer's epoch.</summary>
    public long Epoch { get; init; }

    /// <summary>Volume durable LSN, as last known; null while it is unknown.</summary>
    public string? Vdl { get; init; }

    /// <summary>Replica only: the LSN up to which it has replayed WAL.</summary>
    public string? ReplayLsn { get; init; }

    /// <summary>Replica only: durable WAL that it has not replayed, in bytes.</summary>
    public long? LagBytes { get; init; }

    /// <summary>Replica only: replication lag by commit times, in milliseconds.</summary>
    public double? LagMs { get; init; }

    /// <summary>Replica only: one of <see cref="PromotionStates"/>; null while none applies.</summary>
    public string? Promotion { get; init; }

    /// <summary>Replica only: a random text of this process that every order must sign; null when it takes no orders.</summary>
    public string? OrderNonce { get; init; }

    /// <summary>The archive that a standby cluster follows; null in other clusters.</summary>
    public FollowReport? Follow { get; init; }

    /// <summary>Null on a replica, in a cluster that never had a peer, and until the volume is read.</summary>
    public Peers.PeerStatus? Peer { get; init; }

    /// <summary>Primary only: the answer to its <see cref="ImportOrder"/>; null without one.</summary>
    public ImportReport? Import { get; init; }

    /// <summary>Primary only: the major upgrade that its volume is going through, or went through last; null without one.</summary>
    public Upgrades.UpgradeReport? Upgrade { get; init; }

    /// <summary>Primary only: whether C's <c>char</c> is signed on the compute's CPU. A major upgrade must record that.</summary>
    public bool? CharIsSigned { get; init; }

    /// <summary>The CPU architecture that its volume needs, <c>amd64</c> or <c>arm64</c>; null: any, or not known.</summary>
    public string? Architecture { get; init; }

    /// <summary>Primary only: the names of its replication slots, also while it sleeps; null while it starts.</summary>
    public IReadOnlyList<string>? Slots { get; init; }

    /// <summary>Primary only: how long it has slept, in milliseconds; null while it is awake.</summary>
    public long? SleepingMs { get; init; }

    /// <summary>Primary only: what keeps it from sleeping; null when nothing does, or it never sleeps.</summary>
    public string? KeptAwakeBy { get; init; }

    /// <summary>True once a primary that stops for good has drained its gateways: a successor may fence it. Otherwise null.</summary>
    public bool? Drained { get; init; }

    /// <summary>True while a primary may have unlogged tables that only its own disk holds. Otherwise null.</summary>
    public bool? UnsavedUnlogged { get; init; }

    /// <summary>Process id of the postmaster; 0 while there is none.</summary>
    public int PostgresPid { get; init; }

    /// <summary>How long each stage of the last start took, in milliseconds, by the stage's name.</summary>
    public IReadOnlyDictionary<string, long>? StartedMs { get; init; }

    /// <summary>Parameters whose new value needs a restart of PostgreSQL.</summary>
    public IReadOnlyList<string>? PendingRestart { get; init; }

    /// <summary>Parameters that are not in force.</summary>
    public IReadOnlyList<RejectedParameter>? ParametersRejected { get; init; }

    /// <summary>A sentence for each parameter that is accepted but does not have its usual effect.</summary>
    public IReadOnlyList<string>? ParameterWarnings { get; init; }

    /// <summary>A sentence for each feature that is off because pgshim does not find what it needs in this build of PostgreSQL.</summary>
    public IReadOnlyList<string>? DisabledFeatures { get; init; }

    /// <summary>Primary only: the subscriptions that a restored copy holds back; null until the agent has checked.</summary>
    public IReadOnlyList<HeldSubscription>? HeldSubscriptions { get; init; }

    /// <summary>Primary only: the databases in which a collation's version has changed; null until it has checked.</summary>
    public IReadOnlyList<CollationMismatch>? CollationMismatches { get; init; }

    /// <summary>SHA-256 of the parameters file that was checked last, in hexadecimal digits.</summary>
    public string? ParametersHash { get; init; }

    /// <summary>Why passwords could not be set, or the configuration could not be reloaded; empty otherwise.</summary>
    public string? AdministrationProblem { get; init; }

    /// <summary>Which declared roles, databases and extensions are not as declared, and why; empty otherwise.</summary>
    public string? DeclarationProblem { get; init; }

    /// <summary>Primary only: when the agent read the declarations that it last applied. It is omitted before the first time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? DeclarationsReadAt { get; init; }

    /// <summary>Primary only: each declaration that has failed, or whose object SQL has dropped. It is omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? DeclarationsMissing { get; init; }

    /// <summary>Primary only: a clause for each password or declared object that SQL has changed. It is omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ChangedBySql { get; init; }

    /// <summary>Why a branch admits no clients: the error of its script, with the line number. It is omitted if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScriptError { get; init; }

    /// <summary>Why the given server certificate is not in use; empty otherwise.</summary>
    public string? TlsProblem { get; init; }

    /// <summary>Which custom queries or files of them fail, and why. It is omitted if none does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CustomMetricsProblem { get; init; }

    /// <summary>Primary only: why commits wait for synchronous standbys; empty when they do not.</summary>
    public string? StandbyProblem { get; init; }

    /// <summary>PostgreSQL's last termination message: its exit status and last FATAL or PANIC; empty before the first.</summary>
    public string? LastWords { get; init; }

    /// <summary>Bytes of WAL sent to all copies since the process started.</summary>
    public long LogBytesSent { get; init; }

    /// <summary>Bytes of pages received since the process started.</summary>
    public long PageBytesReceived { get; init; }

    /// <summary>Primary only: its WAL stream to each segment.</summary>
    public IReadOnlyList<StreamReport>? Segments { get; init; }

    /// <summary>Always true. The operator of release 0.4.0 reads it.</summary>
    public bool? KnowsPageCopies { get; init; }
}
