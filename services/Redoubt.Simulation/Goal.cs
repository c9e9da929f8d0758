namespace Redoubt.Simulation;

/// <summary>
/// Coverage goals: situations that a campaign must reach. Those named <c>Fault…</c> are also points at which faults are injected.
/// </summary>
public enum Goal
{
    /// <summary>An emptied disk became a member.</summary>
    DiskReplaced,

    /// <summary>A process at another address became a member while the copy's previous process still ran.</summary>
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

    /// <summary>A disk that did not know that it had been replaced gave a writer its vote.</summary>
    ReplacedDiskVoted,

    /// <summary>A writer acknowledged WAL after a newer writer had been started.</summary>
    TwoWriters,

    /// <summary>A writer lost its lease.</summary>
    LeaseLost,

    /// <summary>A network partition was chosen link by link.</summary>
    Partition,

    /// <summary>A copy knew that it lacked WAL that it had acknowledged.</summary>
    DamagedCopyAnswered,

    /// <summary>One disk was restored from an older snapshot while the volume was in use.</summary>
    DiskPutBack,

    /// <summary>The issuer made a configuration of disks that were restored from older snapshots.</summary>
    VolumeRestored,

    /// <summary>A fault right after a copy granted an epoch.</summary>
    FaultAfterGrant,

    /// <summary>A fault right after a copy stored a truncation.</summary>
    FaultAfterTruncation,

    /// <summary>A fault right after the issuer stored a configuration.</summary>
    FaultAfterIssue,

    /// <summary>A fault while a process stores a configuration, after one of its groups and before the next.</summary>
    FaultBetweenGroups,

    /// <summary>A fault between a snapshot's look at the copies and its pin.</summary>
    FaultBeforePin,

    /// <summary>A branch was made of another branch. This and the following goals need <see cref="Profile.Branches"/>.</summary>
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

    /// <summary>A copy refused to give the control values for the LSN at which its trimmed WAL starts.</summary>
    CountersRefused,

    /// <summary>A request whose outcome was open took effect.</summary>
    OpenRequestKept,

    /// <summary>A request whose outcome was open was given up.</summary>
    OpenRequestGivenUp,

    /// <summary>A copy gave up a shard. This and the following goals need <see cref="Profile.Shards"/>.</summary>
    ShardDropped,

    /// <summary>A copy that held one shard came to hold all pages.</summary>
    ShardsMerged,

    /// <summary>A copy refused to read a page of a shard that it does not hold.</summary>
    ForeignPageRefused,

    /// <summary>A zone and one more disk were lost at once.</summary>
    ZoneAndOneLost,

    /// <summary>A copy removed WAL that the third holder of a shard had not flushed to its pages.</summary>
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

    /// <summary>A page store with a remote base kept a cut (a relation's truncation or drop) below its horizon.</summary>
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

    /// <summary>A rolling restart reached a node that had tenants.</summary>
    NodeRolled,

    /// <summary>A copy closed its log files although it had a writer.</summary>
    ParkedUnderWriter,
}
