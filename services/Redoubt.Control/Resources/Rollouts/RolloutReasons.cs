namespace Redoubt.Control.Resources;

/// <summary>Why a rollout waits, or does not advance.</summary>
internal static class RolloutReasons
{
    public const string AwaitingApproval = "AwaitingApproval";
    public const string AwaitingWindow = "AwaitingWindow";

    /// <summary>The operator updates as many other clusters and pools as it may at once.</summary>
    public const string AwaitingTurn = "AwaitingTurn";

    /// <summary>The cluster's new images wait until its storage pool runs the new release.</summary>
    public const string AwaitingPool = "AwaitingPool";

    public const string Paused = "Paused";
    public const string WindowInvalid = "WindowInvalid";

    /// <summary>It has not advanced for long, and has given up its turn.</summary>
    public const string Stalled = "Stalled";

    /// <summary>It has not advanced for long, and a pod cannot start. It keeps its turn, so that a bad release does not spread.</summary>
    public const string Failed = "Failed";
}
