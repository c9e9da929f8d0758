namespace Redoubt.Control.Status;

/// <summary>The membership of a segment in the volume's configuration.</summary>
public static class MembershipStates
{
    /// <summary>It counts in quorums.</summary>
    public const string Member = "member";

    /// <summary>It catches up and does not count in quorums yet.</summary>
    public const string Learner = "learner";

    /// <summary>It has started, and does not count until others have confirmed that its disk was not rolled back.</summary>
    public const string Checking = "checking";

    public const string Changing = "changing";

    /// <summary>It joined under an older release and has no configuration yet.</summary>
    public const string Unconfigured = "unconfigured";
}
