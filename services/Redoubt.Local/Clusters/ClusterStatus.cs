using System.Text.Json.Serialization;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>What <c>status -o json</c> prints.</summary>
public sealed record ClusterStatus
{
    /// <summary>Name of the cluster.</summary>
    public required string Name { get; init; }

    /// <summary><c>Stopped</c>, <c>Starting</c>, <c>Ready</c>, <c>Sleeping</c>, <c>Degraded</c> (serves, but a copy is missing or behind), <c>Unavailable</c>, <c>Failed</c>.</summary>
    public required string Phase { get; init; }

    /// <summary>Why it is not Ready, for people.</summary>
    public string? Message { get; init => field = value is null ? null : CommandName.AsTyped(value); }

    /// <summary>The writer's epoch.</summary>
    public ulong Epoch { get; init; }

    /// <summary>Volume durable LSN.</summary>
    public string? Vdl { get; init; }

    /// <summary>Process id of the supervisor; null when it does not run.</summary>
    public int? SupervisorPid { get; init; }

    /// <summary>Major version of PostgreSQL.</summary>
    public int Postgres { get; init; }

    /// <summary>Copies of everything.</summary>
    public int Copies { get; init; }

    /// <summary>Copies a record needs.</summary>
    public int WriteQuorum { get; init; }

    /// <summary>Copies a recovery needs.</summary>
    public int ReadQuorum { get; init; }

    /// <summary>Protection groups.</summary>
    public int Groups { get; init; }

    /// <summary>One of <see cref="Losses"/>; null while the cluster is stopped.</summary>
    public string? Survives { get; init; }

    /// <summary>The pool that its copies are in, or move to; null: none.</summary>
    public string? StoragePool { get; init; }

    /// <summary>Null while every copy holds every page, and shall.</summary>
    public Control.Resources.PageLayoutStatus? PageLayout { get; init; }

    /// <summary>Connection URIs.</summary>
    public Addresses? Endpoints { get; init; }

    /// <summary>Every process.</summary>
    public IReadOnlyList<Member> Processes { get; init; } = [];

    /// <summary>Null while it has never had a peer, or is stopped.</summary>
    public Control.Peers.PeerStatus? Peer { get; init; }

    /// <summary>Null while there is no branch.</summary>
    public BranchesStatus? Branches { get; init; }

    /// <summary>Null while there is no change stream.</summary>
    public IReadOnlyList<StreamListing>? Streams { get; init; }

    /// <summary>Null while there has been no import or export.</summary>
    public Control.Imports.ImportStatus? Import { get; init; }

    /// <summary>Null while no major upgrade is under way and no earlier volume is kept.</summary>
    public UpgradeStatus? Upgrade { get; init; }

    /// <summary>Bytes between compute and storage since compute started.</summary>
    public Traffic? Network { get; init; }

    /// <summary>The branches, snapshots and unarchived WAL that are lost, or that a running copy lacks; null: none.</summary>
    public IReadOnlyList<Control.Resources.HoldingStatus>? Incomplete { get; init; }

    /// <summary>How far back the cluster reaches; null while storage does not say.</summary>
    public Control.Resources.HistoryStatus? History { get; init; }

    /// <summary>Null while pooling is off.</summary>
    public Control.Resources.PoolingStatus? Pooling { get; init; }

    /// <summary>Null while all reads are to go to the primary.</summary>
    public Control.Resources.ReadsStatus? Reads { get; init; }

    /// <summary>Where a client connects unless it asks for a replica: the gateway if there is one. It serves no standby cluster.</summary>
    internal string? DefaultUri => (Processes is [{ Role: ProcessRoles.Primary }, ..] ? Endpoints?.Gateway : null) ?? Endpoints?.Primary;

    /// <summary>This status with URIs that log in.</summary>
    internal ClusterStatus With(ClusterLogins logins)
    {
        var (at, password) = (Endpoints!, logins.Shown);
        return this with
        {
            Endpoints = new(In(at.Primary), [.. at.Replicas.Select(uri => In(uri)!)], In(at.Rw), In(at.Ro), at.Database)
            {
                Gateway = In(at.Gateway),
                PassFile = logins.PassFile,
            },
            Processes = [.. Processes.Select(process => process with { Uri = In(process.Uri) })],
        };

        string? In(string? uri) => uri is null ? null : LocalDatabase.As(uri, ClusterLogins.Superuser, password);
    }

    /// <summary>Where clients connect: the primary, each replica, and the two that stay the same whatever becomes of them: the primary, and reads spread over the replicas.</summary>
    /// <remarks>These URIs name the database <c>postgres</c>, as scripts expect; <c>Database</c> is the application's, if there is one.</remarks>
    public sealed record Addresses(string? Primary, IReadOnlyList<string> Replicas, string? Rw = null, string? Ro = null, string? Database = null)
    {
        /// <summary>The gateway, whose sessions outlive the primary; null: there is none.</summary>
        public string? Gateway { get; init; }

        /// <summary>libpq's password file for these URIs; null: they need none.</summary>
        public string? PassFile { get; init; }

        /// <summary>One of these URIs as people are shown it: with the application's database.</summary>
        public string? Shown(string? uri) => uri is null ? null : LocalDatabase.InDatabase(uri, Database, PassFile);
    }

    /// <summary>Bytes of log sent to all copies, bytes of pages received.</summary>
    public sealed record Traffic(long LogBytesSent, long PageBytesReceived);

    /// <summary>One copy of one protection group.</summary>
    public sealed record Segment(uint Group, string Scl, string AppliedLsn, string State, string? Message, HydrationReport? Hydrating = null, ArchiveState? Archive = null)
    {
        /// <summary>Which pages it holds; null in a volume that cannot be divided.</summary>
        public ShardsReport? Shards { get; init; }

