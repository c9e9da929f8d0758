using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>A replica of a local cluster.</summary>
/// <param name="Name"><c>replica-N</c>, or that of a primary that was replaced.</param>
/// <param name="AsOf">The moment that it shows, an LSN or a time; null: it follows the primary.</param>
/// <param name="Port">Where it listened last; null: it has not run yet.</param>
public sealed record ReplicaSpec(string Name, string? AsOf = null, int? Port = null)
{
    /// <summary>With the port that it had, or with another one when that is in use.</summary>
    public ReplicaSpec WithFreePort() => Port is { } port && FreePorts.TryTake(port) ? this : this with { Port = FreePorts.Take(1)[0] };

    /// <summary>So many replicas, those that are there first. Point-in-time replicas stay and do not count.</summary>
    public static IReadOnlyList<ReplicaSpec> Fill(IReadOnlyList<ReplicaSpec> existing, int count, string primary = "compute")
    {
        var all = existing.Except(existing.Where(r => r.AsOf is null).Skip(count)).ToList();
        while (all.Count(r => r.AsOf is null) < count)
        {
            all.Add(Next(all, primary));
        }

        return all;
    }

    /// <summary>A further one, with the lowest free number.</summary>
    public static ReplicaSpec Next(IReadOnlyList<ReplicaSpec> existing, string primary) =>
        new(Enumerable.Range(0, existing.Count + 2).Select(i => $"replica-{i}").First(name => name != primary && existing.All(r => r.Name != name)));
}
