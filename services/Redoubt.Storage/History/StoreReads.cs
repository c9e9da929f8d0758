using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Reads past pages and changed blocks from the page stores of all groups, for history commands.</summary>
internal sealed class StoreReads(IReadOnlyList<GroupParts> groups)
{
    /// <summary>Reads pages, relation sizes and small files as of an LSN that is durable on this copy.</summary>
    /// <exception cref="HorizonException">Versions that old may be gone.</exception>
    /// <exception cref="SegmentNotReadyException">This copy has not applied it, or does not hold a page.</exception>
    public async Task<ReadPastReply> ReadAsync(ReadPastRequest request, CancellationToken cancellation)
    {
        var keys = KeysOf(request.Keys.Span);
        var pages = new byte[keys.Length * PageRedo.PageSize];
        var reply = new ReadPastReply { Blocks = { new uint[request.Relations.Count] } };
        foreach (var (context, ledger, reads) in groups)
        {
            var applied = ledger.Chain.ReadPoint(ledger.Store.Applied);
            var end = applied.At >= request.Lsn ? applied : ledger.Chain.Durable();
            var at = new ReadAt(ledger.Epoch, request.Lsn, end.At >= request.Lsn ? Math.Min(end.GroupEnd, request.Lsn) : request.Lsn);
            await reads.BeginAsync(at.Epoch, at.ReadPoint, at.CompleteAt, cancellation).ConfigureAwait(false);
            try
            {
                using (var lease = reads.Acquire(at.CompleteAt))
                {
                    ReadSmall(lease.Store, context.Group, request, reply);
                }

                int[] own = [.. Enumerable.Range(0, keys.Length).Where(i => context.Router.GroupOf(keys[i]) == context.Group)];
                var read = new byte[own.Length * PageRedo.PageSize];
                await reads.ReadBegunAsync(at, Array.ConvertAll(own, i => keys[i]), read, new byte[own.Length], cancellation)
                    .ConfigureAwait(false);
                for (int i = 0; i < own.Length; i++)
                {
                    Array.Copy(read, i * PageRedo.PageSize, pages, own[i] * PageRedo.PageSize, PageRedo.PageSize);
                }
            }
            finally
            {
                ledger.Horizon.EndRead(at.ReadPoint);
            }
        }

        reply.Pages = UnsafeByteOperations.UnsafeWrap(pages);
        return reply;
    }

    /// <summary>The blocks that a branch has changed, once it has applied its WAL up to some pins.</summary>
    /// <exception cref="SegmentNotReadyException">This copy has not applied it, or lacks a partition.</exception>
    public async Task<ChangedBlocksReply> OwnBlocksAsync(Pin[] pins, Partitions wanted, CancellationToken cancellation)
    {
        var blocks = new BlockSet();
        foreach (var (context, _, reads) in groups)
        {
            await reads.AwaitAppliedAsync(pins[context.Group].GroupEnd, cancellation).ConfigureAwait(false);
            using var lease = reads.Acquire(pins[context.Group].GroupEnd);
            using (var view = new PageView(lease.Store, walk: true))
            {
                view.Require(wanted);
                AddPages(view, wanted, blocks, cancellation);
            }

            // Cuts are read after the pages. The collector may remove the versions that a cut hides meanwhile, but never a branch's cuts.
            AddCuts(lease.Store, blocks);
        }

        return blocks.ToMessage();
    }

    private static PageKey[] KeysOf(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % PageKey.EncodedLength != 0 || bytes.Length > PageReads.MaxPages * PageKey.EncodedLength)
        {
            throw new ArgumentException($"{bytes.Length} bytes are not at most {PageReads.MaxPages} page keys");
        }

        var keys = new PageKey[bytes.Length / PageKey.EncodedLength];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = PageKey.Read(bytes[(i * PageKey.EncodedLength)..]);
        }

        return keys;
    }

    private static void ReadSmall(PageStore store, int group, ReadPastRequest request, ReadPastReply reply)
    {
        for (int i = 0; i < request.Relations.Count; i++)
        {
            uint own = store.ForkSize(request.Relations[i].ToLocator(), (byte)Fork.Main, request.Lsn) ?? 0;
            reply.Blocks[i] = Math.Max(reply.Blocks[i], own);
        }

        foreach (string path in request.Paths.Where(_ => group == 0))
        {
            reply.Files.Add(store.Newest(StoreKeys.SmallFile, StoreKeys.PathName(path), request.Lsn, out _) is [1, ..] value
                ? ByteString.CopyFrom(value.AsSpan(1))
                : ByteString.Empty);
        }
    }

    private static void AddPages(PageView view, Partitions wanted, BlockSet blocks, CancellationToken cancellation)
    {
        for (var rest = KeyRange.All; view.FirstOwnPage(rest) is { } key; rest = rest.Past(key))
        {
            cancellation.ThrowIfCancellationRequested();
            if (key.Fork == Fork.Main && wanted.Holds(key))
            {
                blocks.Add(key.Rel, key.Block);
            }
        }
    }

    /// <summary>A file that was dropped needs no blocks: its table has another file, or is gone.</summary>
    private static void AddCuts(PageStore store, BlockSet blocks)
    {
        using var rows = store.NewIterator(scan: true);
        for (rows.Seek([StoreKeys.Cut]); rows.Valid() && rows.GetKeySpan()[0] == StoreKeys.Cut; rows.Next())
        {
            var (file, fork, lsn) = StoreKeys.ReadFork(rows.GetKeySpan());
            if (file.RelNumber == 0)
            {
                blocks.AddDatabase(file.DbOid);
            }
            else if (fork == (byte)Fork.Main)
            {
                blocks.AddFrom(file, PageCut.Read(fork, lsn, rows.GetValueSpan()).Blocks);
            }
        }

        PageStore.Check(rows);
    }
}
