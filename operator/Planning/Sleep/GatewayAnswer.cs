#pragma warning disable CA1716 // Operator is a keyword of Visual Basic only; the finding goes to the first file of the namespace.
namespace Redoubt.Operator.Planning.Sleep;
#pragma warning restore CA1716

/// <summary>What a gateway says when it is asked whether a client waits for a primary that has no pod.</summary>
public enum GatewayAnswer
{
    /// <summary>Nobody waits.</summary>
    Idle,

    /// <summary>Nobody waits, and no agent is linked: the logins that it keeps may be outdated.</summary>
    Unlinked,

    /// <summary>A client waits.</summary>
    Wanted,

    /// <summary>It has not answered several times in a row.</summary>
    Silent,
}
