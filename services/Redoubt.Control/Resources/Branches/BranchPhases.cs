namespace Redoubt.Control.Resources;

/// <summary>Values of <see cref="DatabaseBranchStatus.Phase"/>.</summary>
public static class BranchPhases
{
    /// <summary>Something that it needs is missing.</summary>
    public const string Waiting = "Waiting";
    public const string Creating = "Creating";
    public const string Resetting = "Resetting";

    /// <summary>A client wakes it.</summary>
    public const string Sleeping = "Sleeping";
    public const string Waking = "Waking";
    public const string Ready = "Ready";

    /// <summary>Its script has failed, or storage refuses to make it.</summary>
    public const string Failed = "Failed";

    /// <summary>Storage does not have its volume.</summary>
    public const string Lost = "Lost";
    public const string Expired = "Expired";
    public const string Detaching = "Detaching";
    public const string Detached = "Detached";
    public const string Deleting = "Deleting";

    public static readonly IReadOnlyList<string> All =
        [Waiting, Creating, Resetting, Sleeping, Waking, Ready, Failed, Lost, Expired, Detaching, Detached, Deleting];
}
