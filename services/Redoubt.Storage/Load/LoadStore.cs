using System.Collections.Concurrent;
using Redoubt.Load.Files;
using Redoubt.Storage.Branches.Catalog;

namespace Redoubt.Storage.Load;

/// <summary>
/// Keeps load histories in <c>load/VOLUME</c>. That is outside a branch's folder, so that reading one does not open the branch.
/// Thread-safe.
/// </summary>
internal sealed class LoadStore(VolumeOptions options, BranchCatalog catalog)
{
    private readonly string _parent = Path.Combine(options.DataDir, "load");
    private readonly ConcurrentDictionary<string, LoadFolder> _folders = [];

    public IEnumerable<string> Volumes => (Directory.Exists(_parent) ? Directory.GetDirectories(_parent) : [])
        .Select(path => Path.GetFileName(path));

    /// <summary>Returns a digest of a folder's files, which is equal on copies that have the same samples.</summary>
    public static ulong DigestOf(LoadFolder folder) => folder.List().Aggregate(0UL, (sum, header) => sum + header.Digest);

    /// <summary>Returns a volume's history folder, or null if the volume is neither the root nor a branch that users see.</summary>
    public LoadFolder? Find(string volume) => volume == options.Volume || catalog.Find(volume) is { IsHidden: false } ? Open(volume) : null;

    /// <summary>Deletes the histories of deleted branches. The history of an unknown volume is left to expire.</summary>
    public void RemoveGone()
    {
        foreach (string volume in Volumes.Where(v => v != options.Volume && (catalog.IsGone(v) || catalog.Find(v) is { IsHidden: true })))
        {
            Open(volume).Remove();
            _folders.TryRemove(volume, out _);
        }
    }

    public void Tidy(bool scrubs)
    {
        foreach (var folder in Volumes.Select(Open))
        {
            if (scrubs)
            {
                folder.Scrub();
            }

            folder.Tidy();
        }
    }

    private LoadFolder Open(string volume) => _folders.GetOrAdd(volume, v => new LoadFolder(Path.Combine(_parent, v), options.Time));
}
