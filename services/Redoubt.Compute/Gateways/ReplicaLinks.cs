using Redoubt.Compute.Configuration;
using Redoubt.Control.Gateway;

namespace Redoubt.Compute.Gateways;

/// <summary>A replica's links to the gateways, while they send reads to replicas (docs/internals/replica-reads.md).</summary>
internal sealed class ReplicaLinks : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(ReplicaState.PeriodMs);

    private readonly ComputeOptions _options;
    private readonly Func<bool> _canServe;
    private readonly GatewayDialer _dialer;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly List<GatewayConnection> _linked = [];
    private readonly Task _running;
    private volatile GatewaySettings _settings = GatewayFile.None;
    private bool _isWithdrawn;

    /// <param name="canServe">Whether PostgreSQL answers, and follows the volume.</param>
    public ReplicaLinks(ComputeOptions options, Func<bool> canServe, ILogger logger)
    {
        (_options, _canServe) = (options, canServe);
        _dialer = new GatewayDialer(options.Tls, ServeAsync, logger);
        _running = options is { GatewayFile: { } path, AsOf: null } ? Task.Run(() => RunAsync(new GatewayFile(path))) : Task.CompletedTask;
    }

    /// <summary>Sends the current state to the gateways.</summary>
    public void Publish()
    {
        lock (_gate)
        {
            var state = new ReplicaState(_options.Name, _options.Port, !_isWithdrawn && _canServe())
            {
                Volume = _settings.Volume is null ? null : _options.Volume,
                GatewayVolume = _settings.Volume,
            };
            _linked.ForEach(connection => connection.Post(state));
        }
    }

    /// <summary>Stops taking new reads, permanently.</summary>
    public void Withdraw()
    {
        lock (_gate)
        {
            _isWithdrawn = true;
            Publish();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await _dialer.UpdateAsync([], Period, _stop.Token).ConfigureAwait(false);
        _stop.Dispose();
    }

    // Reads the gateway file periodically. An unusable file is not reported here, because the primary reports it.
    private async Task RunAsync(GatewayFile file)
    {
        while (!_stop.IsCancellationRequested)
        {
            file.Read();
            _settings = file.Settings;
            Publish();
            await _dialer.UpdateAsync(_settings.Reads == GatewayReads.Primary ? [] : file.Gateways, Period, _stop.Token)
                .ConfigureAwait(false);
            await Task.Delay(Period, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(GatewayConnection connection, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _linked.Add(connection);
            Publish();
        }

        try
        {
            await connection.RunAsync(_ => { }, cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _linked.Remove(connection);
            }
        }
    }
}
