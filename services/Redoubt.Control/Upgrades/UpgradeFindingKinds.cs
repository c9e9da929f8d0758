namespace Redoubt.Control.Upgrades;

/// <summary>The kinds of an <see cref="UpgradeFinding"/>.</summary>
public static class UpgradeFindingKinds
{
    /// <summary>Branches end.</summary>
    public const string Branches = "Branches";

    /// <summary>Change streams stop.</summary>
    public const string Streams = "Streams";

    /// <summary>Standby clusters stop advancing.</summary>
    public const string Standbys = "Standbys";

    /// <summary>Point-in-time replicas end.</summary>
    public const string PointInTimeReplicas = "PointInTimeReplicas";

    /// <summary>Replication slots are dropped, and replication origins that no subscription owns.</summary>
    public const string Slots = "Slots";

    /// <summary>Stored values or rules may depend on changed case mappings or stemmers: tsvector columns, checks, partition keys.</summary>
    public const string StoredText = "StoredText";

    /// <summary>Unlogged tables end empty, and unlogged sequences begin again.</summary>
    public const string Unlogged = "Unlogged";

    /// <summary>The expected pause is longer than the gateways hold their clients.</summary>
    public const string LongPause = "LongPause";

    /// <summary>Indexes are rebuilt within the pause.</summary>
    public const string Reindex = "Reindex";

    /// <summary>Anything else that the user should know, such as extensions that have a newer version.</summary>
    public const string Notice = "Notice";

    public static IReadOnlyList<string> NeedingConsent { get; } =
        [Branches, Streams, Standbys, PointInTimeReplicas, Slots, StoredText, Unlogged, LongPause];
}
