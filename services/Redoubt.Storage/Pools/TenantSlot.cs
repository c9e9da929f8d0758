using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Grpc.Core;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Pools;

/// <summary>Manages a node's one copy of a volume. It applies one order at a time, and runs or stops the tenant accordingly.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Nobody asks the semaphore for a handle.")]
internal sealed class TenantSlot(TenantTable tenants, OrderStore orders, TenantFiles files)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for the tenant's cluster to see it broken, which makes its issuer look for a new disk.</summary>
    private static readonly TimeSpan ReopenAfter = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _changing = new(1);
    private readonly Lock _writing = new();
    private readonly ChangeSignal _changes = new();
    private volatile TenantOrder? _order;
    private volatile Tenant? _open;
    private volatile string? _failure;
    private volatile Lazy<long>? _closedBytes;
    private (ulong Id, CancellationTokenSource Stop, Task Ended)? _run;
    private bool _isClosed;

    /// <summary>Completes when <see cref="Status"/> may have changed.</summary>
    public Task NextChange => _changes.Next;

    public TenantStatus Status
    {
        get
        {
            var (order, open, failure) = (_order, _open, _failure);
            return order is null ? new TenantStatus() : new TenantStatus
            {
                Id = order.Id,
                Revision = order.Revision,
                Phase = (open, failure, order.Run) switch
                {
                    (not null, _, _) => TenantPhase.Open,
                    (_, not null, _) => TenantPhase.Broken,
                    (_, _, 0) => TenantPhase.Stopped,
                    _ => TenantPhase.Starting,
                },
                Message = failure ?? "",
                Owner = order.Owner,
                ReplacedBy = order.ReplacedBy,
                Cluster = order.Variables.GetValueOrDefault(Variables.Cluster, ""),
                Index = uint.TryParse(order.Variables.GetValueOrDefault(Variables.Index), CultureInfo.InvariantCulture, out uint i) ? i : 0,
                IsParked = open?.Open?.IsParked == true,
                QuotaBytes = order.QuotaBytes,
                UsedBytes = (ulong)((open?.Open?.Disk as TenantSpace)?.Used ?? ClosedBytes(order.Id)),
            };
        }
    }

    /// <summary>Takes over a folder of an earlier process; false if the slot has one. Without a readable order it keeps its data.</summary>
    public bool TryLoad(TenantId id)
    {
        if (_order is not null)
        {
            return false;
        }

        try
        {
            _order = orders.Read(id);
        }
        catch (InvalidDataException e)
        {
            _order = new TenantOrder { Id = id };
            _failure = e.Message;
        }

        return true;
    }

    public Task ResumeAsync() => ChangeAsync(() => RunAsync(_order?.Run ?? 0));

    /// <exception cref="RpcException">The order is outdated, or is for another copy of the volume, or the copy was deleted.</exception>
    public Task PutAsync(TenantOrder order) => ChangeAsync(async () =>
    {
        RequireCurrent(order);
        files.Check(order);
        if (_run?.Id != order.Run)
        {
            await RunAsync(0).ConfigureAwait(false);
        }

        try
        {
            var earlier = _order;
            orders.Write(order);
            _order = order;
            RecordSuccessor(order, earlier);
            if (_run is not null)
            {
                _ = WriteFiles();
            }
        }
        finally
        {
            await RunAsync(_order?.Run ?? 0).ConfigureAwait(false);
        }
    });

    public Task StopAsync(TenantId id, ulong run) => ChangeAsync(async () =>
    {
        if (_order is { Run: > 0 } order && order.Id.Equals(id) && order.Run == run)
        {
            var stopped = new TenantOrder(order) { Run = 0, Revision = order.Revision + 1 };
            orders.Write(stopped);
            _order = stopped;
            await RunAsync(0).ConfigureAwait(false);
        }
    });

    public Task DeleteAsync(TenantId id) => ChangeAsync(async () =>
    {
        bool isHere = id.Equals(_order?.Id);
        await (isHere ? RunAsync(0) : Task.CompletedTask).ConfigureAwait(false);
        orders.Delete(id);
        _order = isHere ? null : _order;
    });

    public Task CloseAsync() => ChangeAsync(() =>
    {
        _isClosed = true;
        return RunAsync(0);
    });

    /// <summary>The time of the switch is not known here.</summary>
    private void RecordSuccessor(TenantOrder order, TenantOrder? earlier)
    {
        string folder = orders.Folders.DataOf(order.Id);
        if (order.ReplacedBy.Length > 0)
        {
            new SuccessorFile(order.ReplacedBy, Since: null).Write(folder);
        }
        else if (earlier is { ReplacedBy.Length: > 0 })
        {
            SuccessorFile.Delete(folder);
        }
    }

    private long ClosedBytes(TenantId id) => (_closedBytes ??= new(() => orders.BytesOf(id))).Value;

    private void RequireCurrent(TenantOrder order)
    {
        if (orders.IsDeleted(order.Id))
        {
            throw Refusal.Segment.ToException("this copy was deleted from the node");
        }

        if (_order is { } other && !other.Id.Equals(order.Id))
        {
            throw Refusal.Taken.ToException("the node has another copy of the volume");
        }

        if (order.Revision <= _order?.Revision)
        {
            throw Refusal.Contradiction.ToException("the node has a newer order for this copy");
        }
    }

    private async Task ChangeAsync(Func<Task> change)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        try
        {
            await change().ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
            Announce();
        }
    }

    /// <summary>Stops any other run, and starts the given one. An id of 0 only stops.</summary>
    private async Task RunAsync(ulong id)
    {
        if (_run is { } old && old.Id != id)
        {
            await old.Stop.CancelAsync().ConfigureAwait(false);
            await old.Ended.ConfigureAwait(false);
            old.Stop.Dispose();
            _run = null;
            _failure = null;
            files.Remove();
        }

        if (_run is null && id != 0 && !_isClosed)
        {
            var stop = new CancellationTokenSource();
            _failure = null;
            _run = (id, stop, Task.Run(() => KeepOpenAsync(stop.Token)));
        }
    }

    private async Task KeepOpenAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Tenant? tenant = null;
            try
            {
                RestoreOrder();
                tenant = tenants.Add(files.OptionsOf(WriteFiles(), () => (long)Math.Min(_order?.QuotaBytes ?? 0, long.MaxValue)));
                await tenant.OpenAsync().WaitAsync(stop).ConfigureAwait(false);
                _open = tenant;
                _failure = null;
                Announce();
                _failure = await tenant.Lost.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _failure = stop.IsCancellationRequested ? null : e.Message;
            }

            _open = null;
            var closing = tenant is null ? Task.CompletedTask : tenants.RemoveAsync(tenant);
            await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Announce();
            var pause = tenant is { Lost.IsCompleted: true } ? ReopenAfter : RetryAfter;
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stores the order again if it was deleted together with the tenant's folder. The node needs it at its next start.</summary>
    private void RestoreOrder()
    {
        // A change that is under way writes or deletes the order itself.
        if (!_changing.Wait(0))
        {
            return;
        }

        try
        {
            if (_order is { } order && !File.Exists(orders.Folders.OrderOf(order.Id)))
            {
                orders.Write(order);
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Writes the files of the current order, and returns that order.</summary>
    private TenantOrder WriteFiles()
    {
        lock (_writing)
        {
            var order = _order!;
            files.Write(order);
            return order;
        }
    }

    private void Announce()
    {
        _closedBytes = null;
        _changes.Raise();
    }
}
