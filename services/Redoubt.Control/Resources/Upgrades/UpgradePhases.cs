namespace Redoubt.Control.Resources;

/// <summary>The phases of an <see cref="UpgradeStatus"/>, in their order.</summary>
public static class UpgradePhases
{
    /// <summary>A job upgrades a temporary branch while the cluster serves.</summary>
    public const string Rehearsing = "Rehearsing";

    /// <summary>The findings are known. The upgrade waits here for consent.</summary>
    public const string Rehearsed = "Rehearsed";

    /// <summary>The second job starts, and the new volume's claims are provisioned. The cluster serves.</summary>
    public const string Preparing = "Preparing";

    /// <summary>PostgreSQL is stopped, and the job upgrades its last state.</summary>
    public const string Pausing = "Pausing";

    /// <summary>The cluster has its new volume, which still needs the old one's storage.</summary>
    public const string Switched = "Switched";

    /// <summary>The old storage has stopped.</summary>
    public const string Complete = "Complete";

    /// <summary>The old version serves, and what the attempt has made is deleted.</summary>
    public const string Abandoning = "Abandoning";

    /// <summary>The attempt has ended, and is not repeated.</summary>
    public const string Failed = "Failed";
}
