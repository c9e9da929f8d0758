using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests.Branches.Pages;

public sealed class StallTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-stall-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_stalled_copying_is_still_reported_after_its_store_is_reopened()
    {
        using var cache = new RocksCache(1 << 20);
        using var slot = new StoreSlot(_folder.FullName, cache, writeBufferBytes: 1 << 20, generation: () => 1);
        using (var first = slot.Acquire())
        {
            RemoteBase.Begin(first.Store, at: 0x2000000, pages: 100);
            first.Store.Flush();
            slot.Base.Remote!.Progress = (40, 100);
            slot.Base.Remote.Problem = "the disk is full";
            slot.Reopen(first.Store);
        }

        using var second = slot.Acquire();
        var remote = second.Store.Base.Remote!;
        Assert.EndsWith("40 of about 100; stalled: the disk is full", remote.Describe(remote.Problem), StringComparison.Ordinal);
    }
}
