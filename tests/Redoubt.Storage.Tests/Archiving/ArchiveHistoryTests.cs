using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>An archive holds one history, also when the WAL that would show another one is gone.</summary>
[Full]
public sealed class ArchiveHistoryTests : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-history-").FullName;
    private CatalogVolume _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Store => Path.Combine(_folder, "store");

    private VolumeArchive Archive => new(new FolderStore(Store), new ObjectSeal(), _cluster.Root);

    private IEnumerable<SegmentArchive> Archivers =>
        _cluster.Up.SelectMany(copy => _cluster.Volume.Server(copy).Host.Segments).Select(segment => segment.Archive!);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(1, true, true)]
    [InlineData(1, true, false)]
    [InlineData(1, false, true)]
    [InlineData(1, false, false)]
    [InlineData(3, true, true)]
    [InlineData(3, false, true)]
    public async Task Disks_that_were_put_back_add_nothing_after_their_wal_is_removed(int copies, bool isSeen, bool hasClaims)
    {
        await StartAsync(copies);
        await _cluster.ReopenAsync(SaveDisks);
        ulong undone = await _cluster.WriteAsync(2);
        await UntilArchivedAsync();
        string[] before = [];
        await _cluster.ReopenAsync(() =>
        {
            PutDisksBack();
            if (!hasClaims)
            {
                DeleteFolder("claim");
            }

            before = Files();
            SetAway(!isSeen);
        });
        await _cluster.WriteAsync(3);
        await (isSeen ? UntilRefusedAsync() : Task.CompletedTask);
        await GiveUpAsync(undone);
        await _cluster.ReopenAsync(() =>
        {
            SetAway(false);
            if (copies > 1)
            {
                _cluster.Volume.Wipe(0);
            }
        });
        await UntilRefusedAsync();
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_disk_that_was_copied_within_an_epoch_adds_nothing_although_it_has_the_token()
    {
        await StartAsync(1);
        await _cluster.RestartAsync(SaveDisks);
        ulong undone = await _cluster.WriteAsync(2);
        await UntilArchivedAsync();
        await _cluster.ReopenAsync(() =>
        {
            PutDisksBack();
            SetAway(true);
        });
        await GiveUpAsync(undone);
        await _cluster.ReopenAsync(() => SetAway(false));
        await UntilRefusedAsync();
    }

    [Fact]
    public async Task Histories_that_end_in_the_same_records_are_told_apart()
    {
        await StartAsync(1);
        await _cluster.ReopenAsync(SaveDisks);
        await _cluster.WriteAsync(2);
        for (int piece = 0; piece < 20; piece++)
        {
            await _cluster.WriteAsync(9);
            await UntilArchivedAsync();
        }

        await _cluster.ReopenAsync(() =>
        {
            PutDisksBack();
            SetAway(true);
        });
        await _cluster.WriteAsync(3);
        for (int piece = 0; piece < 20; piece++)
        {
            await _cluster.WriteAsync(9);
        }

        await _cluster.ReopenAsync(() => SetAway(false));
        await UntilRefusedAsync();
    }

    [Fact]
    public async Task No_group_writes_when_only_another_ones_archive_has_undone_wal()
    {
        await StartAsync(1, groups: 2);
        string idle = Path.Combine(Store, _cluster.Root, "log", "1");
        await _cluster.ReopenAsync(() =>
        {
            SaveDisks();
            SharedFolders.Copy(idle, Path.Combine(_folder, "idle"));
        });
        await _cluster.WriteAsync(2);
        await UntilArchivedAsync();
        string[] before = [];
        await _cluster.ReopenAsync(() =>
        {
            PutDisksBack();
            Directory.Delete(idle, recursive: true);
            Directory.Move(Path.Combine(_folder, "idle"), idle);
            before = Files();
        });
        await _cluster.WriteAsync(3, group: 1);
        await _cluster.WriteAsync(3);
        await UntilRefusedAsync();
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_writer_notices_that_its_url_leads_to_the_other_history_again()
    {
        await StartAsync(1);
        await _cluster.ReopenAsync(SaveDisks);
        await _cluster.WriteAsync(2);
        await UntilArchivedAsync();
        await _cluster.ReopenAsync(() =>
        {
            PutDisksBack();
            Directory.Move(Store, Store + "-unmounted");
        });
        await _cluster.WriteAsync(3);
        await UntilArchivedAsync();
        Directory.Delete(Store, recursive: true);
        Directory.Move(Store + "-unmounted", Store);
        string[] before = Files();
        await _cluster.WriteAsync(4);
        await UntilRefusedAsync();
        Assert.Equal(before, Files());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_outage_beyond_the_wal_ends_with_a_base_backup_that_reads_every_page(int copies)
    {
        await StartAsync(copies);
        await _cluster.ReopenAsync(() => SetAway(true));
        await GiveUpAsync(await _cluster.WriteAsync(2));

        // In the end no disk is left that has seen the archive.
        foreach (int copy in _cluster.Up.Where(_ => copies > 1).Reverse())
        {
            await _cluster.ReopenAsync(() => _cluster.Volume.Wipe(copy));
        }

        await _cluster.ReopenAsync(() => SetAway(false));
        await UntilArchivedAsync();
        var newest = (await new RestorePlanner(Archive).EndAsync(Token)).Base;
        Assert.Equal((_cluster.End, _cluster.End), (newest.At, newest.ChainFrom));
        Assert.Contains(Archivers, archiver => archiver.BasePagesRead == newest.Pages);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_archive_without_claims_goes_on(bool hasWal)
    {
        await StartAsync(1, groups: 2);
        await _cluster.WriteAsync(2);
        await UntilArchivedAsync();
        await _cluster.ReopenAsync(() => Array.ForEach<string>(hasWal ? ["claim"] : ["claim", "log"], DeleteFolder));
        await _cluster.WriteAsync(3);
        await UntilArchivedAsync();
    }

    [Fact]
    public async Task A_base_backup_that_may_be_mixed_is_named_and_replaced_by_a_full_one()
    {
        await StartAsync(1);
        var clean = (await new RestorePlanner(Archive).EndAsync(Token)).Base;

        // As release 0.3.0 leaves it after its retention: the only base backup has a pack of another history.
        byte[] key = Convert.FromHexString(clean.Parts[0].First);
        var pack = PagePack.Encode(key, TestRecords.Page(66));
        var foreign = clean.Parts[0] with { Id = Archive.IdOf(pack.Span), At = clean.At - 8 };
        await Archive.PutPartAsync(0, foreign.Id, pack, isPacked: true, Token);
        var rows = await Archive.ReadPartAsync(0, clean.Rows[0], Token);
        await Archive.PutPartAsync(0, Archive.IdOf(rows.Span), rows, isPacked: false, Token);
        var old = clean with { IsSplit = false, ChainFrom = null, Parts = [foreign], Rows = [Archive.IdOf(rows.Span)] };
        await Archive.PutBaseAsync(old, Token);
        Assert.Contains("may mix two histories", Assert.Single((await CheckAsync()).Problems), StringComparison.Ordinal);

        await _cluster.CommitAsync(DateTimeOffset.UtcNow);
        await _cluster.ReopenAsync(() => DeleteFolder("claim"));
        await UntilArchivedAsync();
        var replaced = (await new RestorePlanner(Archive).EndAsync(Token)).Base;
        Assert.Equal(PartId.Hash(clean.Parts[0].Id), PartId.Hash(replaced.Parts[0].Id));
        var report = await CheckAsync();
        Assert.Empty(report.Problems);
        Assert.Contains($"from {new Lsn(_cluster.End)} on are not affected", Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    /// <summary>Storage removes unarchived WAL only when it cannot keep it.</summary>
    private Task GiveUpAsync(ulong lsn)
    {
        foreach (int copy in _cluster.Up)
        {
            _cluster.Volume.Server(copy).Host.Segments[0].Retention.IsTooLong = () => true;
        }

        return _cluster.TrimAsync(lsn);
    }

    private Task<ArchiveCheck.Report> CheckAsync() => new ArchiveCheck(Archive, (_, _) => { }).RunAsync(Token);

    private async Task StartAsync(int copies, int groups = 1)
    {
        var options = new ArchiveOptions($"file://{Store}") { Every = TimeSpan.FromMilliseconds(50) };
        _cluster = await CatalogVolume.StartAsync(
            copies, groups, o => o with { Archive = options, LogRetentionBytes = 1 << 18, LogFileBytes = 1 << 18 });
        await UntilArchivedAsync();
    }

    private Task UntilArchivedAsync() => UntilAsync("all to be restorable", states => _cluster.Volume.Shape.Groups
        == states.Count(s => s is { Problem: null, Health.IsRestorable: true } && s.Health.Window!.To == _cluster.End));

    private Task UntilRefusedAsync() => UntilAsync("every copy to refuse", states => states.All(s => s is { IsMismatch: true, End: 0 }));

    private async Task UntilAsync(string what, Func<ArchiveState[], bool> holds) => await Wait.ForAsync(
        what,
        () => Task.FromResult(Archivers.Select(a => a.State).ToArray()),
        holds,
        s => string.Join('\n', s.Select(x => x with { LagMs = 0 })));

    private string[] Files() => [.. Directory.GetFiles(Store, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    private void DeleteFolder(string name) => Directory.Delete(Path.Combine(Store, _cluster.Root, name), recursive: true);

    /// <summary>A file in the folder's place fails every upload.</summary>
    private void SetAway(bool isAway)
    {
        if (isAway)
        {
            Directory.Move(Store, Store + "-away");
            File.WriteAllText(Store, "");
        }
        else if (File.Exists(Store))
        {
            File.Delete(Store);
            Directory.Move(Store + "-away", Store);
        }
    }

    private void SaveDisks() => ForEachDisk(disk => SharedFolders.Copy(disk, disk + "-saved"));

    private void PutDisksBack() => ForEachDisk(disk =>
    {
        Directory.Delete(disk, recursive: true);
        Directory.Move(disk + "-saved", disk);
    });

    private void ForEachDisk(Action<string> action) =>
        Enumerable.Range(0, _cluster.Clocks.Length).Select(_cluster.Volume.DataDir).ToList().ForEach(action);
}
