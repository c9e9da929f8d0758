using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// Checks each write and delete of the archive. No object may be deleted that any manifest names, earlier or later, unless that manifest is
/// retired. Only a base backup that is confirmed and truly older than the retention may retire others.
/// </summary>
internal sealed class BaseWatch(string volume, SimulatedTime time, TimeSpan retention, Action<Goal, bool> reach, Action<string> violated)
{
    /// <summary>A store with every object that was ever written, from which manifests can be read even after a delete.</summary>
    private readonly IObjectStore _ever = new SimulatedStore(time, new Random(0)).Open();
    private readonly List<(BaseManifest Manifest, HashSet<string> Names, TimeSpan When)> _published = [];
    private readonly HashSet<string> _deleted = [];
    private ulong _retired;

    public bool WasUnconfirmed(ulong at) => _published.Exists(p => p.Manifest.At == at && !p.Manifest.IsConfirmed);

    public void Stored(string fullName, byte[] contents)
    {
        string name = fullName[(volume.Length + 1)..];
        _ = _ever.PutAsync(fullName, contents, default);
        if (BaseManifest.TryParse(name, out ulong at, out int group))
        {
            var manifest = new VolumeArchive(_ever, new ObjectSeal(), volume).ReadBaseAsync(at, group, default).Result;
            reach(Goal.ManifestReplaced, _published.Exists(p => p.Manifest.Name == name));
            reach(Goal.BaseUnconfirmed, !manifest.IsConfirmed);
            _published.Add((manifest, [.. manifest.Objects.Select(id => VolumeArchive.PartName(group, id))], time.Now));
            Look();
        }
        else if (Retirement.Parse(name) is { Below: var below })
        {
            _retired = Math.Max(_retired, below);
            var kept = _published.FindAll(p => p.Manifest.At == below);
            if (kept.Where(p => p.Manifest.IsConfirmed).DistinctBy(p => p.Manifest.Group).Count() < kept[0].Manifest.Groups)
            {
                violated($"the unconfirmed base backup at {below:X} retires older ones");
            }
            else if (time.Now - kept[0].When < retention)
            {
                violated($"the base backup at {below:X} retires older ones after {time.Now - kept[0].When}");
            }
        }
    }

    public void Deleting(string fullName)
    {
        string name = fullName[(volume.Length + 1)..];
        if (name.StartsWith("packs/", StringComparison.Ordinal))
        {
            reach(Goal.PackDeleted, true);
            _deleted.Add(name);
            Look();
        }
    }

    private void Look()
    {
        foreach (var (manifest, names, _) in _published.Where(p => p.Manifest.At >= _retired && _deleted.Overlaps(p.Names)))
        {
            violated($"retention deletes {names.First(_deleted.Contains)}, which {manifest.Name} names");
        }
    }
}
