using System.Buffers.Binary;
using System.Text;
using Grpc.Core;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>Makes the segments of a copy of a volume that begins with a snapshot of another one: everything but the pages of relations, which
/// the store reads from its <see cref="RemoteBase"/>.</summary>
internal static class Seeding
{
    public const int FirstGeneration = 1;
    private const int ArchiveAttempts = 3;

    /// <summary>In the group's folder while log is applied to a store that has all rows of the base. It names the restore.</summary>
    private const string ResumeFile = "seeding";
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether any segment is still to be made.</summary>
    public static bool IsNeeded(VolumeOptions options) =>
        Enumerable.Range(0, options.Shape.Groups).Any(group => !IsSeeded(FolderOf(options, group)));

    /// <summary>Makes what is missing; waits for the source as long as it must.</summary>
    /// <exception cref="ConfigurationException">The snapshot is of a volume of another kind.</exception>
    public static async Task PrepareAsync(
        VolumeOptions options, RestoreSource source, RocksCache cache, SeedingProgress progress, ILogger logger, CancellationToken cancellation)
    {
        await source.WhenKnownAsync(cancellation).ConfigureAwait(false);
        using var peers = new PeerSet(options, new DrillState());
        for (int group = 0; group < options.Shape.Groups; group++)
        {
            string folder = FolderOf(options, group);
            Directory.CreateDirectory(folder);
            if (IsSeeded(folder))
            {
                continue;
            }

            int g = group;
            string? said = null;
            int unreadable = 0;
            progress.Begin(g);
            while (true)
            {
                try
                {
                    await source.AskAsync(g, pages => SeedAsync(options, g, source.Name, cache, pages, progress, cancellation), cancellation).ConfigureAwait(false);
                    logger.Seeded(g, source.Name);
                    break;
                }
                catch (Exception e) when (e is RpcException or StoreCorruptException)
                {
                    cancellation.ThrowIfCancellationRequested();
                    if (e is StoreCorruptException)
                    {
                        File.Delete(Path.Combine(folder, ResumeFile));
                    }

                    // A copy that lost its disk after all others were whole: it is rebuilt from them, as in any volume.
                    var states = await peers.StatesAsync(g, cancellation).ConfigureAwait(false);
                    if (states.Any(s => s.State is { Joined: true, Hydrating: false }))
                    {
                        // Half a store must not be taken for the segment's own.
                        Discard(folder);
                        break;
                    }

                    string why = e is RpcException rpc ? rpc.Reason() : e.Message;
                    progress.Fail(why);

                    // An object store that is down comes back; an archive with the wrong key or a damaged object does not.
                    unreadable = source is ArchiveSource && e is RpcException { StatusCode: StatusCode.DataLoss } ? unreadable + 1 : 0;
                    if (unreadable == ArchiveAttempts)
                    {
                        throw new StoreCorruptException($"The archive cannot be restored: {why}");
                    }

                    if (why != said)
                    {
                        logger.BackgroundFailed(g, $"waiting for {source.Name}: {said = why}");
                    }

                    await Task.Delay(RetryAfter, cancellation).ConfigureAwait(false);
                }
            }
        }

        if (await source.WorkingSetAsync(cancellation).ConfigureAwait(false) is { Contents.Length: > 0 and <= WorkingSetFiles.MaxLength } list)
        {
            list.Epoch = 0; // the source's epochs mean nothing here
            _ = new WorkingSetFiles(options.DataDir).TryWrite(ofReplicas: false, list, () => 0);
        }
    }

    /// <summary>The file of a segment whose log begins where a pin is.</summary>
    public static SegmentFile FileAt(SnapshotPin end, VolumeOptions options, int group) => new SegmentFile
    {
        Volume = options.Volume,
        Group = group,
        BaseEnd = end.GroupEnd,
        BaseStart = end.RecordStart,
        Horizon = end.At,
        Vdl = end.At,
        GroupVdl = end.GroupEnd,
        StoreGeneration = FirstGeneration,
    }.Fix((int)options.PgVersion, options.Shape);

    private static string FolderOf(VolumeOptions options, int group) => Path.Combine(options.DataDir, $"group-{group}");

    private static bool IsSeeded(string folder) => RealDisk.Instance.FileExists(Path.Combine(folder, SegmentFile.FileName));

    private static void Discard(string folder)
    {
        File.Delete(Path.Combine(folder, ResumeFile));
        RealDisk.Instance.SyncFolder(folder);
        StoreFolders.Remove(StoreFolders.Of(folder, FirstGeneration));
    }

