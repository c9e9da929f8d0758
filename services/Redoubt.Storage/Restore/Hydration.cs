using System.Buffers.Binary;
using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>
/// Fills the page store of a volume that is made from a snapshot: all pages in key order in the background, and before a page is read, that page. What is
/// copied is an image of the snapshot's LSN, where the new volume's log begins: changes that were applied meanwhile stand above it.
/// </summary>
/// <remarks>The store's row <see cref="StoreKeys.Hydrated"/> says up to which key all pages are there at least; without it the store is whole. It is written after the
/// pages, so a crash takes back what it says with them. Until then nothing makes images of this store's own, collects, or copies it: all of these would take a page that is
/// not there yet for one that never was.</remarks>
internal sealed class Hydration(SegmentContext context, SegmentLedger ledger, StoreSlot slot, RestoreSource source, ulong at)
{
    private const int KeysPerCall = 64;
    private const int MostAbsent = 100_000;

    /// <summary>In the store's folder, until the store takes them over.</summary>
    private static readonly string[] FileNames = ["hydrating-0.part", "hydrating-1.part"];
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestYield = TimeSpan.FromSeconds(10), FirstQueries = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<PageKey, bool> _absent = [];
    private readonly ManualResetEventSlim _over = new();

    /// <summary>Once the store is whole nothing is written below its log any more: what that cut off has been collected, with the cuts.</summary>
    private readonly Lock _ending = new();
    private byte[] _cursor = [];
    private long _pages;
    private long _opening;
    private int _files;
    private volatile bool _isDone;

    /// <summary>All pages are there.</summary>
    public bool IsDone => _isDone;

    /// <summary>Pages copied in key order, and about how many there are.</summary>
    public (ulong Done, ulong Total) Progress { get; private set; }

    /// <summary>Why the copying does not get on; null: it does.</summary>
    public string? Problem { get; private set; }

    /// <summary>What a store that is not whole says of itself; null: it is whole.</summary>
    public static Hydration? Of(SegmentContext context, SegmentLedger ledger, StoreSlot slot, RestoreSource? source)
    {
        using var lease = slot.Acquire();
        if (lease.Store.Get(StoreKeys.Hydrated) is not { } row)
        {
            return null;
        }

        var (at, pages, total, cursor) = Parse(row);
        return new Hydration(
            context,
            ledger,
            slot,
            source ?? throw new ConfigurationException($"{lease.Store.Folder} is not fully restored yet, and REDOUBT_RESTORE_FILE does not name its source."),
            at)
        {
            _cursor = cursor,
            _pages = (long)pages,
            Progress = (pages, total),
        };
    }

    /// <summary>The row of a store that has no page yet.</summary>
    /// <param name="at">LSN of the snapshot.</param>
    /// <param name="total">Pages, about.</param>
    public static byte[] Begin(ulong at, ulong total) => Row(at, 0, total, []);

    /// <summary>The key below which a store has all its pages.</summary>
    public static PageKey CopiedBelow(PageStore store) => store.Get(StoreKeys.Hydrated) is not { } row ? KeyRange.All.End
        : Parse(row).Cursor is [_, ..] last ? KeyRange.From(PageKey.Read(last), 1).End
        : KeyRange.All.First;

