namespace Redoubt.Control.Status;

/// <summary>
/// The facts that decide a cluster's phase. The operator, a local supervisor and the console each gather them from what they can see. Only
/// <see cref="Judge"/> turns them into a phase, so all three use the same rules.
/// </summary>
public sealed record ClusterHealth
{
    /// <summary>The primary accepts connections, or a connection would wake it.</summary>
    public bool Serves { get; init; }

    /// <summary>The cluster has never served clients, so an <see cref="Outage"/> makes it Waiting and not Unavailable.</summary>
    public bool IsNew { get; init; }

    /// <summary>Why a process that the cluster needs will not start again.</summary>
    public string? Failure { get; init; }

    /// <summary>Why clients cannot work until something is fixed.</summary>
    public string? Outage { get; init; }

    /// <summary>What is missing or behind while clients can work.</summary>
    public string? Impairment { get; init; }

    /// <summary>The phase of a healthy cluster that is not simply ready, such as <see cref="ClusterPhases.Sleeping"/>.</summary>
    public string? Mode { get; init; }

    /// <summary>The phase of a cluster that is on its way to serving.</summary>
    public string Transition { get; init; } = ClusterPhases.Starting;

    /// <summary>One of <see cref="ClusterPhases"/>, and the fact that has decided it; null: nothing is wrong.</summary>
    public (string Phase, string? Reason) Judge() => this switch
    {
        { Failure: { } reason } => (ClusterPhases.Failed, reason),
        { Outage: { } reason, IsNew: true } => (ClusterPhases.Waiting, reason),
        { Outage: { } reason } => (ClusterPhases.Unavailable, reason),
        { Serves: false } => (Transition, null),
        { Impairment: { } reason } => (ClusterPhases.Degraded, reason),
        _ => (Mode ?? ClusterPhases.Ready, null),
    };
}
