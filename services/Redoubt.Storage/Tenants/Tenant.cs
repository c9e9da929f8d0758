using Redoubt.Storage.Nodes;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tenants;

/// <summary>
/// One copy of a cluster's storage on this node, with its credentials and metrics. It is restored, opens, fails and closes independently of
/// the other tenants (docs/decisions/0260). Thread-safe.
/// </summary>
internal sealed class Tenant : IAsyncDisposable
{
    private const long SeedingCacheBytes = 8 << 20;

    private readonly StorageNode _node;
    private readonly CancellationTokenSource _closing = new();
    private readonly Holds _requests = new();
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<string> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _opened, _closed;
    private RestoreSource? _source;
    private volatile OpenTenant? _open;
    private volatile TenantState _state;

    public Tenant(StorageNode node, TenantOptions options, ILogger logger)
    {
        _node = node;
        Root = VolumeOptions.ForRoot(options.Share?.Node ?? node.Options, options);
        Logger = logger;
        Progress = new SeedingProgress(options.Shape.Groups);
        if (options.Tls is { } tls)
        {
            tls.Tell = logger.TlsFilesRefused;
            Metrics.Certificate(tls);
        }
    }

    public TenantOptions Options => Root.Tenant;

    public VolumeOptions Root { get; }

    public ILogger Logger { get; }

    public StorageMetrics Metrics { get; } = new();

    public DrillState Drills { get; } = new();

    public TenantState State => _state;

    /// <summary>The progress of the restore, while the state is <see cref="TenantState.Restoring"/>.</summary>
    public SeedingProgress Progress { get; }

    /// <summary>The error, if the state is <see cref="TenantState.Broken"/>.</summary>
    public string? Failure { get; private set; }

    /// <summary>Completes with the reason when its root has lost files. Its owner then closes it, and opens what is left.</summary>
    public Task<string> Lost => _lost.Task;

    /// <summary>The open tenant; null until it has opened. A request uses <see cref="TryEnter"/> instead.</summary>
    public OpenTenant? Open => _open;

    /// <summary>Cancelled when it begins to close. Its connections must end then.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>The message for a request that cannot be served now.</summary>
    public string Refusal => State switch
    {
        _ when Closing.IsCancellationRequested => $"{Root.Name} is stopping",
        TenantState.Restoring => $"{Root.Name} is restoring volume {Root.Volume}",
        TenantState.Broken => $"{Root.Name} cannot open volume {Root.Volume}: {Failure}",
        _ => $"{Root.Name} is opening volume {Root.Volume}",
    };

    /// <summary>Restores the root if necessary, and opens it. A failure is thrown, and leaves the tenant broken.</summary>
    /// <param name="restoring">Is called before a restore begins, and may return a token that interrupts it.</param>
    /// <exception cref="OperationCanceledException">A restore was interrupted. It resumes at the next opening.</exception>
    public Task OpenAsync(Func<Task<CancellationToken>>? restoring = null)
    {
        lock (_gate)
        {
            Closing.ThrowIfCancellationRequested();
            return _opened ??= Task.Run(() => RestoreAndOpenAsync(restoring));
        }
    }

    /// <summary>Starts its background work, once the node's port listens.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_closed is null)
            {
                _open?.Start();
            }
        }
    }

    /// <summary>Begins a call or a stream, which <see cref="Exit"/> ends.</summary>
    /// <returns>The open tenant, or null if it is not open or is closing. After null, do not call <see cref="Exit"/>.</returns>
    public OpenTenant? TryEnter() => _open is { } open && _requests.TryEnter() ? open : null;

    public void Exit() => _requests.Exit();

    public void ReportLoss(string reason) => _lost.TrySetResult(reason);

    /// <summary>Ends its restore, connections and background work, and flushes its volumes. Its folder stays.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _closed ??= CloseAfterAsync(Task.WhenAll(_closing.CancelAsync(), _opened ?? Task.CompletedTask));
            return new ValueTask(_closed);
        }
    }

    /// <summary>Completes when the last request has left a closed tenant, so that nothing uses its folder any more.</summary>
    public Task DrainAsync() => _requests.CloseAsync();

    private async Task RestoreAndOpenAsync(Func<Task<CancellationToken>>? restoring)
    {
        try
        {
            Directory.CreateDirectory(Root.DataDir);
            _source = Root.RestoreFile is { } file ? RestoreSource.Open(file, Root, Drills, Logger.ArchiveLeaseFailed) : null;
            if (_source is not null && Seeding.IsNeeded(Root))
            {
                _state = TenantState.Restoring;
                var interrupted = restoring is null ? default : await restoring().ConfigureAwait(false);
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(Closing, interrupted);
                using var cache = new RocksCache(SeedingCacheBytes);
                await Seeding.PrepareAsync(Root, _source, cache, Progress, Logger, stop.Token).ConfigureAwait(false);
            }

            await _node.Scheduler.Blocking.RunAsync(() => _open = new OpenTenant(_node, this, _source)).ConfigureAwait(false);
            _state = TenantState.Open;
        }
        catch (Exception e) when (!Closing.IsCancellationRequested)
        {
            Failure = e.Message;
            _state = TenantState.Broken;
            throw;
        }
    }

    private async Task CloseAfterAsync(Task settled)
    {
        // No request begins from here on. Those that wait for the volume end only when it is disposed.
        _ = _requests.CloseAsync();
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await _node.Scheduler.Blocking.RunAsync(() => _open?.Dispose()).ConfigureAwait(false);
        }
        finally
        {
            _source?.Dispose();
            _state = TenantState.Closed;
        }
    }
}
