using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Restore;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>A pin of a <see cref="TestStore"/> as the source of a restore. It sends two pages in a chunk.</summary>
internal sealed class TestSource(TestPin pin) : IPageSource, IRemotePages
{
    private readonly Dictionary<PageKey, byte[]> _pages = pin.Pages.Keys.ToDictionary(key => key, key => pin.Owner.Read(key, pin.At)!);

    public TestPin Pin => pin;

    public string Name => "the test's source";

    public bool ArePacked => false;

    public bool IsAway { get; set; }

    /// <summary>Requests for single pages that begin now are answered when this completes.</summary>
    public Task Delay { get; set; } = Task.CompletedTask;

    /// <summary>Writes what seeding writes.</summary>
    public void Seed(PageStore store)
    {
        PinnedRows.Read(pin.Owner.Store, pin.Pin, store.Put);
        foreach (var (key, page) in _pages.Where(page => page.Key.IsSlru))
        {
            store.PutImage(key, pin.At, page);
        }

        store.Put(StoreKeys.Applied, BitConverter.GetBytes(pin.At));
        RemoteBase.Begin(store, pin.At, (ulong)_pages.Count);
        store.ReadThrough(null, this);
    }

    public Task<T> AskAsync<T>(Func<IRemotePages, Task<T>> ask, CancellationToken cancellation) =>
        IsAway ? throw new RpcException(new Status(StatusCode.Unavailable, "away")) : ask(this);

    public async Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation)
    {
        await Delay.ConfigureAwait(false);
        return [.. keys.ToArray().Chunk(PageKey.EncodedLength).Select(key => _pages.GetValueOrDefault(PageKey.Read(key)))];
    }

    public IAsyncEnumerable<BaseChunk> FreeSpaceAsync(CancellationToken cancellation)
    {
        var rows = new StoreRows();
        pin.Owner.Rows(StoreKeys.FreeSpace).ForEach(key => rows.Add(key, pin.Owner.Store.Get(key)));
        return rows.Pieces(PinnedPages.ChunkBytes)
            .Select(piece => new BaseChunk { Rows = ByteString.CopyFrom(piece.Bytes.Span), Crc32C = Crc32C.Compute(piece.Bytes.Span) })
            .ToAsyncEnumerable();
    }

    public IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation) => _pages.Keys.Order()
        .Where(key => !key.IsSlru && PageKeys.Encode(key).AsSpan().SequenceCompareTo(after.Span) > 0).Chunk(2)
        .Select(keys => new PageImages(
            PageKeys.Encode(keys), Array.ConvertAll(keys, key => new ReadOnlyMemory<byte>(_pages[key])), IsLast: false))
        .Append(new PageImages(default, default, IsLast: true)).ToAsyncEnumerable();
}
