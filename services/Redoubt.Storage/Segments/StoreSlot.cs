using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Segments;

/// <summary>The page store that counts. Which one that is says its owner; the slot follows: it opens the new one, and closes and deletes the old one once
/// nobody uses it any more.</summary>
/// <param name="folder">The segment's.</param>
/// <param name="open">Opens the store in a folder.</param>
/// <param name="remove">Deletes the folder of a closed store.</param>
/// <param name="generation">The number of the store that counts; called without a lock.</param>
internal sealed class StoreSlot(string folder, Func<string, PageStore> open, Action<string> remove, Func<int> generation) : IDisposable
{
    private static readonly TimeSpan ClosePatience = TimeSpan.FromSeconds(5);
    private readonly Lock _swapping = new();
    private Held? _held;
    private volatile PageStore? _latest;
    private ManualResetEventSlim? _closing;
    private bool _disposed;

    /// <summary>A slot for stores in RocksDB.</summary>
    public StoreSlot(string folder, RocksCache cache, long writeBufferBytes, Func<int> generation)
        : this(folder, path => PageStore.Open(path, cache, writeBufferBytes), path => Directory.Delete(path, recursive: true), generation)
    {
    }

    /// <summary>Of a branch: each of its stores reads through to this one.</summary>
    public IParentPages? Parent { get; init; }

    /// <summary>Of a restored root: where the pages of a remote base come from.</summary>
    public IPageSource? Source { get; init; }

    /// <summary>The base of the store that was opened last, also while it is reopened.</summary>
    public IPageBase Base => _latest?.Base ?? throw new InvalidOperationException("no page store was opened");

    /// <summary>False while the store's own base is remote.</summary>
    public bool IsWhole => Base is not RemoteBase;

    /// <summary>Bytes on disk of the store that is open; 0 when none is.</summary>
    public long Bytes
    {
        get
        {
            using var lease = AcquireOpen();
            return lease?.Store.Bytes ?? 0;
        }
    }

    /// <inheritdoc cref="PageStore.IsParked"/>
    public bool IsParked => Volatile.Read(ref _held)?.Store.IsParked == true;

    /// <summary>Null while the store that counts is not open. It takes no lock and no lease.</summary>
    public OpenPages? Peek() => Volatile.Read(ref _held) is { Store: var store } held && held.Generation == generation()
        ? new OpenPages(store.Held.Now & (Parent?.Held ?? Partitions.All), store.FlushedApplied, store.Held.HasLeftovers)
        : null;

    /// <inheritdoc cref="PageStore.FindMissingFile"/>
    public string? FindMissingFile()
    {
        using var lease = AcquireOpen();
        return lease?.Store.FindMissingFile();
    }

    /// <inheritdoc cref="PageStore.EndIdleReads"/>
    public void EndIdleReads()
    {
        using var lease = AcquireOpen();
        lease?.Store.EndIdleReads();
    }

    /// <summary>The store that counts, open until the lease is disposed.</summary>
    /// <exception cref="StoreCorruptException">It cannot be opened.</exception>
    /// <exception cref="SegmentNotReadyException">It is opened again, and somebody still reads the one from before.</exception>
    /// <exception cref="ObjectDisposedException">The slot is disposed.</exception>
    public StoreLease Acquire()
    {
        while (true)
        {
            if (Volatile.Read(ref _held) is { } held && held.Generation == generation() && held.Store.TryAcquire())
            {
                return new StoreLease(held.Store, held.Generation);
            }

            Follow();
        }
    }

    /// <summary>Opens the store that a peer's is copied into, of which this slot knows nothing.</summary>
    /// <exception cref="StoreCorruptException">It cannot be opened.</exception>
    public PageStore OpenRebuild() => Open(StoreFolders.Rebuild(folder));

    /// <summary>Closes a store once nobody uses it any more; who acquires it next opens it again, with what it had made durable.</summary>
    /// <param name="store">Does nothing when it is not the one that is open.</param>
    public void Reopen(PageStore store)
    {
        lock (_swapping)
        {
            if (_held?.Store == store && !_disposed)
            {
                Volatile.Write(ref _held, null);
                var closed = _closing = new ManualResetEventSlim();
                store.Retire(closed.Set);
            }
        }
    }

    /// <summary>Parks the store of a lease, if nobody else has one.</summary>
    /// <param name="lease">Its holder does not use it meanwhile.</param>
    /// <param name="opening">Runs before the store opens again.</param>
    public bool TryPark(StoreLease lease, Action opening)
    {
        lock (_swapping)
        {
            return !_disposed && _held?.Store == lease.Store && lease.Store.TryPark(holders: 2, opening);
        }
    }

    public void Dispose()
    {
        lock (_swapping)
        {
            if (!_disposed)
            {
                _disposed = true;
                _held?.Store.Dispose();
            }
        }
    }

    /// <summary>The store that is open, whether it counts or not; null when none is.</summary>
    private StoreLease? AcquireOpen() => Volatile.Read(ref _held) is { } held && held.Store.TryAcquire() ? new StoreLease(held.Store, held.Generation) : null;

    private PageStore Open(string path)
    {
        var store = open(path);
        try
        {
            store.ReadThrough(Parent, Source);
            return store;
        }
        catch (Exception e)
        {
            store.Dispose();
            if (e is RocksDbException rocks)
            {
                throw new StoreCorruptException($"page store {path}: {e.Message}", rocks.IsCorruption);
            }

            throw;
        }
    }

    private void Follow()
    {
        lock (_swapping)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            int wanted = generation();
            if (_held?.Generation == wanted)
            {
                return;
            }

            if (_closing is { } closing)
            {
                // One database at a time has the folder.
                if (!closing.Wait(ClosePatience))
                {
                    throw new SegmentNotReadyException(NotReadyReason.NotApplied, "the page store is reopened when its last reader has finished");
                }

                _closing = null;
            }

            var old = _held;
            var opened = Open(StoreFolders.Of(folder, wanted));
            (opened.Base as RemoteBase)?.KeepStallOf(_latest?.Base);
            _latest = opened;
            Volatile.Write(ref _held, new Held(wanted, _latest));
            old?.Store.Retire(() => remove(old.Store.Folder));
        }
    }

    private sealed record Held(int Generation, PageStore Store);
}
