using System.Collections.Immutable;
using Redoubt.Compute.Access;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Postgres;

/// <summary>What PostgreSQL is doing and what it refuses, for /status and /readyz. Written by the agent, read by anyone.</summary>
public class ServerStatus
{
    private const int MostDisabled = 8;

    private ImmutableList<string> _disabled = [];
    private volatile string _state = ProcessStates.Starting;
    private volatile string _message = string.Empty;
    private volatile string? _frozen;
    private volatile ParametersJudgement _parameters = new("", []);

    /// <summary>Raised after every change of <see cref="State"/> or <see cref="Message"/>.</summary>
    public event Action? Changed;

    public string State => _state == ProcessStates.Ready && _frozen is not null ? ProcessStates.Unresponsive : _state;

    public string Message => _frozen ?? _message;

    public bool AwaitsQuorum { get; private set; }

    /// <inheritdoc cref="ComputeReport.EarliestLsn"/>
    public string? EarliestLsn { get; set; }

    /// <summary>Parameters that wait for a restart.</summary>
    public IReadOnlyList<string> PendingRestart { get; set; } = [];

    /// <summary>A sentence for each parameter that is taken and does not do what its user may expect.</summary>
    public IReadOnlyList<string> ParameterWarnings { get; set; } = [];

    /// <summary>A sentence for each feature that pgshim has turned off in this build of PostgreSQL; null without one.</summary>
    public IReadOnlyList<string>? DisabledFeatures => Volatile.Read(ref _disabled) is { IsEmpty: false } all ? all : null;

    /// <summary>The subscriptions that a copy holds back; null until a primary has looked.</summary>
    public IReadOnlyList<HeldSubscription>? HeldSubscriptions { get; set; }

    /// <summary>The databases in which a collation's version has changed; null until a primary has checked.</summary>
    public IReadOnlyList<CollationMismatch>? CollationMismatches { get; set; }

    /// <summary>What became of the parameters file that was read last.</summary>
    public ParametersJudgement Parameters
    {
        get => _parameters;
        set => _parameters = value;
    }

    /// <summary>Why the agent could not set passwords or reload; empty when all is done.</summary>
    public string AdministrationProblem { get; set; } = string.Empty;

    /// <summary>Which declared roles, databases and extensions are not as declared, and why; empty when all are.</summary>
    public string DeclarationProblem { get; set; } = string.Empty;

    /// <summary>Null until the declarations have been applied.</summary>
    public DeclarationResult? Declarations { get; set; }

    /// <inheritdoc cref="ComputeReport.ChangedBySql"/>
    public IReadOnlyList<string> ChangedBySql { get; set; } = [];

    /// <summary>Why clients are not shown the certificate that is given; empty when they are.</summary>
    public string TlsProblem { get; set; } = string.Empty;

    /// <summary>Why commits wait for synchronous standbys; empty when they do not.</summary>
    public string StandbyProblem { get; set; } = string.Empty;

    /// <summary>What PostgreSQL said before it ended last: its status and its last FATAL or PANIC; empty before.</summary>
    public string LastWords { get; set; } = string.Empty;

    /// <summary>Adds to <see cref="DisabledFeatures"/>. Each start of PostgreSQL says the same again.</summary>
    public void NoteDisabled(string sentence) =>
        ImmutableInterlocked.Update(ref _disabled, all => all.Count == MostDisabled || all.Contains(sentence) ? all : all.Add(sentence));

    /// <param name="awaitsQuorum">The message names the copies without which the volume cannot be opened.</param>
    public void Set(string state, string message = "", bool awaitsQuorum = false)
    {
        AwaitsQuorum = awaitsQuorum;
        _message = message;
        _state = state;
        _frozen = null;
        Changed?.Invoke();
    }

    /// <summary>Says which process of PostgreSQL does not run, until the next <see cref="Set"/>; null when all do.</summary>
    internal void SetFrozen(string? problem)
    {
        if (problem != _frozen)
        {
            _frozen = problem;
            Changed?.Invoke();
        }
    }
}
