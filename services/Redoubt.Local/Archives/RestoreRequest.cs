using Redoubt.Archive.Targets;

namespace Redoubt.Local.Archives;

/// <summary>What to restore, as given by options or a manifest.</summary>
/// <param name="Url">The URL of the store, or of a volume's folder in it.</param>
/// <param name="KeyFile">File with the archive's key; null: it is not encrypted.</param>
internal sealed record RestoreRequest(string Url, string? KeyFile, RecoveryTarget Target)
{
    /// <summary>Null: the one that the URL names, or the current volume of the one cluster that archives there.</summary>
    public Guid? Volume { get; init; }

    /// <summary><see cref="Volume"/> is the cluster's own, and not the user's choice.</summary>
    public bool IsVolumeImplied { get; init; }

    /// <summary>Several volumes are listed for the user to choose from, also when they are all of one cluster.</summary>
    public bool AsksWhichVolume { get; init; }

    /// <summary>A sentence that tells the user how a time was understood; null: none is needed.</summary>
    public string? Understood { get; init; }

    /// <summary>The major version of PostgreSQL that the archive must have; null: any.</summary>
    public int? Postgres { get; init; }

    /// <summary>The number of protection groups that the archive must have; null: any.</summary>
    public int? Groups { get; init; }

    /// <summary>The user accepts a base backup that may mix two histories.</summary>
    public bool AllowsUnverified { get; init; }

    public bool Follows => Target is RecoveryTarget.Standby;
}
