using System.Text.Json;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The snapshots of an episode: those that a user takes, and those that upgrades and rollbacks leave.</summary>
internal sealed class SnapshotErrands(Subject subject, BranchErrands branches, ClusterErrands clusters)
{
    private readonly Dictionary<string, Mark> _snapshots = [];
    private int _made;

    public bool Exist => _snapshots.Count > 0;

    public void Add(string name, Mark mark) => _snapshots.Add(name, mark);

    /// <summary>Takes a snapshot, and branches it. A volume's first snapshot stays, and half of the others go under their branch.</summary>
    public async Task CreateAsync(Random random)
    {
        string name = $"s{_made++}";
        long[] least = subject.Ledger.Acknowledged;
        await subject.OnAsync("snapshot", "create", name);
        var mark = new Mark(subject.Spec, subject.Ledger, least, subject.Ledger.Attempted);
        bool stays = random.Next(2) == 0 || _snapshots.Values.All(other => other.Volume != mark.Volume);
        Add(name, mark);
        if (subject.Plan.Has(Feature.Branch))
        {
            await branches.CreateAtSnapshotAsync(name, mark, random);
        }

        if (!stays)
        {
            _snapshots.Remove(name);
            await subject.TryAsync(() => subject.OnAsync("snapshot", "delete", name));
        }
    }

    /// <summary>Deletes the snapshots of the oldest kept volume, and so that volume.</summary>
    public async Task FreeVolumeAsync()
    {
        foreach (string name in subject.Spec.Kept![0].Snapshots.Select(snapshot => snapshot.Name))
        {
            _snapshots.Remove(name);
            await subject.InsistAsync($"{name} to be deleted", () =>
                subject.Spec.KeptSnapshots.Any(s => s.Name == name) ? subject.OnAsync("snapshot", "delete", name) : Task.CompletedTask);
        }
    }

    /// <summary>Reads every snapshot: through a branch, or through a clone if it is of a kept volume.</summary>
    public async Task CheckAllAsync()
    {
        string list = await subject.OnAsync("snapshot", "list", "-o", "json");
        foreach (var (name, mark) in _snapshots)
        {
            Assert.Contains(JsonSerializer.Serialize(name), list, StringComparison.Ordinal);
            await (mark.Volume == subject.Spec.Volume ? branches.ReadSnapshotAsync(name, mark) : clusters.CloneAsync(name, mark));
        }
    }
}
