namespace Redoubt.Control.Peers;

/// <summary>The object <c>peer</c> of an archive, which is all that two peers tell each other beside their WAL.</summary>
/// <param name="Role">One of <see cref="PeerRoles"/>.</param>
/// <param name="Term">The newest that its writer knows.</param>
/// <param name="Peer">The volume that it follows, or that follows it.</param>
/// <param name="Record">The newest that names its volume.</param>
internal sealed record PeerNote(string Role, long Term, string? Peer, TermRecord? Record, int Format = 1)
{
    public const string Name = "peer";

    /// <summary>The role in the last note of a cluster whose peer is removed.</summary>
    public const string Left = "Left";

    /// <summary>A primary that wants to hand over draws it, and its standby repeats it. So no clock judges what is fresh.</summary>
    public string? Challenge { get; init; }

    /// <summary>The LSN up to which a standby has the WAL.</summary>
    public ulong Received { get; init; }

    /// <summary>A standby has every commit until then.</summary>
    public DateTimeOffset? CompleteUntil { get; init; }

    /// <summary>Of a challenged standby: why it cannot take over.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Of a challenged standby: the roles that it would give other passwords.</summary>
    public string? OtherPasswords { get; init; }

    /// <summary>Of a challenged standby: a hash of its <c>pg_hba.conf</c> and of its declared roles and databases.</summary>
    public string? Rules { get; init; }

    /// <summary>Of a challenged standby: the LSN from which its storage has the WAL.</summary>
    public ulong LogStart { get; init; }
}
