namespace Redoubt.Control.Peers;

/// <summary>The roles of a cluster that has a peer.</summary>
internal static class PeerRoles
{
    /// <summary>It takes writes.</summary>
    public const string Primary = "Primary";

    /// <summary>It follows its peer's archive.</summary>
    public const string Standby = "Standby";

    /// <summary>Its peer was promoted without some of its WAL. It takes no writes, and follows only after a rejoin.</summary>
    public const string Diverged = "Diverged";
}
