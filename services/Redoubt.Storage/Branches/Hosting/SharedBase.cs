using Redoubt.Archive;
using Redoubt.Storage.Restore;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>A base backup of the root that open branches read. The two states of an undo share its downloads and its lease.</summary>
internal sealed class SharedBase(VolumeArchive archive, ulong at, int groups, Action<string> warn)
{
    public ArchiveLease Lease { get; } = new(archive, TimeProvider.System) { Warn = warn };

    /// <summary>By group.</summary>
    public ArchivedPages[] Pages { get; } =
        [.. Enumerable.Range(0, groups).Select(g => new ArchivedPages(archive, g, new("", null, at, at), TimeProvider.System))];
}
