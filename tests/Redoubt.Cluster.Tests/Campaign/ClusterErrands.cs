using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>What users do with the cluster itself during a campaign.</summary>
internal sealed class ClusterErrands(Subject subject)
{
    private int _restores;

    /// <summary>Reads the past through a point-in-time replica.</summary>
    public async Task ShowAsync(Mark mark)
    {
        await RemovePastReplicasAsync();
        await subject.AskAsync("replica add", $"{mark.Lsn}");
        var replica = (await subject.Cluster.StatusAsync()).Processes.Single(p => p.AsOf is not null);
        mark.Judge(await new LedgerDatabase($"{replica.Name} as of {mark.Lsn}", replica.Uri!).ObserveAsync());
        await RemovePastReplicasAsync();
    }

    /// <summary>Restores a point from the archive.</summary>
    public async Task RestoreAsync(Mark mark)
    {
        await (mark.Volume == subject.Spec.Volume ? Archives.ReachedAsync(subject.Cluster.Paths.Folder, mark.Lsn) : Task.CompletedTask);
        await CopyAsync($"{mark.Lsn}", mark, "restore", "--from", $"{subject.Archive.Url}/{mark.Volume}", "--to-lsn", $"{mark.Lsn}");
    }

    /// <summary>Restores a snapshot.</summary>
    public Task CloneAsync(string snapshot, Mark mark) =>
        CopyAsync(snapshot, mark, "snapshot", "restore", snapshot, "--dir", subject.Cluster.Paths.Folder);

    /// <summary>Rewrites a table or its index, and writes enough WAL for storage to move its horizon.</summary>
    public async Task MaintainAsync(Random random)
    {
        string rewrite = random.GetItems(["VACUUM FULL entries", "REINDEX TABLE entries", "VACUUM FREEZE"], 1)[0];
        foreach (string sql in (string[])[rewrite, "SELECT pg_logical_emit_message(false, 'x', repeat('x', 17 << 20))", "CHECKPOINT"])
        {
            subject.Note(sql);
            await subject.Gateway.SqlAsync(sql);
        }
    }

    /// <summary>Waits until each replica that follows the primary shows all commits so far.</summary>
    public async Task ReplicasCatchUpAsync()
    {
        long[] least = subject.Ledger.Acknowledged;
        var status = await subject.Cluster.StatusAsync();
        foreach (var replica in status.Processes.Where(p => p is { Role: ProcessRoles.Replica, AsOf: null }))
        {
            var seen = await Wait.ForAsync(
                $"{replica.Name} to show {string.Join('/', least)}", new LedgerDatabase(replica.Name, replica.Uri!).ObserveAsync,
                shown => shown.Counts.Zip(least).All(pair => pair.First >= pair.Second), shown => shown.Counts.Sum());
            subject.Ledger.Judge(seen, least, subject.Ledger.Attempted);
        }
    }

    /// <summary>Has a command make a cluster of one copy, judges it, commits to it, and lets it fetch all its pages.</summary>
    private async Task CopyAsync(string point, Mark mark, params string[] command)
    {
        var clusters = subject.Cluster.Clusters;
        string name = $"restored-{_restores++}", manifest = clusters.Dir($"{name}.yaml");
        await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, "
            + $"metadata: {{name: {name}}}, spec: {{postgres: {{version: {mark.Postgres}}}, storage: {{copies: 1}}}}}}");
        await subject.RunAsync([.. command, "-f", manifest, .. clusters.As(name)]);

        var database = new LedgerDatabase($"{name} at {point}", await Commands.UriAsync(clusters.Dir(name)));
        var seen = await database.ObserveAsync();
        mark.Judge(seen);
        await using (var writer = new LedgerWriter(database, new Ledger(seen), client: 0))
        {
            await Wait.UntilAsync($"a commit on {name}", writer.TryCommitAsync);
        }

        await Commands.HydratedAsync(clusters.Dir(name));
        await Commands.StopAsync(clusters.Dir(name));
        Directory.Delete(clusters.Dir(name), recursive: true);
    }

    private async Task RemovePastReplicasAsync()
    {
        foreach (var replica in (await subject.Cluster.StatusAsync()).Processes.Where(p => p.AsOf is not null))
        {
            await subject.AskAsync("replica remove", replica.Name);
        }
    }
}
