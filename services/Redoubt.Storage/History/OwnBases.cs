using Redoubt.Archive;

namespace Redoubt.Storage.History;

/// <summary>Finds the base backups that have the same history as their archive's end. An instance lists the archive once.</summary>
internal sealed class OwnBases
{
    private readonly ArchiveAudit _audit;
    private readonly ArchiveTrust _trust;

    public OwnBases(VolumeArchive archive)
    {
        _audit = new ArchiveAudit(archive);
        _trust = new ArchiveTrust(archive, _audit);
    }

    /// <summary>Returns group 0's manifest of the oldest such base backup above an LSN that is complete in all groups, or null.</summary>
    public async Task<BaseManifest?> FirstAsync(ulong above, CancellationToken cancellation)
    {
        foreach (var (at, groups) in (await _audit.BasesAsync(cancellation).ConfigureAwait(false)).Where(found => found.At > above))
        {
            if (await GroupsAsync(at, cancellation).ConfigureAwait(false) is [var first, ..] && groups.Count == first.Groups)
            {
                return first;
            }
        }

        return null;
    }

    /// <summary>Returns a base backup's manifests by group, or null if one is lost or may have pages of another history.</summary>
    public async Task<List<BaseManifest>?> GroupsAsync(ulong at, CancellationToken cancellation)
    {
        List<BaseManifest> groups = [];
        while (groups.Count == 0 || groups.Count < groups[0].Groups)
        {
            if (await _audit.ManifestAsync(at, groups.Count, cancellation).ConfigureAwait(false) is not { } manifest
                || !await IsOwnAsync(manifest, cancellation).ConfigureAwait(false))
            {
                return null;
            }

            groups.Add(manifest);
        }

        return groups;
    }

    private async Task<bool> IsOwnAsync(BaseManifest manifest, CancellationToken cancellation) =>
        manifest.ChainFrom is not null
        || (!await _trust.MayBeMixedAsync(manifest, cancellation).ConfigureAwait(false)
            && await _trust.IsOneHistoryFromAsync(manifest.Group, manifest.GroupEnd, cancellation).ConfigureAwait(false));
}
