using Redoubt.Archive;
using Redoubt.Storage.Restore;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>A base backup of the root whose downloads open branches share, such as the two states of an undo.</summary>
internal sealed class SharedBase(VolumeArchive archive, ulong at, int groups)
{
    public ArchivedPages[] Pages { get; } =
        [.. Enumerable.Range(0, groups).Select(g => new ArchivedPages(archive, g, new("", null, at, at), TimeProvider.System))];
}
