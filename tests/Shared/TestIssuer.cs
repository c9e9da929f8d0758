using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Shared;

/// <summary>The production issuer for a volume that has no supervisor. It is quiet while the volume is settled.</summary>
/// <param name="volume">Volume id.</param>
/// <param name="shape">Of the volume.</param>
/// <param name="file">Gets its record.</param>
/// <param name="targets">The storage processes that run.</param>
internal sealed class TestIssuer(string volume, VolumeShape shape, string file, Func<IReadOnlyList<StorageTarget>> targets)
    : IAsyncDisposable
{
    private readonly ConfigurationIssuer _issuer = new(volume, shape, new ConfigurationFile(file, volume));
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Completes when every process that runs is a member.</summary>
    public Task Settled { get; private set; } = Task.CompletedTask;

    /// <inheritdoc cref="ConfigurationIssuer.Layout"/>
    public PageLayout? Layout { get => _issuer.Layout; set => _issuer.Layout = value; }

    /// <summary>A process has started.</summary>
    public void Wake() => Settled = SettleAsync(Settled);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task SettleAsync(Task before)
    {
        await before;

        // No Wait: this is the issuer's own loop, which goes on for as long as a test keeps a copy from joining.
        for (int pauseMs = 5; !await IsSettledAsync(); pauseMs = Math.Min(2 * pauseMs, 100))
        {
            await Task.Delay(pauseMs, _stop.Token);
        }
    }

    private async Task<bool> IsSettledAsync()
    {
        try
        {
            return (await _issuer.StepAsync(targets(), mayCreate: true, _stop.Token)).IsSettled;
        }
        catch (ObjectDisposedException)
        {
            // The test has stopped a process during the round.
            return false;
        }
    }
}
