using Redoubt.Archive;
using Redoubt.Storage.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>A base backup takes over packs unread, and restores the same pages as one that reads everything.</summary>
public sealed class IncrementalBaseTests
{
    [Fact]
    [Full]
    public async Task Every_kind_of_change_reaches_a_base_that_reads_little_else()
    {
        using var volume = await LoadedAsync();
        var store = volume.Store;
        (string What, Action Change)[] changes =
        [
            ("a commit alone", () => store.WriteRecords(TestRecords.Commit(2000))),
            ("a changed page", () => store.WriteRecords(Poke(Key(5, 200, 450)))),
            ("cleared visibility bits", () => store.WriteRecords(TestRecords.HeapInsert(Key(5, 100, 0), 1, 40, flags: 1))),
            ("an import over old pages", () => volume.Import(Key(5, 300, 400), 2)),
            ("a relation before all others", () => store.WriteRecords(TestRecords.FullPage(Key(1, 50, 0), volume.NewPage()))),
            ("a relation between two others", () => volume.Import(Key(5, 250, 0), 3)),
            ("a relation after all others", () => store.WriteRecords(Poke(Key(99, 1, 0)))),
            ("an init fork", () => store.WriteRecords(TestRecords.FullPage(Key(5, 200, 0) with { Fork = Fork.Init }, volume.NewPage()))),
            ("a page beyond a hole", () => store.WriteRecords(Poke(Key(5, 200, 100_000)))),
            ("a truncation", () => store.WriteRecords(TestRecords.Truncate(Key(5, 100, 0).Rel, 500))),
            ("a fork that grows again",
                () => store.WriteRecords(TestRecords.Truncate(Key(5, 200, 0).Rel, 300), Poke(Key(5, 200, 300)))),
            ("a copied database", () => store.WriteRecords(TestRecords.CopyDatabase(8, 7))),
            ("a dropped database", () => store.WriteRecords(TestRecords.DropDatabase(7))),
            ("a database with an old oid", () => store.WriteRecords(TestRecords.DropDatabase(8), TestRecords.CopyDatabase(8, 9))),
            ("a dropped relation", () => store.WriteRecords(TestRecords.CommitDrop(2001, Key(5, 300, 0).Rel))),
        ];
        foreach (var (what, change) in changes)
        {
            change();

            // The collector removes the cuts, and the rows that they hide.
            store.Collect();
            await volume.WriteAsync();
            await volume.AssertRestoresAsync(what);
            Assert.True(volume.PagesRead < volume.Newest!.Pages * 2 / 3, $"{what}: {volume.PagesRead} pages were read");
        }
    }

    [Theory]
    [Full]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public Task An_incremental_and_a_full_base_at_one_pin_restore_the_same_pages(int seed, bool isBranch) => RunAsync(seed, isBranch, 40);

    [Fact]
    [Soak]
    public async Task They_do_under_many_workloads()
    {
        int first = TestSeed.Take();
        for (int seed = first; seed < first + 10; seed++)
        {
            await RunAsync(seed, seed % 3 == 0, 80);
        }
    }

    [Fact]
    [Full]
    public async Task After_a_restart_and_appending_one_percent_a_base_reads_at_most_three()
    {
        const int Pages = 40_000, Added = Pages / 100;
        using var volume = new BasedStore();
        volume.Import(Key(5, 50, 0), 1);
        volume.Import(Key(5, 100, 0), Pages - 1);
        await volume.WriteAsync();
        Assert.Equal(Pages, volume.PagesRead);

        // Scattered updates leave as many change sets as they can, which a small base must not have to merge.
        for (uint round = 0; round < 4; round++)
        {
            volume.Store.WriteRecords([.. Enumerable.Range(0, Pages / 500).Select(i => Poke(Key(5, 100, ((uint)i * 500) + round)))]);
            await volume.WriteAsync();
        }

        Assert.Equal(4, volume.Newest!.Changes.Count);
        for (uint round = 0; round < 8; round++)
        {
            volume.Store.Reopen();

            // A page of a catalog changes with each load.
            volume.Store.WriteRecords(Poke(Key(5, 50, 0)));
            volume.Import(Key(5, 100, Pages - 1 + (round * Added)), Added);
            volume.Store.Reopen();
            await volume.WriteAsync();
            Assert.InRange(volume.PagesRead, Added, 3 * Added);
            Assert.InRange(volume.Newest.Changes.Count, 1, 5);
        }

        await volume.AssertRestoresAsync("the end");
    }

