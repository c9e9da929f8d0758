using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Pools;

/// <summary>A storage copy that is a tenant of a pool's node. The supervisor starts, stops and asks it as it does a process.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Nobody asks the semaphore for a handle.")]
internal sealed class PooledCopy(ManagedProcess.Definition definition, Spawner spawner, LogFile log)
    : ManagedProcess(definition, spawner, log)
{
    /// <summary>How often the order's files are checked for changes. At a start, an upgrade waits for the restore file.</summary>
    private static readonly TimeSpan StartingPoll = TimeSpan.FromMilliseconds(50), OpenPoll = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(300);

    /// <summary>After its node has been silent this long, the copy counts as unable to start, so that no move waits for it.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromSeconds(15);

    private readonly Action _announce = spawner.Announce;
    private readonly SemaphoreSlim _gate = new(1);
    private readonly ChangeSignal _changed = new();
    private (TenantClaim Claim, Lazy<PoolClient> Client, CancellationTokenSource Stop, Task Ended)? _run;
    private volatile Observation _seen = new();

    /// <summary>The process ID of its node, while that runs the tenant.</summary>
    public override int? Pid => _seen.Pid;

    public override string? Failure
    {
        get
        {
            var seen = _seen;
            return seen.IsFailure || Stopwatch.GetElapsedTime(seen.Since) > LostAfter ? seen.Problem : null;
        }
    }

    public override string? Problem => _seen.Problem;

    /// <summary>A tenant if the definition has a claim, and otherwise a process.</summary>
    public static ManagedProcess OrProcess(Definition definition, Spawner spawner, LogFile log) =>
        definition.Claim is null ? new ManagedProcess(definition, spawner, log) : new PooledCopy(definition, spawner, log);

    public override void Become(Definition next)
    {
        base.Become(next);
        _changed.Raise();
    }

    public override Task<bool> IsKeptAliveAsync() => LockedAsync(static () => Task.CompletedTask);

    public override Task StartAsync() => LockedAsync(BeginAsync);

    public override Task StopAsync(TimeSpan patience) => LockedAsync(EndAsync);

    /// <summary>Closes the tenant instead of killing it, because it shares its node's process with other tenants.</summary>
    public override Task KillAsync(bool stay, bool wipe) => LockedAsync(async () =>
    {
        bool comesBack = _run is not null && !stay;
        await EndAsync();
        if (wipe && Directory.Exists(Is.DataDir))
        {
            Folders.Empty(Is.DataDir);
            Note("wiped");
        }

        if (comesBack)
        {
            Restarts++;
            await BeginAsync();
        }
    });

    /// <returns>Whether it is wanted to run afterwards.</returns>
    private async Task<bool> LockedAsync(Func<Task> work)
    {
        using var turn = await _gate.EnterAsync(CancellationToken.None);
        await work();
        return _run is not null;
    }

    private Task BeginAsync()
    {
        if (_run is null)
        {
            var claim = Is.Claim! with { Run = (ulong)Random.Shared.NextInt64(1, long.MaxValue) };
            claim.Write(Is.Folder);
            new PoolOwners(claim.Pool()).Register(claim);

            // The client is created lazily, because the pool may be gone, and that must not stop the cluster's other copies.
            var client = new Lazy<PoolClient>(() => new(claim.Pool()), LazyThreadSafetyMode.PublicationOnly);
            var stop = new CancellationTokenSource();
            State = Running;
            Note($"its log is that of volume {claim.Volume} in {claim.Pool().Common.LogOf(claim.Placement.Node)}");
            _run = (claim, client, stop, Task.Run(() => KeepAsync(claim, client, stop.Token)));
        }

        return Task.CompletedTask;
    }

    private async Task EndAsync()
    {
        if (_run is not var (claim, client, stop, ended))
        {
            return;
        }

        await stop.CancelAsync();
        await ended;
        try
        {
            await NodeOf(claim, client).StopTenantAsync(new() { Id = claim.Id, Run = claim.Run }, PoolClient.Call(default));
        }
        catch (Exception e) when (e is RpcException or CliException)
        {
            new PendingOrders(claim.Pool()).Stop(claim);
        }
        finally
        {
            _run = null;
            _seen = new();
            State = ProcessStates.Stopped;
            (client.IsValueCreated ? client.Value : null)?.Dispose();
            stop.Dispose();
        }

        if (TenantClaims.IsIn(Is.Folder))
        {
            (claim with { Run = 0 }).Write(Is.Folder);
        }
    }

    private static PoolService.PoolServiceClient NodeOf(TenantClaim claim, Lazy<PoolClient> client) =>
        client.Value.Of(client.Value.Spec.Node(claim.Placement.Node));

    private async Task KeepAsync(TenantClaim claim, Lazy<PoolClient> client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(claim, NodeOf(claim, client), stop);
            }
            catch (Exception e) when (e is RpcException or CliException or IOException or UnauthorizedAccessException)
            {
                string node = $"{claim.Placement.Node} of the storage pool {claim.Pool().Title}";
                Record(e switch
                {
                    _ when stop.IsCancellationRequested => _seen,
                    RpcException call when call.Refusal() is Refusal.Unknown or Refusal.Stopping or Refusal.Contradiction =>
                        new(Problem: $"{node} does not answer: {call.Reason()}".TrimEnd(':', ' ')),
                    _ => new(Problem: e is RpcException refused ? $"{node}: {refused.Reason()}" : e.Message, IsFailure: true),
                });
                await Task.Delay(RetryAfter, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Sends the order, and watches the tenant until the order has to be sent again.</summary>
    private async Task FollowAsync(TenantClaim claim, PoolService.PoolServiceClient node, CancellationToken stop)
    {
        var changed = _changed.Next;
        var order = new OrderBuilder().Build(Is, claim);
        var before = await node.GetNodeAsync(new() { Volume = claim.Id.Volume }, PoolClient.Call(stop));
        ulong revision = (before.Tenants.FirstOrDefault()?.Revision ?? 0) + 1;

        // This call is not cancellable, because the StopTenant call that follows a cancellation could overtake it.
        var status = await node.PutTenantAsync(new TenantOrder(order) { Revision = revision }, PoolClient.Call(default));
        while (status.Revision == revision)
        {
            Record(status.Phase == TenantPhase.Broken ? new(Problem: status.Message, IsFailure: true) : new((int)before.Pid));
            _announce();
            using var watch = node.AwaitTenantAsync(status, cancellationToken: stop);
            var poll = status.Phase == TenantPhase.Starting ? StartingPoll : OpenPoll;
            while (await Task.WhenAny(watch.ResponseAsync, changed, Task.Delay(poll, CancellationToken.None)) != watch.ResponseAsync)
            {
                changed = _changed.Next;
                if (!order.Equals(new OrderBuilder().Build(Is, claim)))
                {
                    return;
                }
            }

            status = await watch;
        }

        await Task.Delay(RetryAfter, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Record(Observation now)
    {
        var before = _seen;
        _seen = now with { Since = before.Problem is null ? Stopwatch.GetTimestamp() : before.Since };
        State = now.Problem is null ? Running : Waiting;
        if (now.Problem is { } problem && problem != before.Problem)
        {
            Note(problem);
            _announce();
        }
    }

    private sealed record Observation(int? Pid = null, string? Problem = null, bool IsFailure = false, long Since = 0);
}
