using System.Collections.Concurrent;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>
/// Caches the branches in each cluster's storage. Entries come from periodic lists and from the answers to calls, and a logical clock
/// orders the two. A list does not overwrite an answer that arrived after the list was requested, so a new branch never looks lost.
/// </summary>
public sealed class BranchCatalogs
{
    private readonly ConcurrentDictionary<ObjectKey, Catalog> _clusters = new();
    private long _clock;

    /// <summary>A logical timestamp. Take it before requesting a list.</summary>
    public long Stamp() => Interlocked.Increment(ref _clock);

    /// <summary>The stored branches with a name. Null until the storage of the given root volume has been listed.</summary>
    public IReadOnlyList<Branch>? Of(ObjectKey cluster, string? root, string name)
    {
        if (_clusters.GetValueOrDefault(cluster) is not { } catalog || catalog.Root != root)
        {
            return null;
        }

        lock (catalog.Gate)
        {
            return catalog.Names.GetValueOrDefault(name).Branches ?? [];
        }
    }

    /// <summary>Notes the answer to a call.</summary>
    public void Set(ObjectKey cluster, string name, Branch[] branches)
    {
        if (_clusters.GetValueOrDefault(cluster) is { } catalog)
        {
            lock (catalog.Gate)
            {
                catalog.Names[name] = (branches, Stamp());
            }
        }
    }

    /// <summary>Stores a list that was requested at the stamp <paramref name="asked"/>. One thread at a time for a cluster.</summary>
    /// <returns>The names whose branches have changed, or null if this is the first list of that root volume.</returns>
    public IReadOnlySet<string>? Replace(ObjectKey cluster, string root, IEnumerable<Branch> branches, long asked)
    {
        var listed = branches.ToLookup(b => b.Name);
        var known = _clusters.GetValueOrDefault(cluster);
        var catalog = known?.Root == root ? known : new Catalog(root);
        HashSet<string> changed = [];
        lock (catalog.Gate)
        {
            foreach (string name in catalog.Names.Keys.Union(listed.Select(g => g.Key)).ToList())
            {
                var (before, stamp) = catalog.Names.GetValueOrDefault(name);
                if (stamp > asked)
                {
                    continue;
                }

                catalog.Names.Remove(name);
                if (listed.Contains(name))
                {
                    catalog.Names[name] = ([.. listed[name]], asked);
                }

                if (!listed[name].SequenceEqual(before ?? []))
                {
                    changed.Add(name);
                }
            }
        }

        _clusters[cluster] = catalog;
        return catalog == known ? changed : null;
    }

    public void Forget(ObjectKey cluster) => _clusters.TryRemove(cluster, out _);

    private sealed class Catalog(string root)
    {
        public string Root => root;

        public Lock Gate { get; } = new();

        public Dictionary<string, (Branch[]? Branches, long Stamp)> Names { get; } = [];
    }
}