    [Fact]
    [Full]
    public async Task A_base_reads_what_is_lost_or_was_changed_before_the_marks_began()
    {
        using var volume = await LoadedAsync();

        // An older release applies WAL, and leaves the marks as they were.
        byte[] head = "Maltered1"u8.ToArray(), before = volume.Store.Store.Get(head)!;
        volume.Store.WriteRecords(Poke(Key(5, 100, 3)));
        volume.Store.Commit();
        volume.Store.Store.Put(head, before);
        volume.Store.Reopen();
        await volume.WriteAsync();
        await volume.AssertRestoresAsync("a reopened store");
        Assert.Equal(volume.Newest!.Pages, volume.PagesRead);

        volume.Store.WriteRecords(Poke(Key(9, 100, 3)));
        await volume.WriteAsync();
        foreach (var lose in (Func<BaseManifest, PagePart>[])[m => m.Parts[3], m => m.Changes[^1].Parts[0], m => m.Changes[0].Parts[0]])
        {
            // At the same LSN, as a repair after an audit is.
            volume.Store.WriteRecords(Poke(Key(7, 100, 3)));
            await volume.WriteAsync();
            await volume.LoseAsync(lose(volume.Newest).Id);
            await volume.WriteAsync();
            await volume.AssertRestoresAsync("a lost pack");
        }

        volume.Newest = volume.Newest with { Parts = [.. volume.Newest.Parts.Reverse()] };
        await volume.WriteAsync();
        await volume.AssertRestoresAsync("a manifest out of order");
    }

    [Fact]
    [Full]
    public async Task A_base_that_fails_halfway_takes_nothing_from_the_next()
    {
        using var volume = await LoadedAsync();
        volume.Store.WriteRecords(Poke(Key(5, 100, 3)), Poke(Key(9, 100, 3)));
        BasePages? first = null;
        volume.Tamper = pages => first ??= pages;
        var refused = await Assert.ThrowsAsync<ArchiveException>(() => volume.WriteAsync());
        Assert.Contains("out of order", refused.Message, StringComparison.Ordinal);

        volume.Tamper = pages => pages;
        volume.Repairs[Key(5, 100, 4)] = volume.Store.Read(Key(5, 100, 4))!;
        volume.Store.Spoil(Key(5, 100, 4), 0);
        await volume.WriteAsync();
        await volume.AssertRestoresAsync("the second attempt, with a damaged row");
    }

    [Fact]
    [Full]
    public async Task A_copy_reads_only_what_changed_also_after_a_restart()
    {
        await using var volume = await ArchivedVolume.StartAsync(o => o with { BaseBytes = 64 << 10 });
        await WriteAsync(0, 1500, 2);
        await WriteAsync(1500, 15, 3);
        Assert.InRange(volume.Volume.Server(0).Host.Segments[0].Archive!.BasePagesRead, 15, 750);

        // Too little for a base, so that only the store knows of it after the restart.
        await volume.WriteAsync(7, 1, 4);
        await volume.Volume.UntilAppliedAsync(0, volume.Writer.End);
        await volume.RestartAsync();
        await WriteAsync(1515, 500, 5);
        Assert.InRange(volume.Volume.Server(0).Host.Segments[0].Archive!.BasePagesRead, 501, 1500);

        async Task WriteAsync(uint first, int count, byte fill)
        {
            await volume.WriteAsync(first, count, fill);
            await volume.UntilAsync(s => s.Base == volume.Writer.End, "a base");
            await volume.AssertNewestBaseAsync();
        }
    }

