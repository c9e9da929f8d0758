using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Copies the files of a peer's page store (<see cref="StoreForPeers"/>) and makes them this segment's. A copy that was interrupted keeps the
/// files that its source still has.</summary>
internal sealed class StoreRebuild(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers) : IStoreRebuild
{
    private const int ConnectMs = 5_000;

    /// <summary>ENOSPC (errno.h), which .NET passes on as the HResult.</summary>
    private const int NoSpace = 28;

    /// <summary>A rebuild is so much ahead of its rate before it pauses, and makes up for no longer a delay.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(20);

    /// <summary>Each attempt of a branch that runs out of space makes the root's disk low for a while.</summary>
    private static readonly TimeSpan BranchRetryAfter = TimeSpan.FromSeconds(30);
    private readonly string _folder = StoreFolders.Rebuild(context.Folder);
    private volatile Shortage? _shortage;

    /// <summary>Holds the index of the copy that the files beside it come from.</summary>
    private string SourceFile => Path.Combine(_folder, "source");

    /// <summary>The free bytes with which the last attempt began, if it ran out of space and nothing was applied since; else 0.</summary>
    public long InsufficientBytes => _shortage is { } shortage && shortage.Applied == ledger.Store.Applied ? shortage.Free : 0;

    public int BegunFrom() => File.Exists(SourceFile) && int.TryParse(File.ReadAllText(SourceFile), CultureInfo.InvariantCulture, out int index) ? index : -1;

