namespace Redoubt.Control.Resources;

/// <summary>Values of <see cref="VerifyStatus.Phase"/>.</summary>
public static class VerifyPhases
{
    /// <summary>The next test restore is not due yet.</summary>
    public const string Scheduled = "Scheduled";

    /// <summary>One is due and cannot begin yet.</summary>
    public const string Waiting = "Waiting";

    /// <summary>One has begun, and its scratch cluster has not been seen yet.</summary>
    public const string Starting = "Starting";

    /// <summary>The scratch cluster is being restored.</summary>
    public const string Running = "Running";

    /// <summary>The schedule cannot be used.</summary>
    public const string Invalid = "Invalid";
}
