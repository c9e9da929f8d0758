using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;

namespace Redoubt.Local.Supervision;

/// <summary>Adds and removes the replicas of a running cluster, and records them in <c>cluster.json</c>.</summary>
internal sealed class ReplicaSet(ClusterHost host)
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60), PollInterval = TimeSpan.FromMilliseconds(10);
    private readonly ConcurrentDictionary<ManagedProcess, bool> _draining = new();

    /// <summary>Whether a replica is about to be removed, and so gets no new clients.</summary>
    public bool IsDraining(ManagedProcess replica) => _draining.ContainsKey(replica);

    public ManagedProcess NewProcess(ReplicaSpec replica) => host.NewProcess(
        ClusterDefinition.Replica(replica, replica.Port!.Value, host.Spec, host.Paths, host.Primary.Is), host.OpenLog(replica.Name));

    /// <summary>The ports of the replicas that may get reads, because they follow the primary with little lag.</summary>
    public async Task<int[]> FreshPortsAsync()
    {
        var lags = await Task.WhenAll(
            host.Processes.Followers.Select(async each => (Replica: each, Ms: await host.Status.LagMsAsync(each))));
        return [.. lags.Where(lag => lag.Ms < ReplicaChoice.MaxReadLagMs && !IsDraining(lag.Replica)).Select(lag => lag.Replica.Is.Port)];
    }

    /// <summary>Adds a replica, and waits until it answers.</summary>
    /// <param name="asOf">The LSN or time of a point-in-time replica; null: it follows the primary.</param>
    /// <param name="name">The replica's name; null means the next free one.</param>
    /// <exception cref="CliException">It cannot show that point, and is removed; or it does not answer in time, and stays.</exception>
    public async Task<string> AddAsync(string? asOf = null, string? name = null)
    {
        var replica = await host.WhileChangingAsync(() => StartAsync(asOf, name));
        name = replica.Is.Name;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < StartTimeout; await Task.Delay(PollInterval, host.Stopping))
        {
            var report = await host.Status.ProbeAsync(replica);
            if (report is { Role: ProcessRoles.Replica, State: ProcessStates.Ready })
            {
                replica.MarkReady();
                var logins = new ClusterLogins(host.Paths);
                string uri = LocalDatabase.As(LocalDatabase.Uri($"{replica.Is.Port}"), ClusterLogins.Superuser, logins.Shown);
                string shows = asOf is null ? "" : $"shows {asOf} and ";
                return $"{name} {shows}answers at {LocalDatabase.InDatabase(uri, host.Spec.AppDatabase, logins.PassFile)}";
            }

            if (asOf is not null && report is { State: ProcessStates.Failed, Message: [_, ..] problem })
            {
                await RemoveAsync(name);
                throw new CliException($"A point-in-time replica cannot start at {asOf}: {problem}") { EarliestLsn = report.EarliestLsn };
            }

            if (replica.Failure is { } failure)
            {
                throw new CliException($"{name} cannot start: {failure}", $"./redoubt replica remove {name} {host.Options} removes it.");
            }
        }

        throw new CliException($"{name} does not answer yet", $"see ./redoubt status and {host.Paths.LogOf(name)}.");
    }

    /// <summary>Drains a replica, stops it and deletes its folder.</summary>
    public async Task<string> RemoveAsync(string name)
    {
        var replica = Find(name);
        if (replica is null || await host.Status.SaysAsync(replica) is not (_, ProcessStates.Ready))
        {
            return await host.WhileChangingAsync(() => DeleteAsync(name));
        }

        try
        {
            // The drain is outside the lock, so that a failover does not wait for it.
            _draining[replica] = true;
            bool isIdle = await ReplicaDrain.WaitAsync(
                2 * ReadPort.LookEvery, end => CountBusySessionsAsync(replica, end), TimeProvider.System, host.Stopping);
            string ended = isIdle ? "" : $"; sessions that were still busy after {ReplicaDrain.Limit.Seconds} s were ended";
            return await host.WhileChangingAsync(() => DeleteAsync(name)) + ended;
        }
        finally
        {
            _draining.TryRemove(replica, out _);
        }
    }

    private ManagedProcess? Find(string name) => host.Replicas.FirstOrDefault(replica => replica.Is.Name == name);

    private async Task<ManagedProcess> StartAsync(string? asOf, string? name)
    {
        if (host.Spec.Replicas.Any(replica => replica.Name == name))
        {
            throw new CliException($"{name} was added by another command meanwhile", "run this one again.");
        }

        var named = name is null ? ReplicaSpec.Next(host.Spec.Replicas, host.Spec.Primary) : new(name);
        var added = named.WithFreePort() with { AsOf = asOf };
        var process = NewProcess(added);
        await process.StartAsync();
        host.ChangeProcesses(now => now with { Replicas = [.. now.Replicas, process] });
        host.Change(now => now with { Replicas = [.. now.Replicas, added] });
        return process;
    }

    private async Task<string> DeleteAsync(string name)
    {
        var process = Find(name) ?? throw CliException.Usage($"There is no replica '{name}'", "./redoubt replica list lists them.");
        await process.StopAsync(ClusterHost.ComputeStopTimeout);
        host.ChangeProcesses(now => now with { Replicas = [.. now.Replicas.Where(replica => replica != process)] });
        host.Change(now => now with { Replicas = [.. now.Replicas.Where(replica => replica.Name != name)] });
        Folders.Empty(process.Is.DataDir);
        Directory.Delete(process.Is.DataDir);

        // After a major upgrade the data is in a subfolder.
        if (host.Paths.Process(name) is var folder && Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            Directory.Delete(folder);
        }

        return $"removed {name}";
    }

    /// <returns>The number of busy sessions; null if it cannot be determined.</returns>
    private async Task<long?> CountBusySessionsAsync(ManagedProcess replica, CancellationToken cancellation)
    {
        try
        {
            string server = LocalDatabase.ConnectionString(replica.Is.Port, passFile: new ClusterLogins(host.Paths).PassFile);
            await using var connection = new NpgsqlConnection(server);
            await connection.OpenAsync(cancellation);
            await using var command = new NpgsqlCommand(ReplicaDrain.BusySessions, connection);
            return (long?)await command.ExecuteScalarAsync(cancellation);
        }
        catch (NpgsqlException e)
        {
            // A server that does not listen, starts or stops has no sessions. One that refuses the login may have.
            return e.InnerException is SocketException || e.SqlState == PostgresErrorCodes.CannotConnectNow ? 0 : null;
        }
    }
}
