using Redoubt.Control.Restores;

namespace Redoubt.Local.Clusters;

/// <summary>A volume that a cluster had before a major upgrade or a rollback. It is kept for as long as one of its snapshots is.</summary>
/// <param name="Volume">The volume's ID. This and the next six parameters are copied from the <see cref="ClusterSpec"/>.</param>
/// <param name="Folders">The disks that have replaced earlier ones.</param>
/// <param name="PageCopies">Copies that hold each page; null: all.</param>
/// <param name="Snapshots">Oldest first. The last one is its last state.</param>
public sealed record KeptVolume(
    Guid Volume, int Postgres, string? VolumeFolder, IReadOnlyDictionary<string, string>? Folders, int? PageCopies, int PageShards,
    VolumeFork? Fork, IReadOnlyList<KeptSnapshot> Snapshots)
{
    /// <summary>The kept volume from which it still copies pages; null: it has all.</summary>
    public RestoredFrom? RestoredFrom { get; init; }

    /// <summary>The volumes of the branches that have ended with it, until their records are deleted.</summary>
    public IReadOnlyList<string>? Branches { get; init; }

    /// <summary>True once all its snapshots are taken and the archive has its last record. Its storage runs until then.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The highest LSN of its deleted snapshots, one of which may have been its last state; null: none was deleted.</summary>
    public ulong? DeletedLsn { get; init; }

    /// <summary>The files' fingerprint from when its storage stopped with all copies intact; null if storage has run since.</summary>
    public string? Checked { get; init; }

    /// <summary>When every copy last read all its data; null: not since it was the present volume.</summary>
    public DateTimeOffset? ScrubbedAt { get; init; }

    public static KeptVolume Of(ClusterSpec spec, IReadOnlyList<KeptSnapshot> snapshots, IReadOnlyList<string> branches) =>
        new(spec.Volume, spec.Postgres, spec.VolumeFolder, spec.Folders, spec.PageCopies, spec.PageShards, spec.Fork, snapshots)
        {
            RestoredFrom = spec.RestoredFrom,
            Branches = branches.Count == 0 ? null : branches,
        };

    /// <summary>The given spec, with this volume in place of the present one.</summary>
    public ClusterSpec In(ClusterSpec spec) => spec with
    {
        Volume = Volume,
        Postgres = Postgres,
        VolumeFolder = VolumeFolder,
        Folders = Folders,
        PageCopies = PageCopies,
        PageShards = PageShards,
        Fork = Fork,
        RestoredFrom = RestoredFrom,
        Archive = IsSettled ? null : spec.Archive,
        RepairArchive = IsSettled ? spec.Archive : null,
    };
}
