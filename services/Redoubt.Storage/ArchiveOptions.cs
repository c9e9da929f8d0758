using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Processes;
using Redoubt.Storage.Archiving;

namespace Redoubt.Storage;

/// <summary>The archive that the copies of a volume write.</summary>
/// <param name="Url"><c>s3://bucket/prefix</c>, <c>azure://account/container/prefix</c> or <c>file:///folder</c>.</param>
/// <param name="KeyFile">File with the key that everything is encrypted with; null: nothing is.</param>
public sealed record ArchiveOptions(string Url, string? KeyFile = null)
{
    /// <summary>From one look for new log to the next.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>After so much log, or a quarter of the volume when that is more, a new base is made; a cheap one sooner.</summary>
    public long BaseBytes { get; init; } = 256L << 20;

    /// <summary>A base is also made when a restore would read more log objects than this, after merging.</summary>
    public long BaseObjects { get; init; } = 50_000;

    /// <inheritdoc cref="LogMerger.RunLength"/>
    public int MergeRunLength { get; init; } = LogMerger.DefaultRunLength;

    /// <inheritdoc cref="LogMerger.Grace"/>
    public TimeSpan MergeGrace { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Any moment younger than this can be restored, and what only older ones need is deleted; zero: nothing is.</summary>
    public TimeSpan Retention { get; init; }

    /// <summary>Packs of format 3 that no base has stay for so long: they may belong to one that an older release writes.</summary>
    public TimeSpan UnfinishedAge { get; init; } = TimeSpan.FromDays(1);

    /// <summary>What leaves the retention is deleted so much later, for restores and followers that cannot write a lease.</summary>
    public TimeSpan RetirementGrace { get; init; } = TimeSpan.FromDays(1);

    /// <summary>From one audit of a small archive to the next.</summary>
    public TimeSpan AuditEvery { get; init; } = TimeSpan.FromHours(1);

    /// <inheritdoc cref="BaseObjects.SectionParts"/>
    internal int SectionParts { get; init; } = Archive.Bases.PartSection.MostParts;

    /// <summary>Whose archive it is; null: it gets no lineage and no heartbeat.</summary>
    public ArchiveIdentity? Identity { get; init; }

    /// <exception cref="ConfigurationException">The URL cannot be used.</exception>
    public ArchiveOptions Validate()
    {
        Open("", new DrillState()).Store.Dispose();
        return this;
    }

    /// <summary>The archive of a volume, and the store that it is in.</summary>
    /// <param name="volume">Volume id.</param>
    /// <param name="drills">What is wrong with the store.</param>
    /// <exception cref="ConfigurationException">The URL cannot be used.</exception>
    internal (VolumeArchive Archive, IObjectStore Store) Open(string volume, DrillState drills)
    {
        try
        {
            var store = new DrilledStore(ObjectStores.Open(Url), drills);

            // A key that is not there keeps the archive waiting, never the volume.
            return (new VolumeArchive(store, ObjectSeal.FromFileWhenThere(KeyFile), volume), store);
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"REDOUBT_ARCHIVE: {e.Message}");
        }
    }
}
