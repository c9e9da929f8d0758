using Redoubt.Archive.Bases;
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
        byte[][] keys = [.. based.Newest.Parts.TakeLast(Packs).Reverse().Select(part => Convert.FromHexString(part.First))];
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
    public async Task A_scan_has_its_next_packs_downloaded_before_it_needs_them_and_each_only_once()
    {
        using var based = new BasedStore();
        var first = new PageKey(new RelFileLocator(1663, 5, 100), Fork.Main, 0);
        based.Import(first, 4000);
        await based.WriteAsync();
        int asked = 0;
        var pages = based.ArchivedThrough(objects => new SlowPacks(objects, () => Task.FromResult(Interlocked.Increment(ref asked))));
        byte[][] keys = [.. based.Newest!.Parts.Select(part => Convert.FromHexString(part.First))];
        foreach (var (i, key) in keys.Index())
        {
            Assert.False((await pages.PagesAsync(key, default))[0].IsEmpty);
            int expected = Math.Min(keys.Length, i + 1 + Math.Min(PackScans.MostAhead, (1 << i) / 2));
            await TestVolume.Until(() => Task.FromResult(Volatile.Read(ref asked) >= expected), "the packs are requested");
            Assert.Equal(expected, asked);
        }
    }

    [Fact]
    public void Scattered_reads_read_nothing_ahead_and_do_not_end_a_scan()
    {
        var scans = new PackScans();
        var ahead = new List<int>();
        for (int i = 0; i < 20; i++)
        {
            Assert.Empty(scans.Note(1000 + (i * 37)));
            ahead.AddRange(scans.Note(i));
            Assert.Empty(scans.Note(i - 1));
        }

        Assert.Equal(Enumerable.Range(2, 18 + PackScans.MostAhead), ahead);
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
            await (name.Contains(PartId.Folder(0), StringComparison.Ordinal) ? wait() : Task.CompletedTask);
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
