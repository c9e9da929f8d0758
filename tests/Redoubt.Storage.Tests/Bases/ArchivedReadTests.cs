using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Tests.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Bases;

/// <summary>Single pages from a base backup in a slow object store.</summary>
public sealed class ArchivedReadTests
{
    [Fact]
    public async Task Sixteen_reads_of_different_packs_overlap_and_readers_of_one_pack_share_its_download()
    {
        const int Packs = 16;
        using var based = new BasedStore();
        for (uint rel = 100; !(based.Newest?.Parts.Count >= Packs); rel++)
        {
            based.Import(new PageKey(new RelFileLocator(1663, 5, rel), Fork.Main, 0), 3000);
            await based.WriteAsync();
        }

        // No pack comes before all are asked for, so reads in turn would never end.
        var (asked, allAsked) = (0, new TaskCompletionSource());
        var pages = based.ArchivedThrough(objects => new SlowPacks(objects, () =>
        {
            Interlocked.Increment(ref asked);
            return allAsked.Task;
        }));
        await pages.PagesAsync(default, default);
        byte[][] keys = [.. based.Newest.Parts.Take(Packs).Select(part => Convert.FromHexString(part.First))];
        var reads = keys.Concat(keys).Select(key => (Key: PageKey.Read(key), Pages: pages.PagesAsync(key, default))).ToList();
        await TestVolume.Until(() => Task.FromResult(Volatile.Read(ref asked) >= Packs), "all packs are being downloaded");
        allAsked.SetResult();

        var page = new byte[PageRedo.PageSize];
        foreach (var read in reads)
        {
            Assert.True(PackedPage.TryUnpack((await read.Pages)[0].Span, page));
            Assert.Equal(based.Store.Read(read.Key), page);
        }

        Assert.Equal(Packs, asked);
    }

    [Fact]
    public async Task A_reader_that_leaves_fails_no_other_and_a_failure_is_not_kept()
    {
        var (downloads, slow) = (new Downloads<int>(), new TaskCompletionSource<int>());
        await Assert.ThrowsAsync<IOException>(() => downloads.GetAsync("a", () => throw new IOException(), default));
        await Assert.ThrowsAsync<TaskCanceledException>(() => downloads.GetAsync("a", () => slow.Task, new CancellationToken(true)));
        var other = downloads.GetAsync("a", () => Task.FromResult(2), default);
        slow.SetResult(1);
        Assert.Equal(1, await other);

        for (int i = 0; i < 6; i++)
        {
            await downloads.GetAsync($"{i}", () => Task.FromResult(0), default);
        }

        Assert.Equal(3, await downloads.GetAsync("a", () => Task.FromResult(3), default));
    }

    private sealed class SlowPacks(IObjectStore store, Func<Task> wait) : IObjectStore
    {
        public async Task<ArraySegment<byte>?> GetAsync(string name, byte[]? spare, CancellationToken cancellation)
        {
            await (name.Contains(VolumeArchive.PartFolder(0), StringComparison.Ordinal) ? wait() : Task.CompletedTask);
            return await store.GetAsync(name, spare, cancellation);
        }

        public Task PutAsync(string name, ReadOnlyMemory<byte> contents, CancellationToken cancellation) =>
            store.PutAsync(name, contents, cancellation);

        public IAsyncEnumerable<StoredObject> ListAsync(string prefix, string after, CancellationToken cancellation) =>
            store.ListAsync(prefix, after, cancellation);

        public Task<IReadOnlyList<string>> FoldersAsync(CancellationToken cancellation) => store.FoldersAsync(cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) => store.DeleteAsync(name, cancellation);

        public void Dispose() => store.Dispose();
    }
}
