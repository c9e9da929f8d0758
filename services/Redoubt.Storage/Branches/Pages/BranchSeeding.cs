using System.Buffers.Binary;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Pages;

/// <summary>
/// Makes a segment of a branch from its parent's segment in the same process: sizes, small files and counters at the pin. It copies no
/// page, no free space and no replication slot, so its cost depends only on the number of relations.
/// </summary>
/// <remarks>
/// The rows are one write, and the segment file comes last. After a crash the folder has no segment file, and the next attempt goes on
/// with what the store has.
/// </remarks>
internal static class BranchSeeding
{
    /// <summary>Makes the segment unless its folder has a segment file. Waits a few seconds for the parent.</summary>
    /// <param name="parent">The same group of the parent.</param>
    /// <param name="log">Reads the parent's WAL. It is needed when <paramref name="at"/>, the branch's beginning, is above the pin.</param>
    /// <param name="cancellation">Stops the seeding. The next attempt keeps what was applied.</param>
    /// <exception cref="SegmentNotReadyException">This copy cannot read at the pin, or has no source for the WAL above it.</exception>
    /// <exception cref="StoreCorruptException">A store is damaged; a later attempt may succeed.</exception>
    public static async Task SeedAsync(
        VolumeOptions options, int group, string folder, ParentSegment parent, ulong at, RocksCache cache, BranchLog? log,
        CancellationToken cancellation)
    {
        if (!IsSeeded(RealDisk.Instance, folder))
        {
            await parent.AwaitReadableAsync(cancellation).ConfigureAwait(false);
            var stores = new Stores(
                RealDisk.Instance, path => PageStore.Open(path, cache, NodeOptions.WriteBufferBytes), StoreFolders.Remove);
            await SeedAsync(options, group, stores, folder, parent, at, log, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Seeds a folder that has no segment file. It works on any disk, and does not wait for the parent.</summary>
    public static async Task SeedAsync(
        VolumeOptions options, int group, Stores stores, string folder, ParentSegment parent, ulong at, BranchLog? log,
        CancellationToken cancellation)
    {
        var disk = stores.Disk;
        var end = parent.RequirePin();
        if (at < end.At || (at > end.At && log is null))
        {
            throw new SegmentNotReadyException(NotReadyReason.Incomplete,
                $"branch {options.Volume} begins at {new Lsn(at)}, but {options.Name} has no WAL from its pin at {new Lsn(end.At)}");
        }

        bool appliesLog = at > end.At;
        disk.CreateFolder(folder);
        string path = StoreFolders.Of(folder, Seeding.FirstGeneration);
        try
        {
            using var store = stores.Open(path);
            WriteRows(store, parent, end);
            var source = new SeedingLog.Source(at, (from, c) => log!(group, Math.Max(from, end.GroupEnd), at, c));
            var progress = new SeedingProgress(options.Shape.Groups);
            var parents = options with { PgVersion = parent.Version };
            end = await SeedingLog.ApplyAsync(parents, group, store, source, end, progress, cancellation).ConfigureAwait(false);
            Finish(store, end);
        }
        catch (Exception e) when (e is StoreCorruptException { IsParents: false } or RocksDbException { IsCorruption: true })
        {
            // The store has not acknowledged anything yet, so it can be removed.
            stores.Remove(path);
            throw;
        }
        catch (WalGoneException)
        {
            // The WAL is gone, but a write quorum has applied it. This copy begins at the pin, and is rebuilt like any that is far behind.
            stores.Remove(path);
            Seed(options, group, disk, folder, parent, stores.Open);
            return;
        }

        // Copies catch up only within an epoch, and one that has begun at the pin must do so before any writer comes.
        var epochs = appliesLog ? new EpochState(1, new TruncationHistory([new(1, end.At, end.GroupEnd)])) : EpochState.Blank;
        (Seeding.FileAt(end, options, group).With(epochs) with { IsBranched = true }).Write(disk, folder);
    }

    /// <summary>The same for a branch that begins at its pin, on any disk and without waiting.</summary>
    public static void Seed(
        VolumeOptions options, int group, IDisk disk, string folder, ParentSegment parent, Func<string, PageStore> open)
    {
        if (IsSeeded(disk, folder))
        {
            return;
        }

        var pin = parent.RequirePin();
        disk.CreateFolder(folder);
        using (var store = open(StoreFolders.Of(folder, Seeding.FirstGeneration)))
        {
            WriteRows(store, parent, pin);
            Finish(store, pin);
        }

        (Seeding.FileAt(pin, options, group) with { IsBranched = true }).Write(disk, folder);
    }

    /// <summary>Gives a store its parent and, unless an earlier attempt has, its first rows.</summary>
    internal static void WriteRows(PageStore store, IParentPages parent, SnapshotPin pin)
    {
        store.ReadThrough(parent);
        parent.Limit(store);
        if (BranchMark.Read(store) is not null)
        {
            return;
        }

        using var batch = new WriteBatch();
        using (var lease = parent.Acquire())
        {
            try
            {
                PinnedRows.Read(lease.Store, pin, batch.Put);
            }
            catch (StoreCorruptException e)
            {
                throw e.InParent(parent, null);
            }

            parent.RequireHeld(lease);
        }

        Span<byte> applied = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(applied, pin.GroupEnd);
        batch.Put(StoreKeys.Applied, applied);
        batch.Put(BranchMark.Key, new BranchMark(parent.PinId, pin.At).Encode());
        store.Write(batch);
        store.ReadThrough(parent);
    }

    internal static void Finish(PageStore store, SnapshotPin end)
    {
        using var batch = new WriteBatch();
        Seeding.ForgetSlots(store, end.At, batch);
        store.Flush();
    }

    public static bool IsSeeded(IDisk disk, string folder) => disk.FileExists(Path.Combine(folder, SegmentFile.FileName));

    /// <summary>How page stores are opened and removed, so that the simulator can replace them.</summary>
    internal sealed record Stores(IDisk Disk, Func<string, PageStore> Open, Action<string> Remove);
}
