using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Tests.Branches;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>A page store and a log file that are closed between two uses.</summary>
public sealed class ParkedFilesTests : IDisposable
{
    private static readonly byte[] Key = [.. "Mtest"u8];

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-parked-").FullName;
    private readonly RocksCache _cache = new(1 << 20);
    private readonly PageStore _store;

    public ParkedFilesTests() => _store = PageStore.Open(Path.Combine(_folder, "pages"), _cache, 1 << 20);

    public void Dispose()
    {
        _store.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void A_store_parks_flushed_and_never_under_a_reader()
    {
        Assert.True(_store.TryAcquire());
        Assert.False(TryPark());
        _store.Release();
        _store.Put(StoreKeys.Applied, BitConverter.GetBytes(7UL));

        Park();

        Assert.Equal((7UL, 7UL, true, true), (_store.ReadApplied(), _store.FlushedApplied, _store.Bytes > 0, _store.IsParked));
        using var afterKill = PageStore.Open(_store.Folder, _cache, 1 << 20);
        Assert.Equal(7UL, afterKill.ReadApplied());
    }

    [Fact]
    public void A_store_that_was_put_back_while_parked_does_not_open()
    {
        _store.Put(Key, [1]);
        string older = Path.Combine(_folder, "older");
        _store.Checkpoint(older);
        _store.Put(Key, [2]);
        Park();
        Directory.Delete(_store.Folder, recursive: true);
        Directory.Move(older, _store.Folder);

        Assert.True(Assert.Throws<RocksDbException>(() => _store.Get(Key)).IsCorruption);
        Assert.True(Assert.Throws<RocksDbException>(_store.Unpark).IsCorruption);
    }

    [Fact]
    public void Openings_leave_no_files_behind_and_one_that_fails_can_be_repeated()
    {
        _store.Put(Key, [1]);
        for (int i = 0; i < 20; i++)
        {
            Park();
            Assert.Equal([1], _store.Get(Key));
        }

        Park();
        Assert.InRange(Directory.GetFiles(_store.Folder).Length, 1, 14);
        string obstacle = Path.Combine(_store.Folder, "LOCK");
        File.Delete(obstacle);
        Directory.CreateDirectory(obstacle);
        Assert.False(Assert.Throws<RocksDbException>(_store.Unpark).IsCorruption);
        Directory.Delete(obstacle);
        Assert.Equal([1], _store.Get(Key));
    }

    [Fact]
    public void Nothing_that_is_remembered_over_parking_hides_a_change()
    {
        var answer = new ParkedAnswer<byte>((store, _) => store.Get(Key)![0]);
        _store.Put(Key, [1]);
        _store.Stamps.Stamp(TestBranch.Key(1), 8);
        Assert.Equal(1, answer.Of(_store, 0));
        Park();
        Assert.Equal((1, 8UL, true), (answer.Of(_store, 0), _store.Stamps.Of(TestBranch.Key(1)), _store.IsParked));

        _store.Put(Key, [2]);
        _store.Stamps.Stamp(TestBranch.Key(2), 16);
        Assert.Equal((8UL, 16UL), (_store.Stamps.Of(TestBranch.Key(1)), _store.Stamps.Of(TestBranch.Key(2))));
        Park();
        Assert.Equal(2, answer.Of(_store, 0));
    }

    [Fact]
    public void A_lack_of_descriptors_is_no_damage_to_a_parked_file()
    {
        const int TooManyOpenFiles = 24;
        var (path, failures) = (Path.Combine(_folder, "log"), 2);
        using var file = new ParkableFile(
            RealDisk.Instance.Open(path, create: true),
            () => failures-- > 0 ? throw new IOException("", TooManyOpenFiles) : RealDisk.Instance.Open(path, create: false));
        file.Write([1], 0);
        file.Park();

        Assert.Equal(1, file.Read(new byte[8], 0));
        file.Park();
        File.Delete(path);
        Assert.Throws<FileNotFoundException>(() => file.Read(new byte[8], 0));
    }

    private bool TryPark() => _store.TryPark(holders: 1, static () => { });

    /// <summary>RocksDB counts a flush as running for a moment after it has answered.</summary>
    private void Park() => Assert.True(SpinWait.SpinUntil(TryPark, TestVolume.BackgroundPatience));
}
