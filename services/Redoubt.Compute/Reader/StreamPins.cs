using System.Diagnostics;
using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Manages the pins at which change streams read their snapshots. Any one storage process acts for all copies.</summary>
internal sealed class StreamPins(IReadOnlyList<StorageProcess> storage, string volume) : IDisposable
{
    /// <summary>Longer than the 10 s after which storage itself gives up.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private readonly SemaphoreSlim _exclusive = new(1);
    private int _asked;

    /// <summary>Replaces the slot's pin with one at the end of the durable WAL.</summary>
    /// <exception cref="OrderFailedException">Storage cannot, or the WAL does not reach <paramref name="lowest"/>.</exception>
    public Task<Lsn> PinAsync(string slot, Lsn lowest, CancellationToken cancellationToken) => AskAsync(
        async (client, call) =>
        {
            for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause, cancellationToken).ConfigureAwait(false))
            {
                await DeleteAsync(client, slot, call()).ConfigureAwait(false);
                var request = new CreateSnapshotRequest { Volume = volume, Stream = slot };
                var pin = await client.CreateAsync(request, call()).ConfigureAwait(false);

                // PostgreSQL's insert position lies behind the header of a page on which no record begins yet.
                var at = new Lsn(pin.Lsn);
                if (WalAddress.NextRecordStart(at) >= lowest)
                {
                    return at;
                }

                if (Stopwatch.GetElapsedTime(began) > ReachTimeout)
                {
                    await DeleteAsync(client, slot, call()).ConfigureAwait(false);
                    throw new OrderFailedException($"the durable WAL ends at {at}, before {lowest}");
                }
            }
        },
        cancellationToken);

    /// <summary>The LSN of the slot's pin; null: it has none.</summary>
    /// <exception cref="OrderFailedException">No storage process answers.</exception>
    public Task<Lsn?> FindAsync(string slot, CancellationToken cancellationToken) => AskAsync<Lsn?>(
        async (client, call) =>
        {
            var reply = await client.ListAsync(new ListSnapshotsRequest { Volume = volume, Stream = slot }, call()).ConfigureAwait(false);
            var pin = reply.Snapshots.LastOrDefault();
            return pin is null ? null : new Lsn(pin.Lsn);
        },
        cancellationToken);

    /// <summary>Deletes the slot's pin, if it has one.</summary>
    public Task UnpinAsync(string slot, CancellationToken cancellationToken) =>
        AskAsync((client, call) => DeleteAsync(client, slot, call()), cancellationToken);

    public void Dispose() => _exclusive.Dispose();

    private async Task<bool> DeleteAsync(SnapshotService.SnapshotServiceClient client, string slot, CallOptions call)
    {
        try
        {
            await client.DeleteAsync(new DeleteSnapshotRequest { Volume = volume, Stream = slot }, call).ConfigureAwait(false);
            return true;
        }
        catch (RpcException e) when (e.Refusal() == Refusal.NoSnapshot)
        {
            return false;
        }
    }

    /// <summary>Asks one process after the other, beginning with the one that answered last.</summary>
    private async Task<T> AskAsync<T>(
        Func<SnapshotService.SnapshotServiceClient, Func<CallOptions>, Task<T>> ask, CancellationToken cancellationToken)
    {
        using var turn = await _exclusive.EnterAsync(cancellationToken).ConfigureAwait(false);
        string problem = "";
        for (int tries = 0; tries < storage.Count; tries++)
        {
            try
            {
                return await ask(storage[_asked].Snapshots, Call).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                problem = $"{storage[_asked].Name}: {e.Reason()}";
                _asked = (_asked + 1) % storage.Count;
            }
        }

        throw new OrderFailedException($"storage cannot reach the stream's pin ({problem})");

        CallOptions Call() => new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken);
    }
}
