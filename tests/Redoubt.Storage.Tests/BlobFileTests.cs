using System.Buffers.Binary;
using System.Diagnostics;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Tests;

/// <summary>Values in blob files are written once, and again only when the files are garbage for a good part.</summary>
public sealed class BlobFileTests : IDisposable
{
    private const int Values = 200;
    private const int ValueBytes = 8192;

    /// <summary>So many new tables start a merge.</summary>
    private const int MergeAfter = 8;
    private readonly string _folder = Path.Combine(Path.GetTempPath(), "redoubt-blobs-" + Guid.NewGuid().ToString("N")[..12]);
    private readonly RocksCache _cache = new(4 << 20);
    private readonly RocksDb _db;
    private readonly Noise _noise = new(1);

    public BlobFileTests() => _db = new RocksDb(_folder, _cache, 16 << 20);

    private long NewTables => _db.GetNumber("rocksdb.num-files-at-level0")!.Value;

    private bool IsMerging => _db.GetNumber("rocksdb.num-running-compactions") > 0;

    [Fact]
    public async Task A_load_is_not_moved_by_compactions()
    {
        Load(0);
        string first = Assert.Single(Directory.GetFiles(_folder, "*.blob"));
        for (int i = 1; i < 12; i++)
        {
            Load(i);
        }

        // Twelve tables of overlapping keys are compacted, more than once.
        await TestVolume.Until(() => Task.FromResult(_db.GetNumber("rocksdb.num-files-at-level0") < 8), "compaction");
        Assert.True(File.Exists(first));
        Assert.Equal(0, _db.GetNumber("rocksdb.live-blob-file-garbage-size"));
    }

    [Fact]
    public async Task An_unfinished_file_is_deleted_and_a_live_one_without_its_footer_is_not()
    {
        Load(0);
        string live = Assert.Single(Directory.GetFiles(_folder, "*.blob")), abandoned = Path.Combine(_folder, "000999.blob");
        byte[] cut = File.ReadAllBytes(live)[..^100];
        File.WriteAllBytes(live, cut);
        File.WriteAllBytes(abandoned, cut);
        await TestVolume.Until(
            () =>
            {
                AbandonedBlobs.Remove(_db, _folder);
                return Task.FromResult(!File.Exists(abandoned));
            },
            "the unfinished file is deleted");
        Assert.True(File.Exists(live));
    }

    [Fact]
    public async Task Garbage_goes()
    {
        long Bytes() => _db.GetNumber("rocksdb.total-blob-file-size")!.Value;
        for (int i = 0; i < 40; i++)
        {
            Load(0, every: 1 + (i % 3)); // some of each file lives on, so no file is garbage as a whole
        }

        await TestVolume.Until(
            () =>
            {
                Load(0, every: 50);
                return Task.FromResult(Bytes() < 2.5 * Values * ValueBytes);
            },
            "the garbage is collected");
        byte[] key = new byte[12];
        for (int i = 0; i < Values; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(key, i);
            Assert.Equal(ValueBytes, _db.Get(key)!.Length);
        }
    }

    [Fact]
    public async Task A_look_at_the_files_finds_all_of_them_while_they_are_merged()
    {
        int overlaps = 0;
        await Wait.UntilAsync(
            "three merges that end during a look",
            async () =>
            {
                var loading = Task.Run(() => LoadRounds(MergeAfter));
                while (!loading.IsCompleted || IsMerging)
                {
                    long before = NewTables;
                    _db.CheckFiles(1 << 20);
                    overlaps += NewTables < before ? 1 : 0;
                }

                await loading;
                return overlaps >= 3;
            },
            () => overlaps,
            TestVolume.BackgroundPatience);
    }

    [Fact]
    public async Task A_merge_removes_no_file_until_a_look_at_the_files_has_ended()
    {
        LoadRounds(MergeAfter - 1);
        string[] tables = Directory.GetFiles(_folder, "*.sst");
        Assert.Equal(MergeAfter - 1, tables.Length);

        // A look begins by reading CURRENT, which the open database does not read again: a pipe of that name holds the look.
        string current = Path.Combine(_folder, "CURRENT"), aside = Path.Combine(_folder, "aside");
        File.Move(current, aside);
        using (var mkfifo = Process.Start("mkfifo", [current]))
        {
            await mkfifo.WaitForExitAsync();
        }

        var look = Task.Run(() => _db.CheckFiles(1 << 20));
        var opening = Task.Run(() => new FileStream(current, FileMode.Open, FileAccess.Write, FileShare.ReadWrite));
        string[] missing;
        await using (var pipe = await Wait.ForAsync("the look to begin", opening))
        {
            File.Move(aside, current, overwrite: true);
            Load(0);
            await Wait.UntilAsync("the merge", () => NewTables == 0 && !IsMerging, patience: TestVolume.BackgroundPatience);
            missing = Array.FindAll(tables, table => !File.Exists(table));
            Assert.False(look.IsCompleted);
            pipe.Write(File.ReadAllBytes(current));
        }

        await Wait.ForAsync("the look to end", look);
        Assert.Empty(missing);
        await Wait.UntilAsync("the merged tables to go", () => !Array.Exists(tables, File.Exists));
    }

    [Fact]
    public async Task What_was_dropped_is_freed_although_nothing_new_is_written()
    {
        const int Rows = 8192;
        byte[] key = new byte[4], value = new byte[1024];
        for (int i = 0; i < Rows; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(key, i);
            _noise.Fill(value);
            _db.Put(key, value);
        }

        _db.Flush();
        using (var batch = new WriteBatch())
        {
            for (int i = 0; i < Rows; i++)
            {
                BinaryPrimitives.WriteInt32BigEndian(key, i);
                batch.Delete(key);
            }

            _db.Write(batch);
        }

        Assert.True(_db.GetNumber("rocksdb.total-sst-files-size") > Rows * value.Length);
        _db.Flush();
        await TestVolume.Until(() => Task.FromResult(_db.GetNumber("rocksdb.total-sst-files-size") < 1 << 20), "the tables are merged");
    }

    public void Dispose()
    {
        _db.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void LoadRounds(int count)
    {
        for (int i = 0; i < count; i++)
        {
            Load(i % 3);
        }
    }

    /// <summary>Values that do not compress, under keys that lie between those of other rounds; then a flush.</summary>
    private void Load(int round, int every = 1)
    {
        byte[] key = new byte[12], value = new byte[ValueBytes];
        for (int i = 0; i < Values; i += every)
        {
            BinaryPrimitives.WriteInt32BigEndian(key, i);
            BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(4), round);
            _noise.Fill(value);
            _db.Put(key, value);
        }

        _db.Flush();
        _db.CollectBlobs(long.MaxValue);
    }
}
