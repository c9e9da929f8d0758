using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Confirmation;
using Redoubt.Storage.Pages;
using static Redoubt.Storage.Tests.Archiving.IncrementalBaseTests;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class ConfirmationTests
{
    [Theory]
    [InlineData("changed")]
    [InlineData("added")]
    [InlineData("truncated")]
    public async Task A_page_that_the_writer_has_not_marked_is_found(string how)
    {
        using var volume = await LoadedAsync();
        var key = Key(5, 100, how == "added" ? 20u : 7);
        volume.Store.WriteRecords(how == "truncated" ? TestRecords.Truncate(key.Rel, key.Block) : Poke(key));
        volume.WriterMarks = new ChangeMarks(0) { Through = ulong.MaxValue };
        var refused = await Assert.ThrowsAsync<HolderException>(() => volume.WriteAsync());
        Assert.Contains($"page {key}", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_new_object_is_read_back_and_no_old_one()
    {
        using var volume = await LoadedAsync();
        volume.Store.WriteRecords(Poke(Key(5, 100, 7)));
        volume.MoreRows = (rows, at) => rows.Add(StoreKeys.Versioned(StoreKeys.SmallFile, "new"u8, at), [1]);
        var written = volume.Prepare();
        volume.Objects.Reset();
        await volume.ConfirmAsync(written);
        Assert.Equal(2, written.Uploaded.Count);
        Assert.Equal(written.Uploaded.Order(), volume.Objects.Gets.Select(name => name.Split('/')[^1]).Order());

        await Assert.ThrowsAsync<HolderException>(() => volume.ConfirmAsync(written with { Rows = written.Rows + 1 }));
        await volume.Archive.PutPartAsync(0, written.Manifest.Changes[0].Parts[0].Id, new byte[8], isPacked: true, default);
        await Assert.ThrowsAsync<ArchiveException>(() => volume.ConfirmAsync(written));
    }

    [Theory]
    [InlineData("ab", false)]
    [InlineData("bb", false)]
    [InlineData("bab", true)]
    [InlineData("*", false)]
    [InlineData("*b", true)]
    public void A_shard_that_the_writer_lacks_needs_two_holders(string others, bool suffices)
    {
        var candidates = others.Select(c => ((IHolder)new LocalHolder(null!), c == '*' ? Partitions.All : Partitions.Shards[c - 'a']));
        Assert.Equal(suffices, BaseConfirmer.Choose([.. candidates], Partitions.Shards[0]) is not null);
    }

    [Fact]
    [Full]
    public async Task A_writer_whose_page_differs_from_its_peers_publishes_no_base_until_it_is_right()
    {
        using var scratch = new BasedStore();
        var options = new ArchiveOptions(scratch.Url) { Every = TimeSpan.FromMilliseconds(20), BaseBytes = 32 << 10 };
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { Archive = options });
        await using var writer = new TestWriter(volume, 1);
        int[] all = [0, 1, 2];
        await writer.OpenAsync(all);
        var (segment, key) = (volume.Server(0).Host.Segments[0], Key(5, 100, 0));
        var archive = new VolumeArchive(scratch.Objects, new ObjectSeal(), volume.Volume);
        await WriteAsync(0, 1);
        await UntilConfirmedAsync();
        var first = await archive.ReadBaseAsync(writer.End, 0, default);

        PutImage(scratch.NewPage());
        await WriteAsync(1, 20);
        await Wait.UntilAsync("the dispute", () => segment.Archive!.State.Health?.Problem?.Contains($"page {key}") == true);
        Assert.Equal([first.At], await new RestorePlanner(archive).CompleteBasesAsync(default));

        var right = new byte[Wal.PageRedo.PageSize];
        Wal.PackedPage.TryUnpack(PagePack.Parse(await archive.ReadPartAsync(0, first.Parts[0].Id, default)).Pages.Span[0].Span, right);
        PutImage(right);
        await UntilConfirmedAsync();

        void PutImage(byte[] page)
        {
            using var lease = segment.Store.Acquire();
            lease.Store.PutImage(key, first.At, page);
        }

        Task UntilConfirmedAsync() => Wait.UntilAsync("a confirmed base", () => segment.Archive!.State is var state
            && state.Base == writer.End && state.Health?.ToReport() is { BaseConfirmed: true, Problem: null });

        async Task WriteAsync(uint from, int count)
        {
            for (uint block = from; block < from + count; block++)
            {
                byte[] record = TestRecords.FullPage(key with { Block = block }, scratch.NewPage());
                await writer.SendAsync(all, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
            }

            await writer.UntilAcked(all, writer.End);
            await Task.WhenAll(all.Select(copy => writer.TellDurableAsync(copy, writer.Vdl = writer.End)));
        }
    }

    private static async Task<BasedStore> LoadedAsync()
    {
        var volume = new BasedStore();
        volume.Import(Key(5, 100, 0), 20);
        await volume.WriteAsync();
        return volume;
    }
}
