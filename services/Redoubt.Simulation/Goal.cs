namespace Redoubt.Simulation;

/// <summary>
/// Coverage goals: situations that a campaign must reach. Those named <c>Fault…</c> are also points at which faults are injected.
/// </summary>
public enum Goal
{
    /// <summary>An emptied disk became a member.</summary>
    DiskReplaced,

    /// <summary>A process at another address became a member while the one before ran.</summary>
    CopyMoved,

    /// <summary>A joint configuration ended with the old set.</summary>
    ChangeGivenUp,

    /// <summary>The issuer rebuilt its lost record from the copies.</summary>
    RecordRebuilt,

    /// <summary>A writer opened the volume under a joint configuration.</summary>
    JointRecovery,

    /// <summary>A record became durable under a joint configuration.</summary>
    JointCommit,

    /// <summary>A copy refused a call for its generation.</summary>
    GenerationRefused,

    /// <summary>A learner answered a writer.</summary>
    LearnerAnswered,

    /// <summary>A replaced disk that did not know it gave a writer its vote.</summary>
    ReplacedDiskVoted,

    /// <summary>A writer acknowledged log after a newer one had been started.</summary>
    TwoWriters,

    /// <summary>A writer lost its lease.</summary>
    LeaseLost,

    /// <summary>A partition was drawn link by link.</summary>
    Partition,

    /// <summary>A copy knew that it lacked log that it had acknowledged.</summary>
    DamagedCopyAnswered,

    /// <summary>One disk was put back while the volume was in use.</summary>
    DiskPutBack,

    /// <summary>The issuer made members of disks that were put back.</summary>
    VolumeRestored,

    /// <summary>A fault right after a copy granted an epoch.</summary>
    FaultAfterGrant,

    /// <summary>A fault right after a copy stored a truncation.</summary>
    FaultAfterTruncation,

    /// <summary>A fault right after the issuer stored a configuration.</summary>
    FaultAfterIssue,

    /// <summary>A fault between two groups of a process that stores a configuration.</summary>
    FaultBetweenGroups,

    /// <summary>A fault between a snapshot's look at the copies and its pin.</summary>
    FaultBeforePin,

    /// <summary>A branch was made of a branch. This and the following goals need <see cref="Profile.Branches"/>.</summary>
    BranchOfBranch,

    /// <summary>A branch was made of one that never had a writer.</summary>
    BranchOfUnopened,

    /// <summary>A branch was made of a snapshot.</summary>
    BranchOfPast,

    /// <summary>A branch was reset.</summary>
    BranchReset,

    /// <summary>A branch with children was deleted.</summary>
    ParentDeleted,

    /// <summary>A copy removed the folder of a deleted branch.</summary>
    BranchRemoved,

    /// <summary>A branch got its first writer while a copy was down.</summary>
    BranchOpenedWithCopyDown,

    /// <summary>A writer opened a branch under a joint configuration.</summary>
    BranchOpenedJoint,

    /// <summary>A copy opened a branch by itself, to join or to catch up.</summary>
    BranchOpenedInBackground,

    /// <summary>A replacement disk joined a branch without a folder.</summary>
    BranchJoinedUnopened,

    /// <summary>A disk that had lost a branch's folder joined the branch again.</summary>
    BranchFolderRejoined,

    /// <summary>A copy of a branch was rebuilt from a peer's pages.</summary>
    BranchRebuilt,

    /// <summary>A branch was made at the earliest point that a refusal had named.</summary>
    BranchAtEarliestPoint,

    /// <summary>A copy applied its parent's WAL to a branch that begins above its pin.</summary>
    BranchAboveItsPin,

    /// <summary>A copy refused the counters at the start of its trimmed WAL.</summary>
    CountersRefused,

    /// <summary>A request whose outcome was open took effect.</summary>
    OpenRequestKept,

    /// <summary>A request whose outcome was open was given up.</summary>
    OpenRequestGivenUp,

    /// <summary>A copy gave up a shard. This and the following goals need <see cref="Profile.Shards"/>.</summary>
    ShardDropped,

    /// <summary>A copy joined its shard with another one's.</summary>
    ShardsMerged,

    /// <summary>A copy refused a page of another shard.</summary>
    ForeignPageRefused,

    /// <summary>A zone and one more disk were lost at once.</summary>
    ZoneAndOneLost,

    /// <summary>A copy removed WAL that a third holder had not flushed.</summary>
    HolderLeftBehind,

    /// <summary>A read fetched pages of a remote base. This and the following goals need <see cref="Profile.Restores"/>.</summary>
    FetchedForRoot,

    /// <summary>A branch's read fetched pages of its root's base.</summary>
    FetchedForBranch,

    /// <summary>A read at a pin fetched pages.</summary>
    FetchedAtPin,

    /// <summary>The source answered a fetch after the base had ended.</summary>
    FetchedAfterTheEnd,

    /// <summary>A read was refused because the source did not answer.</summary>
    RefusedWithoutSource,

    /// <summary>The last page was copied during a scan.</summary>
    BaseEndedInScan,

    /// <summary>A store with a remote base had a cut below its horizon.</summary>
    CutKeptOverBase,

    /// <summary>A process died while it stored the cursor or ended the base.</summary>
    CrashWhileCopying,

    /// <summary>An empty disk was seeded after the volume had been written.</summary>
    SeededAgain,

    /// <summary>An empty disk found no source, and was left to a rebuild.</summary>
    StartedWithoutSource,

    /// <summary>Retention deleted an object of a base backup. This and the following goals need <see cref="Profile.Archives"/>.</summary>
    PackDeleted,

    /// <summary>A manifest replaced another one of the same LSN.</summary>
    ManifestReplaced,

    /// <summary>A base backup was published without a confirmation.</summary>
    BaseUnconfirmed,

    /// <summary>The writer of a base backup read a wrong page.</summary>
    WrongPageRead,

    /// <summary>The store lost an object of a base backup.</summary>
    PackLost,

    /// <summary>The store carried out a request long after it had reported a failure.</summary>
    LateRequest,

    /// <summary>A copy moved to a node that it had left. This and the following goals need <see cref="Profile.Pools"/>.</summary>
    CopyReturned,

    /// <summary>A copy moved to a node that another copy of its volume had left.</summary>
    AddressTakenOver,

    /// <summary>A copy moved off a node that never started again.</summary>
    LostNodeDrained,

    /// <summary>Copies of two volumes moved at once.</summary>
    MovesTogether,

    /// <summary>A roll restarted a node that had tenants.</summary>
    NodeRolled,

    /// <summary>A copy closed its log files although it had a writer.</summary>
    ParkedUnderWriter,
}
