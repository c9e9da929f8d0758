using Redoubt.Archive;
using Redoubt.Storage.Restore;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>A base backup of the root that open branches read. The two states of an undo share its downloads.</summary>
internal sealed class SharedBase(VolumeArchive archive, ulong at, int groups)
{
    /// <summary>By group.</summary>
    public ArchivedPages[] Pages { get; } =
        [.. Enumerable.Range(0, groups).Select(g => new ArchivedPages(archive, g, new("", null, at, at), TimeProvider.System))];
}
