namespace Redoubt.Control.Status;

/// <summary>The stages of a replica's promotion to primary.</summary>
public static class PromotionStates
{
    /// <summary>It writes its dirty pages for a switchover, and still serves.</summary>
    public const string Preparing = "preparing";

    /// <summary>It has just written its dirty pages, reaches a write quorum, and still serves.</summary>
    public const string Prepared = "prepared";

    /// <summary>It takes the volume. New connections get SQLSTATE 57P03 until it is the primary.</summary>
    public const string Promoting = "promoting";
}
