using System.Text;
using System.Text.Json.Nodes;
using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Archiving.IncrementalBaseTests;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class SplitManifestTests
{
    [Fact]
    [Full]
    public async Task A_tebibyte_opens_with_three_reads_and_its_next_base_writes_little()
    {
        const int Packs = 1 << 19, PackPages = 256;
        using var volume = new BasedStore();
        volume.Import(Key(5, 200, 0), 20);
        await volume.WriteAsync();
        var real = volume.Newest!;
        var objects = new BaseObjects(volume.Archive, 0, task => task.GetAwaiter().GetResult());
        objects.Begin(real.At, default);
        var list = objects.NewList();
        for (uint i = 0; i < Packs; i++)
        {
            string first = Convert.ToHexStringLower(PageKeys.Encode(Key(5, 100, i * PackPages)));
            list.Add(new PagePart(first, PartId.Of($"{Guid.NewGuid():N}", real.At), PackPages, real.At, $"{Guid.NewGuid():N}"));
        }

        list.Add(real.Parts[0]);
        var parts = list.Finish(volume.Archive, 0);
        objects.Finish();
        await volume.Archive.PutBaseAsync(volume.Newest = real with { Parts = parts, Pages = parts.Pages }, default);

        volume.Objects.Reset();
        var (watch, allocated) = (System.Diagnostics.Stopwatch.StartNew(), GC.GetTotalAllocatedBytes());
        Assert.False((await volume.Archived.PagesAsync(PageKeys.Encode(Key(5, 200, 3)), default))[0].IsEmpty);
        string opening = $"{watch.ElapsedMilliseconds} ms, {(GC.GetTotalAllocatedBytes() - allocated) >> 10} KiB allocated";
        Assert.Equal(3, volume.Objects.Gets.Count);

        volume.Objects.Reset();
        volume.Import(Key(5, 200, 20), 20);
        await volume.WriteAsync();
        TestContext.Current.TestOutputHelper!.WriteLine($"first page: {opening}; next base: {volume.Objects.PutBytes.Sum()} bytes");
        Assert.Equal((((long)Packs * PackPages) + 40, 40), (volume.Newest.Pages, volume.PagesRead));
        Assert.InRange(volume.Objects.Gets.Count, 1, 8);
        Assert.InRange(volume.Objects.PutBytes.Sum(), 1, 150_000);
    }

    [Fact]
    public async Task A_lost_section_is_an_error_for_readers_and_is_written_again()
    {
        using var volume = new BasedStore(sectionParts: 1);
        volume.Import(Key(5, 100, 0), 20);
        await volume.WriteAsync();
        string section = PartList.Of(volume.Newest!.Parts).Sections[0].Id;
        await volume.LoseAsync(section);
        await Assert.ThrowsAsync<ArchiveException>(() => volume.Archived.PagesAsync(PageKeys.Encode(Key(5, 100, 3)), default));
        await Assert.ThrowsAsync<ArchiveException>(() => new RestorePlanner(volume.Archive).EndAsync(default));
        await Assert.ThrowsAsync<ArchiveException>(() => new PackSweep(volume.Archive, 0).RunAsync(volume.Newest.At, default, default));
        Assert.Equal([section], await new ArchiveAudit(volume.Archive).LostAsync(volume.Newest, default));
        Assert.Single((await new ArchiveCheck(volume.Archive, (_, _) => { }).RunAsync(default)).Problems);
        await volume.WriteAsync();
        await volume.AssertRestoresAsync("the repair");
    }

    [Fact]
    public async Task Unchanged_rows_are_shared_and_free_space_comes_apart()
    {
        const int Count = 2000;
        using var volume = new BasedStore();
        uint first = 1;
        volume.MoreRows = (rows, at) =>
        {
            for (uint i = first; i < Count; i++)
            {
                rows.Add(StoreKeys.Versioned(StoreKeys.SmallFile, StoreKeys.Number(i), at), new byte[1000]);
                rows.Add([StoreKeys.FreeSpace, .. StoreKeys.Number(0), .. StoreKeys.Number(i)], new byte[1000]);
            }
        };
        await volume.WriteAsync();
        var before = volume.Newest!;
        first = 0;
        volume.Store.WriteRecords(TestRecords.Commit(2000));
        await volume.WriteAsync();
        Assert.InRange(before.Objects.Count(), 8, 40);
        Assert.Equal(2, volume.Newest!.Objects.Except(before.Objects).Count());

        var keys = await KeysAsync(volume.Archived.BaseAsync(default));
        Assert.Equal(Count, keys.Count(key => key[0] == StoreKeys.SmallFile));
        Assert.All(keys, key => Assert.Equal(volume.Newest.At, StoreKeys.LsnOf(key)));
        keys = await KeysAsync(volume.Archived.FreeSpaceAsync(default));
        Assert.Equal(Enumerable.Range(0, Count), keys.Select(k => (int)StoreKeys.LsnOf(k)));
    }

    [Fact]
    public async Task A_manifest_that_contradicts_itself_is_refused()
    {
        using var volume = new BasedStore(sectionParts: 1);
        volume.Import(Key(5, 100, 0), 2);
        await volume.WriteAsync();
        string name = $"volume/{volume.Newest!.Name}";
        foreach (string member in (string[])["base", "sections", "freeSpace"])
        {
            foreach (string value in (string[])["null", "1", "{}", "[null]", "[[]]", "[[null]]", "[[{}]]", "[[],[]]"])
            {
                var json = JsonNode.Parse(SplitManifest.Encode(volume.Newest))!;
                json[member] = JsonNode.Parse(value);
                byte[] bytes = new ObjectSeal().Seal(name, Encoding.UTF8.GetBytes(json.ToJsonString()), false, ObjectSeal.SplitFormat);
                await volume.Objects.PutAsync(name, bytes, default);
                await Assert.ThrowsAsync<ArchiveException>(() => volume.Archive.ReadBaseAsync(volume.Newest.At, 0, default));
            }
        }
    }

    [Fact]
    public async Task The_fixture_of_format_4_restores()
    {
        using var volume = new BasedStore(sectionParts: 1);
        volume.MoreRows = (rows, _) => rows.Add([StoreKeys.FreeSpace, .. new byte[16]], new byte[FreeSpaceRow.Length]);
        volume.Import(Key(5, 100, 0), 5);
        await volume.WriteAsync();
        volume.Import(Key(5, 100, 3), 1);
        await volume.WriteAsync();

        using var store = ObjectStores.Open($"file://{ReleaseFixture.Releases}/archive-format-4");
        var archive = new VolumeArchive(store, new ObjectSeal(), "volume");
        var end = await new RestorePlanner(archive).EndAsync(default);
        Assert.True(end.Base is { IsConfirmed: true, Changes.Count: 1 });
        Assert.Equal(2, (await BaseDrafts.ListAsync(archive, 0, default)).Count);
        var stored = new ArchivedPages(archive, 0, new ArchivePoint("", null, end.At, end.At));
        byte[] keys = PageKeys.Encode(Key(5, 100, 2), Key(5, 100, 3));
        Assert.Equal(
            (await volume.Archived.PagesAsync(keys, default)).Select(Unpack), (await stored.PagesAsync(keys, default)).Select(Unpack));
        Assert.Equal(await KeysAsync(volume.Archived.BaseAsync(default)), await KeysAsync(stored.BaseAsync(default)));
        Assert.Single(await KeysAsync(stored.FreeSpaceAsync(default)));

        static byte[] Unpack(ReadOnlyMemory<byte> packed)
        {
            var page = new byte[PageRedo.PageSize];
            Assert.True(PackedPage.TryUnpack(packed.Span, page));
            return page;
        }
    }

    private static async Task<List<byte[]>> KeysAsync(IAsyncEnumerable<Protocol.V1.BaseChunk> chunks)
    {
        var keys = new List<byte[]>();
        await foreach (var chunk in chunks)
        {
            StoreRows.ForEach(chunk.Rows.Span, (key, _) => keys.Add(key.ToArray()));
        }

        return keys;
    }
}