        /// <summary>The primary has no stream to it.</summary>
        internal bool IsCutOff { get; init; }
    }

    /// <summary>The archive of the group, as the copy knows it: end of its log, whether the copy writes it, since when log waits for it, why it does not get on, and what can be restored.</summary>
    public sealed record ArchiveState(string End, bool IsWriter, long LagMs, string? Problem, long? EstimatedRestoreSeconds = null, WindowReport? Window = null)
    {
        /// <summary>Storage refuses the archive, because it is of another history, database or key.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsMismatch { get; init; }
    }

    /// <summary>One process.</summary>
    public sealed record Member
    {
        /// <summary>Such as <c>storage-0</c>.</summary>
        public required string Name { get; init; }

        /// <summary><c>primary</c>, <c>replica</c>, <c>storage</c>, <c>gateway</c>, <c>stream</c>, <c>reader</c>; <c>branch</c> in <see cref="ClusterStatus.Branches"/>.</summary>
        public required string Role { get; init; }

        /// <summary>Major version of a branch whose version is not the cluster's.</summary>
        public int? Postgres { get; init; }

        /// <summary>Zone of storage.</summary>
        public string? Zone { get; init; }

        /// <summary>Of a storage copy in a pool: its node, whose <see cref="Pid"/> it shows.</summary>
        public string? Node { get; init; }

        /// <summary>Process id.</summary>
        public int? Pid { get; init; }

        /// <summary>Process id of the postmaster, of compute.</summary>
        public int? PostgresPid { get; init; }

        /// <summary><c>ready</c>, or what it does instead.</summary>
        public required string State { get; init; }

        /// <summary>Why, for people.</summary>
        public string? Message { get; init; }

        /// <summary>Starts after the first.</summary>
        public int Restarts { get; init; }

        /// <summary>Its folder.</summary>
        public required string DataDir { get; init; }

        /// <summary>Its metrics.</summary>
        public string? Metrics { get; init; }

        /// <summary>Connection URI of a replica or of the gateway.</summary>
        public string? Uri { get; init; }

        /// <summary>Clients that have logged in to the gateway.</summary>
        public int? Sessions { get; init; }

        /// <summary>How long the primary has slept, ms; null while it is awake.</summary>
        public long? SleepingMs { get; init; }

        /// <summary>What keeps the primary from sleeping.</summary>
        public string? KeptAwakeBy { get; init; }

        /// <summary>The moment that a replica shows, an LSN or a time; null: it follows the primary.</summary>
        public string? AsOf { get; init; }

        /// <summary>Up to where a replica has replayed the log.</summary>
        public string? ReplayLsn { get; init; }

        /// <summary>Durable log that a replica has not replayed, bytes.</summary>
        public long? LagBytes { get; init; }

        /// <summary>How far a replica is behind, by the times of commits, ms.</summary>
        public double? LagMs { get; init; }

        /// <summary>The archive that compute follows instead of having a primary.</summary>
        public FollowReport? Follows { get; init; }

        /// <summary>gRPC address of storage.</summary>
        public string? Endpoint { get; init; }

        /// <summary>What storage holds.</summary>
        public IReadOnlyList<Segment>? Segments { get; init; }

        /// <summary>Progress of storage in the state <c>restoring</c>.</summary>
        public SeedingReport? Seeding { get; init; }

        /// <summary>The branches in storage.</summary>
        public BranchesReport? Branches { get; init; }

        /// <summary>True while storage has yet to get a branch or a snapshot; else null.</summary>
        public bool? LacksHoldings { get; init; }

        /// <summary>Room on the disk of storage.</summary>
        public DiskReport? Disk { get; init; }

        /// <summary>Parameters that compute did not take.</summary>
        public IReadOnlyList<RejectedParameter>? ParametersRejected { get; init; }

        /// <summary>A sentence for each parameter that compute took and that does not have its usual effect.</summary>
        public IReadOnlyList<string>? ParameterWarnings { get; init; }

        /// <summary>A sentence for each feature that is off because pgshim does not find what it needs in this build of PostgreSQL.</summary>
        public IReadOnlyList<string>? DisabledFeatures { get; init; }

        /// <inheritdoc cref="ComputeReport.DeclarationsReadAt"/>
        public DateTimeOffset? DeclarationsReadAt { get; init; }

        /// <inheritdoc cref="ComputeReport.DeclarationsMissing"/>
        public IReadOnlyList<string>? DeclarationsMissing { get; init; }

        /// <inheritdoc cref="ComputeReport.ChangedBySql"/>
        public IReadOnlyList<string>? ChangedBySql { get; init; }

        /// <inheritdoc cref="ComputeReport.AwaitsQuorum"/>
        public bool? AwaitsQuorum { get; init; }

        /// <summary>Why the primary's commits wait for synchronous standbys.</summary>
        public string? StandbyProblem { get; init; }

        /// <summary>The subscriptions that the primary of a copy holds back.</summary>
        public IReadOnlyList<HeldSubscription>? HeldSubscriptions { get; init; }

        /// <summary>The databases in which the primary has found a collation whose version has changed.</summary>
        public IReadOnlyList<CollationMismatch>? CollationMismatches { get; init; }

        /// <summary>SHA-256 of the parameters file that compute has judged, in hexadecimal digits.</summary>
        public string? ParametersHash { get; init; }

        /// <summary>Whether it is a storage process that exits instead of starting: one that answers has segments.</summary>
        internal bool CannotStart => this is { State: ProcessStates.Failed, Segments.Count: 0 };

        /// <summary>What the last start took, of compute: milliseconds by stage.</summary>
        public IReadOnlyDictionary<string, double>? StartedMs { get; init; }
    }
}
