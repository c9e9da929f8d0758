using Redoubt.Archive.Stores;

namespace Redoubt.Archive.Bases;

/// <summary>Deletes the objects of a group that only retired base backups name (docs/decisions/0272).</summary>
internal sealed class PackSweep(VolumeArchive archive, int group)
{
    /// <param name="below">The base backups below this LSN were retired before this call, and no reader holds them.</param>
    /// <param name="unfinished">A younger object of format 3 stays: an older release may be writing its base backup.</param>
    /// <exception cref="ArchiveException">A manifest or a section cannot be read. It may name any pack, so none is deleted.</exception>
    public async Task<long> RunAsync(ulong below, DateTimeOffset unfinished, CancellationToken cancellation)
    {
        long count = 0;
        var manifests = await BaseDrafts.ListAsync(archive, group, cancellation).ConfigureAwait(false);
        foreach (var (_, draft) in manifests.Where(m => m.At < below))
        {
            await DeleteAsync(draft).ConfigureAwait(false);
        }

        await foreach (var found in archive.ListAsync(BaseManifest.Folder, cancellation).ConfigureAwait(false))
        {
            if (BaseManifest.TryParse(found.Name, out ulong at, out int of) && of == group)
            {
                manifests.Add((at, found));
            }
        }

        // A manifest in a cold tier cannot be read now, but may be brought back.
        manifests.RemoveAll(m => m.At < below);
        if (manifests.Exists(m => m.Object.IsCold) || !manifests.Exists(m => m.At == below))
        {
            return count;
        }

        var needed = await NeededAsync(manifests, cancellation).ConfigureAwait(false);
        foreach (string folder in (string[])[PartId.Folder(group), VolumeArchive.PartFolder(group)])
        {
            await foreach (var found in archive.ListAsync(folder, cancellation).ConfigureAwait(false))
            {
                // An object of a later LSN may belong to a base backup that has no draft yet, however old the object is.
                string id = found.Name[folder.Length..];
                bool isSettled = folder == PartId.Folder(group) ? PartId.Lsn(id) < below : found.Written < unfinished;
                if (isSettled && !needed.Contains(id))
                {
                    await DeleteAsync(found).ConfigureAwait(false);
                }
            }
        }

        return count;

        Task DeleteAsync(StoredObject found)
        {
            count++;
            return archive.DeleteAsync(found.Name, cancellation);
        }
    }

    private async Task<IdSet> NeededAsync(List<(ulong At, StoredObject Object)> manifests, CancellationToken cancellation)
    {
        var needed = new IdSet();
        var sections = new HashSet<string>();
        foreach (var (at, found) in manifests)
        {
            var manifest = await archive.ReadManifestAsync(found.Name, at, group, cancellation).ConfigureAwait(false);
            await foreach (string id in manifest.ObjectsAsync(sections.Add, cancellation).ConfigureAwait(false))
            {
                needed.Add(id);
            }
        }

        return needed;
    }
}
