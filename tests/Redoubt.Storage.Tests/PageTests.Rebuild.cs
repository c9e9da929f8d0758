using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

/// <content>A page store's files on their way to another copy.</content>
public sealed partial class PageTests
{
    [Fact]
    public async Task Of_files_that_were_copied_before_only_what_is_missing_or_wrong_comes_again()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        await WorkAsync(writer, [0], seed: 41, records: 600);
        await ReadAsync(volume, 0, writer, writer.End, CommitLog);
        string folder = Path.Combine(volume.DataDir(0), "copy");
        var first = Copy();
        string blob = first.Keys.First(n => n.EndsWith(".blob", StringComparison.Ordinal)), table = first.Keys.First(n => n.EndsWith(".sst", StringComparison.Ordinal));
        byte[] whole = File.ReadAllBytes(Path.Combine(folder, blob));
        var same = Copy();
        Assert.Equal((0, 0), (same[blob], same[table]));

        File.WriteAllBytes(Path.Combine(folder, blob), whole[..^1000]);
        Rot(Path.Combine(folder, table));
        File.WriteAllText(Path.Combine(folder, "999999.sst"), "merged away since");
        var mended = Copy();
        Assert.Equal((1000, first[table]), (mended[blob], mended[table]));
        Assert.Equal(whole, File.ReadAllBytes(Path.Combine(folder, blob)));
        Assert.False(File.Exists(Path.Combine(folder, "999999.sst")));
        Assert.Empty(Directory.GetDirectories(volume.DataDir(0), "checkpoint-*", SearchOption.AllDirectories));

        Dictionary<string, int> Copy()
        {
            var came = new Dictionary<string, int>();
            using var incoming = new IncomingStore(folder);
            foreach (var (file, data) in volume.Server(0).Host.Segments[0].ReadStore(incoming.Held))
            {
                incoming.Add(file, data.Span);
                came[file.Name] = came.GetValueOrDefault(file.Name) + data.Length;
            }

            incoming.Finish();
            return came;
        }
    }

    [Theory]
    [InlineData("*.blob")]
    [InlineData("*.sst")]
    public async Task Rot_that_its_source_has_not_noticed_does_not_get_into_a_rebuilt_copy(string files)
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { LogRetentionBytes = 1 << 20, LogFileBytes = 1 << 18, ScrubBytesPerSecond = 0 });
        await using var writer = await OpenAsync(volume, All);
        await WorkAsync(writer, All, seed: 42, records: 1200);
        await volume.UntilTrimmedAsync(All, writer.End);
        await volume.StopAsync(2);
        volume.Wipe(2);
        volume.Server(0).Host.Segments[0].FlushNow();
        Array.ForEach(Directory.GetFiles(volume.DataDir(0), files, SearchOption.AllDirectories), Rot);

        // As if it had begun there: that copy is asked first.
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(volume.DataDir(2), "group-0", "rebuild")).FullName, "source"), "0");
        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)) is { Joined: true } s && s.Applied == writer.End, "rebuilt");
        Assert.Equal(await ChecksumsAsync(volume, 1, writer), await ChecksumsAsync(volume, 2, writer));
        var segment = volume.Server(2).Host.Segments[0];
        using var lease = segment.Store.Acquire();
        using var rows = lease.Store.NewIterator(scan: true);
        for (rows.SeekToFirst(); rows.Valid();)
        {
            rows.Next();
        }

        PageStore.Check(rows);
        Assert.Equal(0, segment.Metrics.CorruptionFound);
    }

    [Theory]
    [InlineData("", 1, 0)]
    [InlineData("..", 1, 0)]
    [InlineData("../segment", 1, 0)]
    [InlineData("/segment", 1, 0)]
    [InlineData("000001.sst", 2, 0)]
    [InlineData("000001.sst", 1, 1)]
    public void A_chunk_for_another_folder_or_place_or_with_a_wrong_CRC_is_refused(string name, ulong length, uint flipped)
    {
        using var test = new TestLedger();
        using var incoming = new IncomingStore(StoreFolders.Rebuild(test.Folder));
        var file = StoreFiles.Empty(name).With([7]);
        (file.Length, file.Crc32C) = (length, file.Crc32C ^ flipped);
        Assert.Throws<StoreCorruptException>(() => incoming.Add(file, [7]));
    }

    private static void Rot(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] one = new byte[1];
        long at = RandomAccess.GetLength(file) / 4;
        RandomAccess.Read(file, one, at);
        one[0] ^= 0x10;
        RandomAccess.Write(file, one, at);
    }
}
