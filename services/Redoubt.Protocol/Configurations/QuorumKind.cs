namespace Redoubt.Protocol.Configurations;

/// <summary>How many votes a decision needs in each set of a configuration.</summary>
public enum QuorumKind
{
    /// <summary>Vw: what they have stored is durable.</summary>
    Write,

    /// <summary>Vr: one of them has whatever is durable.</summary>
    Read,

    /// <summary>The larger of Vw and Vr: they may grant an epoch, and say where the log ends.</summary>
    Recovery,

    /// <summary>V - Vw + 1: no write quorum forms without one of them.</summary>
    Blocking,
}