    /// <summary>Makes sure that pages are here as far as the snapshot has them.</summary>
    /// <exception cref="SegmentNotReadyException">The source does not answer.</exception>
    public async ValueTask EnsureAsync(ReadOnlyMemory<PageKey> keys, CancellationToken cancellation)
    {
        if (_isDone || Missing(keys.Span) is not { Count: > 0 } missing)
        {
            return;
        }

        try
        {
            for (int i = 0; i < missing.Count; i += KeysPerCall)
            {
                await FetchAsync(missing.GetRange(i, Math.Min(KeysPerCall, missing.Count - i)), cancellation).ConfigureAwait(false);
            }
        }
        catch (RpcException e)
        {
            throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"{missing[0]} is not copied yet from {source.Name}, which does not answer: {e.Reason()}");
        }
    }

    /// <summary>Blocks until all pages are there: for what needs many and cannot wait otherwise.</summary>
    /// <exception cref="ObjectDisposedException">The segment is closed first.</exception>
    public void WaitUntilDone()
    {
        _over.Wait();
        ObjectDisposedException.ThrowIf(!_isDone, this);
    }

    /// <summary>Copies everything. It blocks until that is done or cancelled.</summary>
    public void Run(CancellationToken cancellation)
    {
        using var stop = cancellation.UnsafeRegister(static o => ((ManualResetEventSlim)o!).Set(), _over);
        if (source.IsUpgrade && ledger.Epoch == 0)
        {
            AwaitFirstPrimary(cancellation);
        }

        while (!_isDone && !cancellation.IsCancellationRequested)
        {
            try
            {
                _ = source.AskAsync(context.Group, pages => Task.FromResult(Copy(pages, cancellation)), cancellation).GetAwaiter().GetResult();
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                if (e is RpcException rpc && rpc.Refusal() == Refusal.NoSnapshot)
                {
                    // The other copies were done, and the source needs to keep it no longer: they have all of it.
                    ledger.Store.SuspectStore();
                }

                Problem = e is RpcException r ? r.Reason() : e.Message;
                context.BackgroundFailed($"copying pages of {source.Name}: {Problem}");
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

    private bool Copy(IVolumePages pages, CancellationToken cancellation)
    {
        if (_isDone || !Resume())
        {
            return true;
        }

        long rate = source.Rate(context.Options);
        SortedFile? file = null;
        var taking = Task.CompletedTask;
        var held = Held();
        try
        {
            var chunks = held == Partitions.None ? [new PageImages(default, default, IsLast: true)]
                : pages.AllAsync(_cursor, held, cancellation).ToBlockingEnumerable(cancellation);
            foreach (var chunk in chunks.Select(all => all.Only(held)))
            {
                if (Held() != held)
                {
                    // It goes on from the last durable page, with the partitions that are left.
                    return true;
                }

                if (rate > 0)
                {
                    cancellation.WaitHandle.WaitOne(TimeSpan.FromSeconds((double)chunk.Pages.Length * PageRedo.PageSize / rate));
                    cancellation.ThrowIfCancellationRequested();
                }

                if (!Write(chunk, pages.ArePacked, ref file))
                {
                    return true;
                }

                if (chunk.IsLast && held != Partitions.None)
                {
                    CopyFreeSpace(pages, held, cancellation);
                }

                if (chunk.IsLast || file?.Bytes >= context.Options.Node.HydrationFileBytes)
                {
                    // One file becomes durable while the next is written.
                    taking.GetAwaiter().GetResult();
                    var (full, row) = (file, chunk.IsLast ? null : Row(at, (ulong)_pages, Progress.Total, _cursor));
                    file = null;
                    taking = Task.Run(() => Take(full, row), CancellationToken.None);
                }

                if (chunk.IsLast)
                {
                    taking.GetAwaiter().GetResult();
                    return true;
                }
            }
        }
        finally
        {
            file?.Dispose();
            ((IAsyncResult)taking).AsyncWaitHandle.WaitOne();
        }

        throw new StoreCorruptException($"{source.Name} ended the copy of its pages early");
    }

    /// <summary>Pages go into files that the store takes over as they are, below its rows from reads and from log that was applied.</summary>
    /// <returns>False: nothing more is wanted.</returns>
    private bool Write(PageImages chunk, bool arePacked, ref SortedFile? file)
    {
        using var lease = slot.Acquire();
        var store = lease.Store;
        if (store.Get(StoreKeys.Hydrated) is null)
        {
            Done(store);
            return false;
        }

        RequireSame(store);
        if (chunk.Pages.Length > 0)
        {
            file ??= new SortedFile(Path.Combine(store.Folder, FileNames[_files++ % FileNames.Length]), arePacked);
            StoreRows.PutImages(file, at, chunk.Keys.Span, chunk.Pages.Span);
            _cursor = chunk.Keys[^PageKey.EncodedLength..].ToArray();
        }

        _pages += chunk.Pages.Length;
        context.Metrics.Gossiped(chunk.Pages.Length * PageRedo.PageSize);
        context.Metrics.Hydrating((ulong)_pages, chunk.IsLast ? (ulong)_pages : Progress.Total);
        (Progress, Problem) = (((ulong)_pages, Progress.Total), null);
        return true;
    }

    /// <summary>Nothing reads or refreshes free space before the store is whole, so its rows can come last.</summary>
    private void CopyFreeSpace(IVolumePages pages, Partitions held, CancellationToken cancellation)
    {
        using var batch = new WriteBatch();
        foreach (var chunk in pages.FreeSpaceAsync(cancellation).ToBlockingEnumerable(cancellation))
        {
            Seeding.RequireSound(chunk);
            StoreRows.ForEach(chunk.Rows.Span, (key, value) =>
            {
                if (key[0] == StoreKeys.FreeSpace && PartitionRows.Of(key).Overlaps(held))
                {
                    batch.Put(key, value);
                }
            });
            using var lease = slot.Acquire();
            RequireSame(lease.Store);
            lease.Store.Write(batch);
            batch.Clear();
        }
    }

    /// <summary>Has the store take over a file, and says how far the copy is then.</summary>
    /// <param name="file">Null: there were no pages.</param>
    /// <param name="row">Null: these were the last.</param>
    private void Take(SortedFile? file, byte[]? row)
    {
        using var owned = file;
        using var lease = slot.Acquire();
        using var batch = new WriteBatch();
        var store = lease.Store;
        RequireSame(store);
        if (file is not null)
        {
            file.Finish();
            store.Take(file);
        }

        if (row is null)
        {
            batch.Delete(StoreKeys.Hydrated);
        }
        else
        {
            batch.Put(StoreKeys.Hydrated, row);
        }

        lock (_ending)
        {
            store.Write(batch);
        }

        if (row is null)
        {
            Done(store);
        }
        else
        {
            // A crash leaves the files: it must not take back where the copy stands.
            store.Flush();
        }
    }

    private Partitions Held()
    {
        using var lease = slot.Acquire();
        return lease.Store.Held.Record();
    }

    private void RequireSame(PageStore store)
    {
        if (store.Opening != _opening)
        {
            throw new StoreCorruptException("the page store was reopened and lost its unflushed writes: copying resumes from the last durable page");
        }
    }

    private async Task FetchAsync(List<PageKey> keys, CancellationToken cancellation)
    {
        var encoded = new byte[keys.Count * PageKey.EncodedLength];
        for (int i = 0; i < keys.Count; i++)
        {
            keys[i].Write(encoded.AsSpan(i * PageKey.EncodedLength));
        }

        var found = await source.AskAsync(context.Group, pages => pages.PagesAsync(encoded, cancellation), cancellation).ConfigureAwait(false);
        using var lease = slot.Acquire();
        using var batch = new WriteBatch();
        StoreRows.PutImages(batch, at, encoded, found);
        lock (_ending)
        {
            if (lease.Store.Get(StoreKeys.Hydrated) is null)
            {
                return;
            }

            lease.Store.Write(batch);
        }

        for (int i = 0; i < keys.Count; i++)
        {
            if (found[i].IsEmpty && _absent.Count < MostAbsent)
            {
                _absent[keys[i]] = true;
            }
        }
    }

    private List<PageKey>? Missing(ReadOnlySpan<PageKey> keys)
    {
        List<PageKey>? missing = null;
        Span<byte> encoded = stackalloc byte[PageKey.EncodedLength];
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        using var lease = slot.Acquire();
        if (lease.Store.Get(StoreKeys.Hydrated) is not { } row)
        {
            return null;
        }

        using var iterator = lease.Store.NewIterator();
        byte[] cursor = Parse(row).Cursor;
        foreach (var key in keys)
        {
            key.Write(encoded);
            if (key.IsSlru || encoded.SequenceCompareTo(cursor) <= 0 || _absent.ContainsKey(key))
            {
                continue;
            }

            StoreKeys.WritePage(seek, key, at, StoreKeys.AfterAll);
            iterator.SeekForPrev((ReadOnlySpan<byte>)seek);
            if (!iterator.Valid())
            {
                PageStore.Check(iterator);
            }

            if (!iterator.Valid() || !iterator.GetKeySpan().StartsWith(seek[..StoreKeys.PagePrefix]))
            {
                (missing ??= []).Add(key);
            }
        }

        return missing;
    }

    /// <summary>Goes on where the store stands.</summary>
    /// <returns>False: it is whole.</returns>
    private bool Resume()
    {
        using var lease = slot.Acquire();
        if (lease.Store.Get(StoreKeys.Hydrated) is not { } row)
        {
            Done(lease.Store);
            return false;
        }

        (_, ulong pages, ulong total, _cursor) = Parse(row);
        (_pages, _opening, Progress) = ((long)pages, lease.Store.Opening, (pages, total));
        return true;
    }

    /// <summary>Only what is durable is done: the source lets go of its versions then.</summary>
    private void Done(PageStore store)
    {
        store.Flush();
        Array.ForEach(FileNames, f => File.Delete(Path.Combine(store.Folder, f)));
        context.Logger.Hydrated(context.Group, _pages, source.Name);
        _isDone = true;
        _over.Set();
    }

    private static byte[] Row(ulong at, ulong pages, ulong total, byte[] cursor)
    {
        var row = new byte[24 + cursor.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(row, at);
        BinaryPrimitives.WriteUInt64LittleEndian(row.AsSpan(8), pages);
        BinaryPrimitives.WriteUInt64LittleEndian(row.AsSpan(16), total);
        cursor.CopyTo(row.AsSpan(24));
        return row;
    }

    private static (ulong At, ulong Pages, ulong Total, byte[] Cursor) Parse(byte[] row) => (
        BinaryPrimitives.ReadUInt64LittleEndian(row),
        BinaryPrimitives.ReadUInt64LittleEndian(row.AsSpan(8)),
        BinaryPrimitives.ReadUInt64LittleEndian(row.AsSpan(16)),
        row[24..]);
}
