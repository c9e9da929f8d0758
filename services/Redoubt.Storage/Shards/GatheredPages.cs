using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Reads all pages at a pin, and fetches the shards that this copy lacks from their holders. Restores and base backups therefore do not
/// depend on the layout.
/// </summary>
internal sealed class GatheredPages(SegmentContext context, SegmentLedger ledger, PeerSet peers, PinnedPages pinned, LocalBasePages local)
    : IBasePages, IPinnedPages
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3), StreamTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Everything but relation pages. Other shards' free space is advice, and is left out if nobody sends it.</summary>
    public async IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var foreign = Foreign(request.OwnOnly || request.Rows == BaseRows.WithoutFreeSpace, Partitions.All);
        await foreach (var chunk in pinned.BaseAsync(request, cancellation).ConfigureAwait(false))
        {
            chunk.Last &= foreign.Count == 0;
            yield return chunk;
        }

        foreach (var shard in foreign)
        {
            await foreach (var rows in FreeSpaceAsync(request.Pin, shard, cancellation).ConfigureAwait(false))
            {
                yield return rows.Chunks(int.MaxValue, areLast: false).Single();
            }
        }

        if (foreign.Count > 0)
        {
            yield return new StoreRows().Chunks(int.MaxValue, areLast: true).Single();
        }
    }

    /// <summary>About what a store of all pages would take, given the bytes of this copy's.</summary>
    public long StoredBytes(long own) => own + Foreign(ownOnly: false, Partitions.All).Sum(shard => peers.All
        .Select(peer => peers.LastReport(peer.Index)).OfType<SegmentState>().Where(s => s.Pages().Covers(shard))
        .Select(s => (long)s.PageStoreBytes / s.Pages().ShardNumbers().Length).FirstOrDefault());

    public async Task<GetPagesReply> PagesAsync(GetPinnedPagesRequest request, CancellationToken cancellation)
    {
        var foreign = Foreign(request.OwnOnly, Partitions.All).FindAll(Partitions.Of(request.Keys.Span).Overlaps);
        if (foreign.Count == 0)
        {
            return await pinned.PagesAsync(request, cancellation).ConfigureAwait(false);
        }

        byte[][] keys = [.. request.Keys.Chunk(PageKey.EncodedLength)];
        var (pages, found) = (new byte[keys.Length * PageRedo.PageSize], new byte[keys.Length]);
        foreach (var part in keys.Index().GroupBy(key => foreign.Find(shard => shard.Overlaps(Partitions.Of(key.Item)))))
        {
            var some = new GetPinnedPagesRequest(request) { Keys = ByteString.CopyFrom([.. part.SelectMany(k => k.Item)]), OwnOnly = true };
            var reading = part.Key == Partitions.None
                ? pinned.PagesAsync(some, cancellation)
                : AskAsync(part.Key, peer => peer.Snapshots
                    .GetPinnedPagesAsync(some, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation).ResponseAsync);
            var reply = await reading.ConfigureAwait(false);
            foreach (var (from, (to, _)) in part.Index())
            {
                reply.Pages.Span.Slice(from * PageRedo.PageSize, PageRedo.PageSize).CopyTo(pages.AsSpan(to * PageRedo.PageSize));
                found[to] = reply.Found[from];
            }
        }

        return new GetPagesReply { Pages = UnsafeByteOperations.UnsafeWrap(pages), Found = UnsafeByteOperations.UnsafeWrap(found) };
    }

    /// <summary>Yields all relation pages that a request names, in key order.</summary>
    public async IAsyncEnumerable<PinnedPagesChunk> AllAsync(
        FetchPinnedPagesRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var pages in ReadAsync(request, waitsForBase: false, cancellation).ConfigureAwait(false))
        {
            yield return Chunk(pages, isLast: false);
        }

        yield return Chunk(default, isLast: true);
    }

    public IAsyncEnumerable<BasePages> ReadAsync(SnapshotPin pin, KeyRange range, CancellationToken cancellation) => ReadAsync(
        new FetchPinnedPagesRequest
        {
            Segment = peers.Id(context.Group),
            Pin = pin.Id,
            First = Encode(range.First),
            End = Encode(range.End),
        },
        waitsForBase: true,
        cancellation);

    public IAsyncEnumerable<BasePages> ReadOwnAsync(string pin, KeyRange range, Partitions partitions, CancellationToken cancellation) =>
        local.ReadOwnAsync(pin, range, partitions, cancellation);

    /// <exception cref="RpcException">The holder ends its stream early, or is silent for long.</exception>
    private static async Task<AsyncServerStreamingCall<T>> NextAsync<T>(AsyncServerStreamingCall<T> call, CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(StreamTimeout);
        return await call.ResponseStream.MoveNext(timeout.Token).ConfigureAwait(false)
            ? call
            : throw new RpcException(new Status(StatusCode.Unavailable, "a holder ended its stream early"));
    }

    private static ByteString Encode(PageKey key) => UnsafeByteOperations.UnsafeWrap(PageKeys.Encode(key));

    private static PinnedPagesChunk Chunk(BasePages pages, bool isLast)
    {
        var chunk = new PinnedPagesChunk
        {
            Keys = UnsafeByteOperations.UnsafeWrap(pages.Keys),
            Pages = UnsafeByteOperations.UnsafeWrap(pages.Pages),
            ChangedAt = { pages.ChangedAt.ToArray() },
            Last = isLast,
        };
        chunk.Crc32C = PinnedPages.Checksum(chunk);
        return chunk;
    }

    private IAsyncEnumerable<BasePages> ReadAsync(FetchPinnedPagesRequest request, bool waitsForBase, CancellationToken cancellation)
    {
        var wanted = Partitions.AllBut(request.SkippedPartitions);
        var foreign = Foreign(request.OwnOnly, wanted);
        var own = foreign.Aggregate(wanted, (rest, shard) => rest - shard);
        var range = request switch
        {
            { End.Length: > 0 } => new KeyRange(PageKey.Read(request.First.Span), PageKey.Read(request.End.Span)),
            { After.Length: > 0 } => KeyRange.All.Past(PageKey.Read(request.After.Span)),
            _ => KeyRange.All,
        };
        var router = new GroupRouter((int)Math.Max(1, request.OfGroups));
        var parts = foreign.ConvertAll(shard => FetchAsync(request, shard, cancellation));
        if (own != Partitions.None || parts.Count == 0)
        {
            parts.Add(local.ReadAsync(
                request.Pin, range, own, key => router.GroupOf(key) == request.OnlyGroup, waitsForBase, cancellation));
        }

        return parts.Aggregate((a, b) => PageMerge.MergeAsync(a, b, cancellation));
    }

    /// <summary>Returns the wanted shards that this copy lacks, and must fetch from others.</summary>
    private List<Partitions> Foreign(bool ownOnly, Partitions wanted) =>
        ownOnly ? [] : [.. Partitions.Shards.Where((wanted - ledger.Shards.Pages.Held).Overlaps)];

    private async IAsyncEnumerable<BasePages> FetchAsync(
        FetchPinnedPagesRequest request, Partitions shard, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var own = new FetchPinnedPagesRequest(request) { SkippedPartitions = shard.Absent, OwnOnly = true };
        using var call = await AskAsync(shard, async peer =>
        {
            var begun = peer.Snapshots.FetchPinnedPages(own, cancellationToken: cancellation);
            return await NextAsync(begun, cancellation).ConfigureAwait(false);
        }).ConfigureAwait(false);
        while (true)
        {
            var chunk = call.ResponseStream.Current;
            PinnedPages.Require(chunk);
            yield return new BasePages(chunk.Keys.Memory, chunk.Pages.Memory, chunk.ChangedAt.ToArray());
            if (chunk.Last)
            {
                yield break;
            }

            await NextAsync(call, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Yields a shard's free space rows from a holder. A failure only ends the sequence.</summary>
    private async IAsyncEnumerable<StoreRows> FreeSpaceAsync(
        string pin, Partitions shard, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new GetBaseRequest { Segment = peers.Id(context.Group), Pin = pin, OwnOnly = true, Rows = BaseRows.FreeSpace };
        using var call = await OrNullAsync(
            AskAsync(shard, peer => NextAsync(peer.Snapshots.GetBase(request, cancellationToken: cancellation), cancellation)))
            .ConfigureAwait(false);
        while (call?.ResponseStream.Current is { } chunk && Crc32C.Compute(chunk.Rows.Span) == chunk.Crc32C)
        {
            var rows = new StoreRows();
            StoreRows.ForEach(chunk.Rows.Span, (key, value) =>
            {
                if (PartitionRows.Of(key).Overlaps(shard))
                {
                    rows.Add(key, value);
                }
            });
            yield return rows;
            if (chunk.Last || await OrNullAsync(NextAsync(call, cancellation)).ConfigureAwait(false) is null)
            {
                yield break;
            }
        }

        static async Task<T?> OrNullAsync<T>(Task<T> task)
            where T : class
        {
            await ((Task)task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return task.IsCompletedSuccessfully ? await task.ConfigureAwait(false) : null;
        }
    }

    /// <exception cref="SegmentNotReadyException">No holder of the shard answers.</exception>
    private async Task<T> AskAsync<T>(Partitions shard, Func<Peer, Task<T>> ask)
    {
        string problem = "";
        foreach (var peer in peers.AssignedAll(ledger.Members.Configuration, shard).OrderBy(p => peers.LastReport(p.Index) is null))
        {
            try
            {
                return await ask(peer).ConfigureAwait(false);
            }
            catch (RpcException e)
            {
                problem = $"; {peer.Name}: {e.Reason()}";
            }
        }

        throw new SegmentNotReadyException(NotReadyReason.NotHeld, $"no holder of {shard} serves the snapshot{problem}");
    }
}
