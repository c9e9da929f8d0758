namespace Redoubt.Operator.Planning.Sleep;

/// <summary>A gateway's answer to whether a client waits for a primary that has no pod.</summary>
public enum GatewayAnswer
{
    Idle,

    /// <summary>Nobody waits, and no agent is linked: the logins that it keeps may be outdated.</summary>
    Unlinked,

    Wanted,

    /// <summary>It has not answered several times in a row.</summary>
    Silent,
}
