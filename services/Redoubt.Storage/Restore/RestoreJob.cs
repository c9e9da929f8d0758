using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>Copies a restored segment's remote base in the background, with a rate limit, retries and metrics.</summary>
internal sealed class RestoreJob(SegmentContext context, SegmentLedger ledger, StoreSlot slot, RestoreSource source)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestYield = TimeSpan.FromSeconds(10), FirstQueries = TimeSpan.FromSeconds(2);

    /// <summary>Blocks until the store is whole, or until it is cancelled.</summary>
    public void Run(CancellationToken cancellation)
    {
        if (!slot.IsWhole && source.IsUpgrade && ledger.Epoch == 0)
        {
            AwaitFirstPrimary(cancellation);
        }

        while (slot.Base is RemoteBase remote && !cancellation.IsCancellationRequested)
        {
            try
            {
                source.AskAsync(context.Group, pages => Task.FromResult(Copy(remote, pages, cancellation)), cancellation)
                    .GetAwaiter().GetResult();
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                Report(e);
                cancellation.WaitHandle.WaitOne(RetryAfter);
            }
        }
    }

    /// <summary>Copying would take half of the CPU time of a start that all clients wait for.</summary>
    private void AwaitFirstPrimary(CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; ledger.Epoch == 0 && waited < LongestYield; waited += RetryAfter)
        {
            cancellation.WaitHandle.WaitOne(RetryAfter);
        }

        cancellation.WaitHandle.WaitOne(FirstQueries);
    }

    private bool Copy(RemoteBase remote, IRemotePages pages, CancellationToken cancellation)
    {
        // Wait here, inside the request, so that the lease on the source is renewed meanwhile.
        while (slot.Base == remote && LacksSpace())
        {
            cancellation.WaitHandle.WaitOne(RetryAfter);
            cancellation.ThrowIfCancellationRequested();
        }

        if (slot.Base != remote)
        {
            return false;
        }

        remote.Copy(pages, context.Options.Node.HydrationFileBytes, count => Pace(remote, count, cancellation), LacksSpace, cancellation);
        if (remote.HasEnded)
        {
            context.Metrics.Hydrating(remote.Progress.Done, remote.Progress.Done);
            context.Logger.Hydrated(context.Group, (long)remote.Progress.Done, source.Name);
        }

        return remote.HasEnded;
    }

    private bool LacksSpace()
    {
        if (context.Space.CopyRefusal is not { } refusal)
        {
            return false;
        }

        Stall(refusal);
        return true;
    }

    /// <summary>The status reads the base of the store that is open now, which may not be that of the attempt.</summary>
    private void Stall(string cause) => (slot.Base as RemoteBase)?.Problem = cause;

    private void Pace(RemoteBase remote, int pages, CancellationToken cancellation)
    {
        if (source.Rate(context.Options) is > 0 and long rate)
        {
            cancellation.WaitHandle.WaitOne(TimeSpan.FromSeconds((double)pages * PageRedo.PageSize / rate));
            cancellation.ThrowIfCancellationRequested();
        }

        context.Metrics.Gossiped(pages * PageRedo.PageSize);
        context.Metrics.Hydrating(remote.Progress.Done + (ulong)pages, remote.Progress.Total);
    }

    private void Report(Exception error)
    {
        // A store that has come from a peer meanwhile needs no source.
        if (slot.IsWhole)
        {
            return;
        }

        if (error is RpcException refusal && refusal.Refusal() == Refusal.NoSnapshot)
        {
            // The source has released the snapshot, because the other copies have all of it. This copy is rebuilt from them.
            ledger.Store.SuspectStore();
        }

        string cause = $"{source.Name}: {(error is RpcException rpc ? rpc.Reason() : error.Message)}";
        Stall(cause);
        context.BackgroundFailed($"copying pages of {cause}");
    }
}
