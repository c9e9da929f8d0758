using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Page stores of other releases.</summary>
public sealed class StoreFormatTests
{
    [Fact]
    public async Task A_page_store_of_a_newer_format_is_refused_and_not_taken_for_damage()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await volume.StopAsync(0);
        string store = Directory.GetDirectories(Path.Combine(volume.DataDir(0), "group-0"), "pages-*").Single();
        Assert.Null(FormatCheck.FindUnknown([volume.DataDir(0)]));

        File.Move(Path.Combine(store, "format-1"), Path.Combine(store, "format-999"));
        await File.WriteAllTextAsync(Path.Combine(store, "CURRENT"), "what this RocksDB calls corrupt");
        string[] files = Directory.GetFiles(store);
        var refusal = await Assert.ThrowsAsync<StoreCorruptException>(() => volume.StartAsync(0));
        Assert.Contains($"{store} has format 999", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(refusal.Message, FormatCheck.FindUnknown([volume.DataDir(0)]));
        Assert.Equal(files, Directory.GetFiles(store));
    }

    [Fact]
    public void The_files_that_a_peer_copies_name_their_format()
    {
        using var test = new TestLedger();
        using var lease = test.Slot.Acquire();
        string copy = Path.Combine(test.Folder, "copy");
        lease.Store.Checkpoint(copy);
        Assert.True(File.Exists(Path.Combine(copy, "format-1")));
    }

    [Fact]
    public void No_commit_hides_behind_an_image_that_a_rebuild_of_0a67590_brought_ahead_of_the_log()
    {
        const ulong Start = 0x1000028, Length = 64;
        var commitLog = PageKey.Slru(Fork.SlruXact, 0);
        byte[] page = new byte[PageRedo.PageSize];
        using var test = new TestLedger();
        using var lease = test.Slot.Acquire();

        // The image has the first two of the commits 1000 to 1003: two bits each, in one byte.
        page[250] = 0b00_00_01_01;
        lease.Store.PutImage(commitLog, Start + (2 * Length), page);
        lease.Store.Put("Mimages"u8, BitConverter.GetBytes(Start + (2 * Length)));
        using var batch = new ApplyBatch(lease.Store, new GroupRouter(1), 0, PgVersion.Pg17, new PageHeat(512));
        for (uint i = 0; i < 4; i++)
        {
            var start = new Lsn(Start + (i * Length));
            batch.Add(new LogEntry
            {
                Kind = LogEntryKind.WalRecord,
                Epoch = 1,
                PrevEnd = start,
                Start = start,
                End = start + Length,
                GroupMask = 0,
                Body = TestRecords.Commit(1000 + i),
            });
        }

        batch.Commit();
        using var view = new PageView(lease.Store);
        Assert.True(new PageReader(PgVersion.Pg17).Read(view, commitLog, Start + (4 * Length), page));
        Assert.Equal(0b01_01_01_01, page[250]);
    }
}
