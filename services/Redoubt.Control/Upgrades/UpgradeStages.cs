namespace Redoubt.Control.Upgrades;

/// <summary>The stages of an <see cref="UpgradeReport"/>, in their order.</summary>
public static class UpgradeStages
{
    /// <summary>The agent checks its programs and runs initdb.</summary>
    public const string Preparing = "preparing";

    /// <summary>It is prepared, and waits until storage has the branch.</summary>
    public const string Waiting = "waiting";

    /// <summary>It reads the catalogs, sequences and transaction logs.</summary>
    public const string Fetching = "fetching";

    public const string Upgrading = "upgrading";

    /// <summary>It writes the new catalogs to the branch.</summary>
    public const string Shipping = "shipping";

    /// <summary>The new version runs without clients, and rebuilds the indexes that it would misread.</summary>
    public const string Reindexing = "reindexing";

    /// <summary>The branch is durable, and ends with a shutdown checkpoint of the new version.</summary>
    public const string Done = "done";

    /// <summary>The branch is of no use.</summary>
    public const string Failed = "failed";
}
