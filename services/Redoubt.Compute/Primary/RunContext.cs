using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Sleep;
using Redoubt.Compute.Unlogged;
using Redoubt.Processes;

namespace Redoubt.Compute.Primary;

/// <summary>What all parts of one run of PostgreSQL share.</summary>
internal sealed class RunContext(ComputeOptions options, OsAccount account, AgentMetrics metrics, AgentStatus status)
{
    public ComputeOptions Options { get; } = options;

    public OsAccount Account { get; } = account;

    public AgentMetrics Metrics { get; } = metrics;

    public AgentStatus Status { get; } = status;

    public required ServerSettings Settings { get; init; }

    public required Sleeper Sleeper { get; init; }

    public required PendingWork Pending { get; init; }

    public required StageClock Clock { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>Receives PostgreSQL's own messages.</summary>
    public required ILogger ServerLog { get; init; }

    public ServerFiles Files { get; } = new(options, account);

    public DataDirectory Directory { get; } = new(options.PgData, options.PgVersion, account);

    public CleanStop CleanStop { get; } = new(options.PgData, options.Volume, options.PgVersion);

    public RunFailures Failures { get; } = new();

    public CheckpointRequests Checkpoints { get; } = new();

    public Teardown Teardown { get; } = new();

    /// <summary><see cref="Environment.TickCount64"/> when PostgreSQL became ready for clients; 0 before.</summary>
    public long ReadyAt { get; set; }

    /// <summary>Cancelled when the agent is asked to end, or has lost the volume.</summary>
    public CancellationToken Stop { get; set; }

    /// <summary>The saved state of the unlogged relations that storage had when the run began; null if it had none.</summary>
    public UnloggedList? StoredUnlogged { get; set; }

    public bool IsWake => Status.Sleep.Phase == SleepPhase.Waking;

    public void WriteConfiguration() => Files.WriteConfiguration(Directory, Settings);
}
