using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Packed;

/// <summary>Packed reads of a page store that a release made of PostgreSQL's own WAL.</summary>
[Full]
public sealed class PackedReaderTests
{
    [Fact]
    public async Task Every_page_of_a_real_database_is_packed_as_it_is_read()
    {
        using var fixture = await ReleaseFixture.UnpackAsync("33c64ee", "3-down/cluster/storage-0/group-0/pages-0");
        using var cache = new RocksCache(32 << 20);
        using var store = PageStore.Open(fixture.Folder, cache, 1 << 20);
        using var view = new PageView(store);
        var all = new List<PageKey>();
        var versions = new SortedSet<ulong>();
        var plain = new PageReader(PgVersion.Pg17);
        byte[] page = new byte[PageRedo.PageSize], reply = new byte[PageStream.MaxReply];
        ulong applied = store.ReadApplied();
        for (PageKey? last = null; (last = view.NextPage(last, ulong.MaxValue, out _)) is { } key;)
        {
            all.Add(key);
            plain.Read(view, key, applied, page);
            versions.Add(plain.VersionLsn);
        }

        Assert.InRange(all.Count, 500, int.MaxValue);
        var packer = new PackedReader(PgVersion.Pg17, new PageHeat(1000), longChain: 1000);
        var hot = new HotPages(64 << 20);
        int hits = 0;
        ulong[] points = [applied, versions.ElementAt(versions.Count * 9 / 10), versions.ElementAt(versions.Count / 2), applied];
        foreach (ulong at in points)
        {
            foreach (var keys in PageStreamClient.WaysToAsk(all))
            {
                BaseMisses misses = default;
                int length = packer.Read(new HotPages.View(store, at, applied), hot, keys, reply, ref misses);
                var packed = PageStreamClient.Split(reply.AsSpan(0, length));
                hits += packer.Hits;
                for (int i = 0; i < keys.Length; i++)
                {
                    Assert.Equal(plain.Read(view, keys[i], at, page), packed[i].Length > 0);
                    Assert.True(page.AsSpan().SequenceEqual(PageStreamClient.Unpack(packed[i])), $"{keys[i]} differs at {new Lsn(at)}");
                }
            }
        }

        Assert.InRange(hits, all.Count, int.MaxValue);
    }
}