    private static async Task<bool> SeedAsync(
        VolumeOptions options, int group, string source, RocksCache cache, IVolumePages pages, SeedingProgress progress, CancellationToken cancellation)
    {
        string folder = FolderOf(options, group), path = StoreFolders.Of(folder, FirstGeneration), resume = Path.Combine(folder, ResumeFile);
        await using var chunks = pages.BaseAsync(cancellation).GetAsyncEnumerator(cancellation);
        if (!await chunks.MoveNextAsync().ConfigureAwait(false) || chunks.Current is not { Pin: { } pin } first)
        {
            throw new StoreCorruptException("the source ended early");
        }

        StoreRows.RequireSound(first);
        RequireFit(options, first);
        string restore = $"from {new Lsn(pin.At)} to {source}\n";
        bool resumes = Directory.Exists(path) && File.Exists(resume) && await File.ReadAllTextAsync(resume, cancellation).ConfigureAwait(false) == restore;
        if (!resumes)
        {
            Discard(folder);
        }

        SnapshotPin end;
        using (var store = PageStore.Open(path, cache, NodeOptions.WriteBufferBytes, isSeed: true))
        {
            using var batch = new WriteBatch();
            if (!resumes)
            {
                await WriteBaseAsync(store, batch, chunks).ConfigureAwait(false);
                if (pages.LogEnd > pin.At)
                {
                    store.Flush();
                    await File.WriteAllTextAsync(resume, restore, CancellationToken.None).ConfigureAwait(false);
                }
            }
            else if (store.Get(StoreKeys.Applied) is null)
            {
                throw new StoreCorruptException($"{path} has lost the rows of the base backup");
            }

            // A database that the log copies by files needs its template's pages now.
            var log = new SeedingLog.Source(pages.LogEnd, pages.LogAsync, AwaitPages: template =>
                store.Base.Remote?.CopyAsync(pages, template, progress.Copied, cancellation).GetAwaiter().GetResult());
            end = await SeedingLog.ApplyAsync(options, group, store, log, SnapshotPin.Of(pin), progress, cancellation).ConfigureAwait(false);
            ForgetSlots(store, end.At, batch);
            store.Flush();
        }

        FileAt(end, options, group).Write(RealDisk.Instance, folder);
        File.Delete(resume);
        return true;
    }

    /// <param name="store">Empty.</param>
    /// <param name="batch">Empty.</param>
    /// <param name="chunks">At the first one.</param>
    public static async Task WriteBaseAsync(PageStore store, WriteBatch batch, IAsyncEnumerator<BaseChunk> chunks)
    {
        var first = chunks.Current;
        bool complete;
        do
        {
            StoreRows.RequireSound(chunks.Current);
            StoreRows.ForEach(chunks.Current.Rows.Span, batch.Put);
            store.Write(batch);
            batch.Clear();
            complete = chunks.Current.Last;
        }
        while (await chunks.MoveNextAsync().ConfigureAwait(false));

        if (!complete)
        {
            throw new StoreCorruptException("the source ended early");
        }

        RemoteBase.Begin(store, first.Pin.At, first.Pages);
        var number = new byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(number, first.Pin.GroupEnd);
        batch.Put(StoreKeys.Applied, number);
        store.Write(batch);
    }

    /// <summary>Replication slots are of the volume that they were made in: their consumers follow that one, and the log that they need is there.</summary>
    public static void ForgetSlots(PageStore store, ulong at, WriteBatch batch)
    {
        batch.Clear();
        foreach (string folder in new[] { KeptFile.Slots, KeptFile.Snapshots, KeptFile.Mappings })
        {
            store.ForEachNewest(StoreKeys.SmallFile, Encoding.UTF8.GetBytes(folder), at, (name, _) => batch.Put(StoreKeys.Versioned(StoreKeys.SmallFile, name, at), [0]));
        }

        store.Write(batch);
    }

    private static void RequireFit(VolumeOptions options, BaseChunk source)
    {
        if (source.PgVersion != (uint)options.PgVersion || source.Groups != (uint)options.Shape.Groups)
        {
            throw new ConfigurationException(
                $"the snapshot is from PostgreSQL {source.PgVersion} in {source.Groups} group(s), but PostgreSQL {(int)options.PgVersion} in {options.Shape.Groups} is configured.");
        }
    }
}