    /// <exception cref="RpcException">The peer went away: what was copied is kept.</exception>
    /// <exception cref="StoreCorruptException">It sent nothing, or what is damaged: another one should be asked.</exception>
    public async Task RunAsync(Peer source, Func<Task> learn, RebuildPlan plan, CancellationToken cancellation)
    {
        if (context.Space is BranchSpace && _shortage is { } last && context.Time.GetElapsedTime(last.At) < BranchRetryAfter)
        {
            throw new StoreCorruptException("the rebuild has run out of space, and is tried again soon");
        }

        ledger.Store.Repairing = $"rebuilding from {source.Name}";
        context.Logger.RebuildBegun(context.Group, source.Name, new Lsn(ledger.Scl));
        long free = context.Space.Room.Free;
        try
        {
            var before = await StateForWindowAsync(source, cancellation).ConfigureAwait(false);
            long bytes = await CopyFilesAsync(source, cancellation).ConfigureAwait(false);
            var (at, logFrom) = Verify(plan);

            // A pin that the source serves now it served all the time since it was made: its versions are in the files, or come with the log behind them.
            var synced = await source.Snapshots.SyncPinsAsync(new SyncPinsRequest { Segment = peers.Id(context.Group) }, cancellationToken: cancellation).ConfigureAwait(false);
            var after = await StateForWindowAsync(source, cancellation).ConfigureAwait(false);
            await learn().ConfigureAwait(false);

            // A disk's horizon never goes back, so the files have all versions above it.
            ulong versionsFrom = after is { History: not null } && after.Disk == before?.Disk ? after.Horizon : ulong.MaxValue;
            File.Delete(SourceFile);
            ledger.Store.TakeRebuilt(at, [.. synced.Pins.Select(SnapshotPin.Of)], logFrom, versionsFrom);
            _shortage = null;
            context.Metrics.Repaired();
            context.Logger.Rebuilt(context.Group, new Lsn(at), source.Name, bytes);
        }
        catch (SocketException) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellation);
        }
        catch (Exception e) when (e is RpcException || (e is SocketException && Directory.EnumerateFiles(_folder).Any(f => f != SourceFile)))
        {
            string why = e is RpcException rpc ? rpc.Reason() : e.Message;
            ledger.Store.Repairing = $"rebuilding from {source.Name} is interrupted and resumes soon: {why}";
            throw new RpcException(new Status(StatusCode.Unavailable, why, e));
        }
        catch (Exception e) when (e is StoreCorruptException or RocksDbException or IOException or SocketException)
        {
            // Also of a disk that is full: files that the source has merged away since would keep it so.
            StoreFolders.Remove(_folder);
            _shortage = e is IOException { HResult: NoSpace } or RocksDbException { IsNoSpace: true } ? new Shortage(ledger.Store.Applied, free, context.Time.GetTimestamp()) : null;
            string failure = $"rebuilding from {source.Name} failed and starts over: {e.Message}";
            ledger.Store.Repairing = failure;
            throw new StoreCorruptException(failure);
        }
    }

    public async Task<PageStore> CopyAsync(Peer source, CancellationToken cancellation)
    {
        try
        {
            await CopyFilesAsync(source, cancellation).ConfigureAwait(false);
            Verify(default);
            return slot.OpenRebuild();
        }
        catch (Exception e) when (e is StoreCorruptException or RocksDbException or IOException)
        {
            StoreFolders.Remove(_folder);
            throw;
        }
    }

    public void Abandon() => StoreFolders.Remove(_folder);

    public PageStore OpenEmpty()
    {
        Abandon();
        return slot.OpenRebuild();
    }

    /// <returns>Null: there is no history window.</returns>
    /// <exception cref="RpcException">The source does not answer.</exception>
    private async Task<SegmentState?> StateForWindowAsync(Peer source, CancellationToken cancellation) => context.Window is null ? null
        : await peers.StateAsync(source, context.Group, cancellation).ConfigureAwait(false)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, $"{source.Name} does not report its horizon"));

    private Task<long> CopyFilesAsync(Peer source, CancellationToken cancellation) =>
        Task.Factory.StartNew(() => Copy(source, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <returns>Bytes that came.</returns>
    private long Copy(Peer source, CancellationToken cancellation)
    {
        if (BegunFrom() != source.Index)
        {
            StoreFolders.Remove(_folder);
        }

        using var incoming = new IncomingStore(_folder);
        File.WriteAllText(SourceFile, source.Index.ToString(CultureInfo.InvariantCulture));
        var address = new Uri(source.Address);
        var hello = new StreamHello(StoreStream.Magic, context.Options.Volume, context.Group, ledger.Epoch);
        using var dial = new StreamDial(Dns.GetHostAddresses(address.IdnHost).Select(a => new IPEndPoint(a, address.Port)), hello, StoreStream.PatienceMs, context.Options.Tenant.Tls);
        using var channel = dial.Finish(ConnectMs);
        using var ending = cancellation.Register(channel.Break);
        channel.Socket.ReceiveTimeout = StoreStream.PatienceMs;
        StoreStream.Send(channel, new StoreRequest { Held = { incoming.Held } });
        byte[] buffer = new byte[StoreStream.MaxChunk];
        var clock = Stopwatch.StartNew();
        var due = TimeSpan.Zero;
        long bytes = 0;
        StoreChunk chunk;
        while ((chunk = StoreStream.Receive(channel, StoreChunk.Parser)).File is not null)
        {
            cancellation.ThrowIfCancellationRequested();
            var data = chunk.Length <= buffer.Length ? buffer.AsSpan(0, (int)chunk.Length) : throw new IOException($"a chunk of {chunk.Length} bytes is not valid");
            channel.ReceiveExactly(data);
            if (context.Space is BranchSpace { HasSpaceForPages: false })
            {
                throw new IOException("the free space that is left is reserved for the cluster", NoSpace);
            }

            if (ledger.Store.Applied == 0)
            {
                // No store of its own needs the ballast.
                context.Space.ReleaseForStore();
            }

            incoming.Add(chunk.File, data);
            bytes += data.Length;
            context.Metrics.Gossiped(data.Length);
            if (context.Options.Node.RebuildBytesPerSecond is > 0 and long rate)
            {
                var now = clock.Elapsed;
                due = (due > now - Burst ? due : now - Burst) + TimeSpan.FromSeconds((double)data.Length / rate);
                if (due > now + Burst)
                {
                    cancellation.WaitHandle.WaitOne(due - now);
                }
            }
        }

        if (chunk.Failure.Length > 0)
        {
            throw new IOException(chunk.Failure);
        }

        incoming.Finish(keep: SourceFile);
        return bytes;
    }

    /// <summary>What has rotted on the source's disk must not become a second copy's.</summary>
    /// <returns>What the store has applied, and from where on the log is fetched.</returns>
    private (ulong Applied, ulong LogFrom) Verify(RebuildPlan plan)
    {
        using var store = slot.OpenRebuild();
        store.VerifyTables();
        ulong at = store.ReadApplied();
        bool needsOlderLog = context.Window is { IsSuspended: false } || SlotRetention.NeededFrom(store, plan.PeersLogFrom) < at;
        return (at, plan.LogFrom(store.Held.Now, at, needsOlderLog));
    }

    private sealed record Shortage(ulong Applied, long Free, long At);
}
