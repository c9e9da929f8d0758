using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>A branch as the catalog has it. The parent's pin that it reads at has the branch's volume id as its id.</summary>
internal sealed record BranchEntry
{
    public required string Volume { get; init; }

    public required string Name { get; init; }

    /// <summary>Volume id of the root or of another branch.</summary>
    public required string Parent { get; init; }

    /// <summary>Where the branch's own WAL begins. Above the parent's pin, the WAL between is applied when a copy first opens it.</summary>
    public required ulong At { get; init; }

    /// <summary>The LSN of its pin in the parent.</summary>
    public ulong PinnedAt { get; init; }

    /// <inheritdoc cref="BranchData.ArchivedBytes"/>
    public long ArchivedBytes { get; init; }

    /// <inheritdoc cref="BranchData.IsFromArchive"/>
    public bool IsFromArchive => ArchivedBytes != 0;

    /// <summary>What its folder may take. Pages from the archive do not count against <see cref="MaxBytes"/>.</summary>
    public long SpaceLimit => Math.Min(MaxBytes, long.MaxValue - ArchivedBytes) + ArchivedBytes;

    /// <summary>Null: the root's.</summary>
    public PgVersion? PgVersion { get; init; }

    /// <summary>0: never.</summary>
    public long ExpiresUnixMs { get; init; }

    /// <summary>Limit of what it adds to one copy.</summary>
    public required long MaxBytes { get; init; }

    /// <summary>Of the root's configuration when the branch was made; the same on all copies. Who voted then is a founder.</summary>
    public ulong Generation { get; init; }

    public long CreatedUnixMs { get; init; }

    /// <summary>The volume that had its name until a reset; empty: none.</summary>
    public string Replaces { get; init; } = "";

    /// <summary>Off until the branch is confirmed.</summary>
    public BackupSetting Backup { get; init; } = BackupSetting.Never;

    /// <summary>Deleted or reset: it serves only its children.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether it is a history command's, and no user's.</summary>
    public bool IsTemporary { get; init; }
}
