using Redoubt.Control.Environments;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Supervision;

/// <content>Replicas: they come and go while the cluster runs, and are kept in <c>cluster.json</c>.</content>
internal sealed partial class Supervisor
{
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(10);
    private readonly SemaphoreSlim _changing = new(1);
    private readonly LocalDrain _drain = new();
    private volatile IReadOnlyList<ManagedProcess> _replicas = [];

    private IReadOnlyList<ManagedProcess> Replicas => _replicas;

    /// <summary>Where the PostgreSQL of a replica listens, or the primary's.</summary>
    public string PortOf(string? replica) => (replica is null ? _processes[^1] : Find(replica)[0]).Is.Environment[Variables.Port];

    /// <summary>Adds a replica and waits until it answers.</summary>
    /// <param name="asOf">The moment that it shows, an LSN or a time; null: it follows the primary.</param>
    /// <param name="name">Null: the next free one.</param>
    /// <exception cref="CliException">It cannot show that moment, or does not answer in time; then it is there, and goes on trying.</exception>
    public async Task<string> AddReplicaAsync(string? asOf = null, string? name = null)
    {
        ManagedProcess replica;
        await _changing.WaitAsync(_stop.Token);
        try
        {
            var added = (name is null ? ReplicaSpec.Next(_spec.Replicas, _spec.Primary) : new(name)).WithFreePort() with { AsOf = asOf };
            if (_spec.Replicas.Any(r => r.Name == name))
            {
                throw new CliException($"{name} was added by another command meanwhile", "run this one again.");
            }

            replica = MakeReplica(added);
            await replica.StartAsync();
            _replicas = [.. _replicas, replica];
            Change(now => now with { Replicas = [.. now.Replicas, added] });
        }
        finally
        {
            _changing.Release();
        }

        for (long began = Environment.TickCount64; Environment.TickCount64 - began < AnswerPatience.TotalMilliseconds; await Task.Delay(LookPause, _stop.Token))
        {
            if (await _status.SaysAsync(replica) is (ProcessRoles.Replica, ProcessStates.Ready))
            {
                var logins = new ClusterLogins(_paths);
                string uri = LocalDatabase.As(LocalDatabase.Uri(replica.Is.Environment[Variables.Port]), ClusterLogins.Superuser, logins.Shown);
                return $"{replica.Is.Name} {(asOf is null ? "" : $"shows {asOf} and ")}answers at {LocalDatabase.InDatabase(uri, _spec.AppDatabase, logins.PassFile)}";
            }

            if (asOf is not null && await _status.FailureAsync(replica) is { } problem)
            {
                await RemoveReplicaAsync(replica.Is.Name);
                throw new CliException($"A point-in-time replica cannot start at {asOf}: {problem}");
            }

            if (replica.Failure is { } failure)
            {
                throw new CliException($"{replica.Is.Name} cannot start: {failure.TrimEnd('.')}", $"./redoubt replica remove {replica.Is.Name} {_paths.Options(_spec.Name)} removes it.");
            }
        }

        throw new CliException($"{replica.Is.Name} does not answer yet", $"see ./redoubt status and {_paths.LogOf(replica.Is.Name)}.");
    }

    /// <summary>Drains a replica, stops it and deletes its folder.</summary>
    /// <exception cref="CliException">There is none of that name.</exception>
    public async Task<string> RemoveReplicaAsync(string name)
    {
        if (_replicas.FirstOrDefault(r => r.Is.Name == name) is not { } replica || await _status.SaysAsync(replica) is not (_, ProcessStates.Ready))
        {
            return await DeleteReplicaAsync(name);
        }

        try
        {
            // Outside the lock: a failover does not wait for it.
            int port = int.Parse(replica.Is.Environment[Variables.Port], System.Globalization.CultureInfo.InvariantCulture);
            string server = LocalDatabase.ConnectionString(port, passFile: new ClusterLogins(_paths).PassFile);
            bool isIdle = await _drain.RunAsync(replica, server, _stop.Token);
            return await DeleteReplicaAsync(name) + (isIdle ? "" : $"; sessions that were still busy after {ReplicaDrain.Limit.Seconds} s were ended");
        }
        finally
        {
            _drain.End(replica);
        }
    }

    private async Task<string> DeleteReplicaAsync(string name)
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            var replica = _replicas.FirstOrDefault(r => r.Is.Name == name)
                ?? throw CliException.Usage($"There is no replica '{name}'", "./redoubt replica list lists them.");
            await replica.StopAsync(ComputePatience);
            _replicas = [.. _replicas.Where(r => r != replica)];
            Change(now => now with { Replicas = [.. now.Replicas.Where(r => r.Name != name)] });
            Folders.Empty(replica.Is.DataDir);
            Directory.Delete(replica.Is.DataDir);
            if (_paths.Process(name) is var folder && Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
            {
                Directory.Delete(folder); // after a major upgrade the data is in a subfolder
            }

            return $"removed {name}";
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Ports of those that follow the primary and are not far behind: who else would show clients a past that they do not expect.</summary>
    private async Task<int[]> FreshReplicasAsync()
    {
        var lags = await Task.WhenAll(_replicas.Where(Follows).Select(async r => (Replica: r, Lag: await _status.LagMsAsync(r))));
        return [.. lags.Where(l => l.Lag < ReplicaChoice.MaxReadLagMs && !_drain.Has(l.Replica)).Select(l => int.Parse(l.Replica.Is.Environment[Variables.Port], System.Globalization.CultureInfo.InvariantCulture))];
    }

    private ManagedProcess MakeReplica(ReplicaSpec replica)
    {
        var log = new LogFile(_paths.LogOf(replica.Name));
        _logs.Add(log);
        return new ManagedProcess(ClusterDefinition.Replica(replica, replica.Port!.Value, _spec, _paths, _processes[^1].Is), _spawner, log);
    }

    /// <summary>Other commands may have changed other parts of the file.</summary>
    private void Change(Func<ClusterSpec, ClusterSpec> change)
    {
        lock (ClusterSpec.Updating)
        {
            var spec = change(_spec);
            (ClusterSpec.Load(_paths.Spec) ?? spec).WithRuntimeStateOf(spec).Save(_paths.Spec);
            _spec = spec;
        }
    }
}
