using System.Threading.Channels;

namespace Redoubt.Compute.Gateways;

/// <summary>A signal that ends the current or the next pause of a polling loop early.</summary>
internal sealed class Nudge
{
    private readonly Channel<bool> _set = Channel.CreateBounded<bool>(1);

    public void Set() => _set.Writer.TryWrite(true);

    public async Task WaitAsync(TimeSpan pause, CancellationToken cancellation)
    {
        // Not the token's own timeout: that would throw an exception in every round of an idle process.
        using (new Timer(static nudge => ((Nudge)nudge!).Set(), this, pause, Timeout.InfiniteTimeSpan))
        {
            await _set.Reader.ReadAsync(cancellation).ConfigureAwait(false);
        }
    }
}