    internal static PageKey Key(uint database, uint relation, uint block) => new(new(1663, database, relation), Fork.Main, block);

    internal static byte[] Poke(PageKey key) => TestRecords.Generic(key, 200, Guid.NewGuid().ToByteArray());

    private static async Task<BasedStore> LoadedAsync(int sectionParts = 3)
    {
        var volume = new BasedStore(sectionParts);
        volume.Import(Key(5, 100, 0), 1000);
        volume.Import(Key(5, 100, 0) with { Fork = Fork.VisibilityMap }, 1);
        volume.Import(Key(5, 200, 0), 800);
        volume.Import(Key(5, 300, 0), 800);
        volume.Import(Key(7, 100, 0), 400);
        volume.Import(Key(9, 100, 0), 400);
        await volume.WriteAsync();
        return volume;
    }

    private static async Task RunAsync(int seed, bool isBranch, int rounds)
    {
        using var volume = await LoadedAsync(sectionParts: seed % 2 == 0 ? 1024 : 2);
        if (isBranch)
        {
            volume.Branch();
        }

        var (random, store, read, pages) = (new Random(seed), volume.Store, 0L, 0L);
        for (int round = 0; round < rounds; round++)
        {
            Change(volume, random);
            var pin = store.Pin();
            if (random.Next(2) == 0)
            {
                // The applier does not wait for the base.
                Change(volume, random);
            }

            switch (random.Next(20))
            {
                case 0:
                    store.Reopen();
                    break;
                case < 3 when volume.Newest?.Objects.ToArray() is { Length: > 0 } objects:
                    await volume.LoseAsync(objects[random.Next(objects.Length)]);
                    break;
                case < 8:
                    store.Collect();
                    break;
                default:
                    break;
            }

            await volume.WriteAsync(pin.Pin);
            await volume.AssertRestoresAsync($"seed {seed}, round {round}");
            (read, pages) = (read + volume.PagesRead, pages + volume.Newest!.Pages);
            if (round % 10 == 9)
            {
                var (incremental, restored) = (volume.Newest, await volume.RestoreAsync());
                volume.Newest = null;
                await volume.WriteAsync(pin.Pin);
                Assert.Equal(await volume.RestoreAsync(), restored);
                volume.Newest = incremental;
            }

            store.Pins.Remove(pin);
        }

        Assert.True(read < pages * 0.9, $"seed {seed}: {read} of {pages} pages were read, so too few packs were taken over");
    }

    private static void Change(BasedStore volume, Random random)
    {
        var key = random.Next(4) == 0
            ? Key((uint)random.Next(7, 10), 100, (uint)random.Next(500))
            : Key(5, (uint)random.Next(1, 4) * 100, (uint)random.Next(900));
        switch (random.Next(20))
        {
            case 0:
                volume.Store.WriteRecords(TestRecords.Truncate(key.Rel, key.Block));
                break;
            case 1 when random.Next(2) == 0:
                volume.Store.WriteRecords(TestRecords.CommitDrop(2000, key.Rel));
                break;
            case 2:
                volume.Store.WriteRecords(TestRecords.DropDatabase(8), TestRecords.CopyDatabase(8, random.Next(2) == 0 ? 7u : 9u));
                break;
            case < 6:
                volume.Import(key, random.Next(1, 300));
                break;
            case 6:
                volume.Import(key with { Rel = key.Rel with { RelNumber = (uint)random.Next(1, 400) } }, random.Next(1, 5));
                break;
            case 7:
                volume.Store.WriteRecords(TestRecords.FullPage(key with { Fork = Fork.Init, Block = 0 }, volume.NewPage()));
                break;
            default:
                volume.Store.WriteRecords(TestRecords.FullPage(key, volume.NewPage()), Poke(key));
                break;
        }
    }
}
