using Redoubt.Compute.Cache;
using Redoubt.Compute.CustomMetrics;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Sleep;
using Redoubt.Control.Imports;
using Redoubt.Control.Upgrades;

namespace Redoubt.Compute.Life;

/// <summary>What the agent is doing, for /status and /readyz. Written by the agent, read by anyone.</summary>
public sealed class AgentStatus : ServerStatus
{
    /// <summary>Whether it answers reads only.</summary>
    public bool IsReplica { get; set; }

    /// <summary>Whether it is a change stream's reader, which is ready for orders whatever its PostgreSQL does.</summary>
    public bool IsReader { get; init; }

    /// <summary>One of <see cref="Control.Status.PromotionStates"/>; null while none applies.</summary>
    public string? Promotion => Agent?.Promotion;

    /// <summary>The agent, while it is a replica's.</summary>
    public ReplicaAgent? Agent { get; set; }

    /// <summary>What orders must sign; null when it takes none.</summary>
    public string? OrderNonce { get; init; }

    /// <summary>Requests to sleep and to wake.</summary>
    public SleepControl Sleep { get; } = new();

    /// <summary>Whether a primary's gateway file names any.</summary>
    public bool HasGateways { get; set; }

    /// <summary>The primary stops for good, and no gateway's session has a backend on it any more.</summary>
    public bool IsDrained { get; set; }

    /// <summary>Whether the directory may have unlogged tables that storage lacks; null: it has none.</summary>
    public Func<bool>? HasUnsavedUnlogged { get; set; }

    /// <summary>Why the gateway file is not in force; empty when it is.</summary>
    public string GatewayProblem { get; set; } = string.Empty;

    /// <summary>A sentence for each parameter that a gateway cannot apply to its clients.</summary>
    public IReadOnlyList<string> GatewayWarnings { get; set; } = [];

    /// <summary>Whether the volume is a branch.</summary>
    public bool IsBranch { get; init; }

    /// <summary>Why a branch stays closed until its scripts change; null while it does not.</summary>
    public string? ScriptError { get; set; }

    /// <summary>Why tables cannot grow, while they cannot.</summary>
    public string WhyFull => IsBranch ? ServerFiles.BranchIsFull : "storage is nearly full";

    public ulong Epoch { get; set; }

    public int PostgresPid { get; set; }

    /// <summary>The log's way out of the present life; null between lives.</summary>
    public VolumeWriter? Writer { get; set; }

    /// <summary>The VDL when the last <see cref="Writer"/> closed; null before.</summary>
    internal ulong? LastVdl { get; set; }

    /// <summary>How far a replica is; null on a primary and between lives.</summary>
    public ReplicaProgress? Replica { get; set; }

    /// <summary>How far the volume is behind the archive that it follows; null: it follows none.</summary>
    public FollowProgress? Follow { get; set; }

    /// <summary>The cluster's part in a pair of peers, as it is now.</summary>
    internal Func<Control.Peers.PeerStatus?> Peer { get; set; } = static () => null;

    /// <summary>The answer to the order of an import or export; null without one.</summary>
    public ImportReport? Import { get; set; }

    /// <summary>The volume's current or last major upgrade; null without one.</summary>
    public UpgradeReport? Upgrade { get; set; }

    /// <summary>A primary's data directory; null on a replica.</summary>
    public string? PrimaryData { get; set; }

    /// <inheritdoc cref="ComputeReport.Architecture"/>
    public string? Architecture { get; set; }

    /// <summary>Where PostgreSQL's flushes wait; null before the first life.</summary>
    public FlushGate? Gate { get; set; }

    /// <summary>The way into the present life's PostgreSQL for those who only look; null while it takes no connections.</summary>
    public AgentLogin? Login { get; set; }

    /// <summary>The results of the custom queries.</summary>
    internal QueryResults CustomMetrics { get; } = new();

    /// <summary>What is shared with the present life's PostgreSQL; null between lives.</summary>
    public LogPage? LogPage { get; set; }

    /// <summary>The present life's local disk; null between lives.</summary>
    internal LocalCache? Cache { get; set; }

    /// <summary>Milliseconds of each stage of the last start.</summary>
    public IReadOnlyDictionary<string, long> StartedMs { get; set; } = new Dictionary<string, long>();

    /// <summary>Bytes handed to segments in earlier lives.</summary>
    public long EarlierLogBytes { get; set; }
}
