namespace Redoubt.Control.Peers;

/// <summary>The object <c>peer</c> in a cluster's archive. Apart from their WAL, two peer clusters communicate only through it.</summary>
/// <param name="Role">One of <see cref="PeerRoles"/>.</param>
/// <param name="Term">The newest term that the writer knows.</param>
/// <param name="Peer">The volume that the writer follows, or that follows the writer.</param>
/// <param name="Record">The newest record that names the writer's volume.</param>
internal sealed record PeerNote(string Role, long Term, string? Peer, TermRecord? Record, int Format = 1)
{
    public const string Name = "peer";

    /// <summary>The role in the last note of a cluster whose peer is removed.</summary>
    public const string Left = "Left";

    /// <summary>A primary chooses it before a handover, and its standby repeats it. That proves freshness without a clock.</summary>
    public string? Challenge { get; init; }

    /// <summary>The LSN up to which a standby has the WAL.</summary>
    public ulong Received { get; init; }

    /// <summary>The time up to which a standby has every commit.</summary>
    public DateTimeOffset? CompleteUntil { get; init; }

    /// <summary>In the answer to a challenge: why the standby cannot take over.</summary>
    public string? Obstacle { get; init; }

    /// <summary>In the answer to a challenge: the roles that the standby would give other passwords.</summary>
    public string? OtherPasswords { get; init; }

    /// <summary>In the answer to a challenge: a hash of the standby's <c>pg_hba.conf</c> and declared roles and databases.</summary>
    public string? Rules { get; init; }

    /// <summary>In the answer to a challenge: the LSN from which the standby's storage has the WAL.</summary>
    public ulong LogStart { get; init; }
}
