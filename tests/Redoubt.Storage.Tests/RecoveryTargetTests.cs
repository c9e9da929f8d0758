using System.Buffers.Binary;
using System.Text;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>Archives made by hand. Each record takes 64 bytes of log; times are seconds after <see cref="Noon"/>.</summary>
public sealed class RecoveryTargetTests : IDisposable
{
    private const string First = "11111111-0000-0000-0000-000000000000";
    private const string Second = "22222222-0000-0000-0000-000000000000";
    private const string Third = "33333333-0000-0000-0000-000000000000";
    private const ulong Begin = 0x2000100;
    private const ulong Step = 64;
    private const byte Prepare = 0x10; // XLOG_XACT_PREPARE, access/xact.h
    private const byte Abort = 0x20;
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly (byte Info, int Time) Change = (0xFF, 0);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-targets-").FullName;
    private readonly List<string> _notices = [];
    private readonly FolderStore _store;
    private bool _isVolumeImplied;

    public RecoveryTargetTests() => _store = new FolderStore(_folder);

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(100)]
    public async Task A_time_is_behind_the_last_transaction_that_ended_or_was_prepared_by_then(int recordsInPiece)
    {
        await BaseAsync(First, 0, time: 0);
        await LogAsync(
            First, 0, recordsInPiece,
            Change, Commit(10), Change, Change, (Prepare, 20), Change, (Abort, 30), Change, Change, Commit(40));
        foreach (var (time, records) in ((int, int)[])[(5, 0), (10, 2), (19, 2), (20, 5), (29, 5), (30, 7), (39, 7), (40, 10)])
        {
            Assert.Equal((time, (First, At(records))), (time, await FindAsync(First, Time(time))));
        }

        Assert.Empty(_notices);
    }

    [Fact]
    public async Task A_base_that_holds_the_beginning_of_a_later_transaction_gives_way_to_the_one_before()
    {
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10), Change, Commit(40));
        await BaseAsync(First, 2, time: 10, made: 35);
        Assert.Equal((First, At(1)), await FindAsync(First, Time(20)));
    }

    [Fact]
    public async Task A_time_after_the_last_transaction_needs_a_heartbeat_whose_log_is_there()
    {
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10), Change);
        await RefusesAsync(First, Time(20), "name an earlier time, or none");
        Assert.Equal((First, At(2)), await FindAsync(First, new RecoveryTarget.Latest()));

        await new VolumeRecord(Noon).WriteAsync(Open(First), default);
        await RefusesAsync(First, Time(20), "complete only until 2026-01-01 12:00:10+00");
        await new Heartbeat(Noon.AddSeconds(25), At(2), Noon.AddSeconds(30)).WriteAsync(Open(First), default);
        Assert.Equal((First, At(1)), await FindAsync(First, Time(20)));
        await RefusesAsync(First, Time(26), "complete only until 2026-01-01 12:00:25+00");
        await new Heartbeat(Noon.AddSeconds(25), At(3), Noon.AddSeconds(30)).WriteAsync(Open(First), default);
        await RefusesAsync(First, Time(20), "complete only until 2026-01-01 12:00:10+00");
        await RefusesAsync(First, new RecoveryTarget.AtTime(DateTimeOffset.UtcNow.AddHours(1)), "is in the future");
        await RefusesAsync(First, Time(-1), "begins at");
    }

    [Fact]
    public async Task A_time_in_a_gap_is_refused_whether_or_not_log_follows_the_gap()
    {
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10));
        await BaseAsync(First, 5, time: 30);
        await RefusesAsync(First, Time(20), "lacks the WAL");
        await LogAsync(First, 5, 1, Commit(40));
        await RefusesAsync(First, Time(20), "lacks the WAL");
        Assert.Equal((First, At(5)), await FindAsync(First, Time(35)));
    }

    [Fact]
    public async Task Log_with_another_key_than_its_base_is_refused()
    {
        await BaseAsync(First, 0, time: 0);
        await new VolumeArchive(_store, new ObjectSeal(new byte[32]), First)
            .PutLogAsync(new LogObject(0, At(0), At(1), At(1), 0), new byte[8], default);
        await RefusesAsync(First, new RecoveryTarget.Latest(), "encrypted");
    }

    [Fact]
    public async Task A_time_is_found_under_the_volume_of_that_time_and_an_LSN_under_the_parent()
    {
        await ThreeVolumesAsync();
        Assert.Equal((First, At(1)), await FindAsync(Third, Time(15)));
        Assert.Equal((First, At(3)), await FindAsync(Third, Time(30)));
        Assert.Equal((Second, At(4)), await FindAsync(Third, Time(65)));
        Assert.Equal((Third, At(3)), await FindAsync(Third, Time(110)));
        Assert.Equal((First, At(1)), await FindAsync(Third, new RecoveryTarget.AtLsn(new Lsn(At(1)))));
        Assert.Equal((Third, At(3)), await FindAsync(Third, new RecoveryTarget.AtLsn(new Lsn(At(3)))));
        await RefusesAsync(Third, Time(45), $"earlier volume {First} the archive is known to be complete only until");
    }

    [Fact]
    public async Task An_LSN_is_not_taken_from_a_parent_whose_archive_stopped_before_the_fork()
    {
        await ThreeVolumesAsync();
        var record = (await VolumeRecord.ReadAsync(Open(Second), default))!;
        await (record with { ForkTime = Noon.AddSeconds(45) }).WriteAsync(Open(Second), default);
        var target = new RecoveryTarget.AtLsn(new Lsn(At(2)));
        await RefusesAsync(Second, target, "another history");
        Assert.Equal((First, At(2)), await FindAsync(First, target));

        await new Heartbeat(Noon.AddSeconds(46), At(3), Noon.AddSeconds(46)).WriteAsync(Open(First), default);
        Assert.Equal((First, At(2)), await FindAsync(Second, target));
        await (record with { PgVersion = 18 }).WriteAsync(Open(Second), default);
        await RefusesAsync(Second, target, "another history");
    }

    [Fact]
    public async Task A_volume_that_is_in_use_again_does_not_answer_for_the_time_in_which_it_was_replaced()
    {
        await ThreeVolumesAsync();
        var end = await new RestorePlanner(Open(Third)).EndAsync(default);
        Assert.Null(await (await CatalogAsync()).DoubtOfEndAsync(end, default));
        await LogAsync(First, 3, 1, Commit(200), Commit(210));
        Assert.Contains(First, await (await CatalogAsync()).DoubtOfEndAsync(end, default), StringComparison.Ordinal);
        await LogAsync(Third, 4, 1, Commit(300), Commit(310));
        Assert.Equal((First, At(4)), await FindAsync(First, Time(205)));

        _isVolumeImplied = true;
        await RefusesAsync(First, Time(65), $"had volume {First} or {Second}");
        await RefusesAsync(Third, Time(205), $"had volume {Third} or {First}");
        Assert.Equal((First, At(3)), await FindAsync(First, Time(45)));
        Assert.Equal((Third, At(5)), await FindAsync(Third, Time(305)));
        await new Heartbeat(Noon.AddSeconds(290), At(5), Noon.AddSeconds(320)).WriteAsync(Open(First), default);
        await RefusesAsync(Third, Time(305), "name the volume");
    }

    [Fact]
    public async Task A_volume_that_is_archived_only_after_its_upgrade_is_not_the_current_one()
    {
        await BaseAsync(First, 2, time: 60);
        await BaseAsync(Second, 100, time: 55, version: 18);
        await new VolumeRecord(Noon.AddSeconds(50)) { Replaces = First, Parent = First, ForkLsn = new Lsn(At(2)).ToString() }
            .WriteAsync(Open(Second), default);
        Assert.Equal(Second, await (await CatalogAsync()).CurrentAsync(default));
    }

    [Fact]
    public async Task Every_stretch_around_upgrades_and_a_rollback_has_its_volume_or_is_refused()
    {
        // The first pauses at second 30, and still writes heartbeats after the upgrade at 50. Rollback at 100, another upgrade at 150.
        const string Fourth = "44444444-0000-0000-0000-000000000000";
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10), Commit(20));
        await new Heartbeat(Noon.AddSeconds(90), At(2), Noon.AddSeconds(90)).WriteAsync(Open(First), default);
        await ForkAsync(Second, First, First, fork: 2, first: 100, began: 50, version: 18);
        var upgraded = (await (await CatalogAsync()).SuccessorAsync(First, default))!;
        Assert.Contains("was upgraded to PostgreSQL 18", upgraded.Warning, StringComparison.Ordinal);
        Assert.Contains(
            $"upgraded to PostgreSQL 18 from {new Lsn(At(2))} of {First}", await (await CatalogAsync()).DescribeAsync(Second, default));
        Assert.Equal((First, At(1)), await FindAsync(Second, Time(15)));
        Assert.Contains(_notices, notice => notice.Contains("before a major upgrade", StringComparison.Ordinal));
        await ForkAsync(Third, Second, First, fork: 2, first: 3, began: 100, version: 17);
        await ForkAsync(Fourth, Third, Third, fork: 5, first: 200, began: 150, version: 18);

        Assert.Equal(Fourth, await (await CatalogAsync()).CurrentAsync(default));
        Assert.False((await (await CatalogAsync()).SuccessorAsync(Second, default))!.IsUpgrade);
        Assert.Equal((First, At(1)), await FindAsync(Fourth, Time(15)));
        Assert.Equal((First, At(2)), await FindAsync(Fourth, Time(45)));
        await RefusesAsync(Fourth, Time(51), $"earlier volume {Second} the archive begins at");
        Assert.Equal((Second, At(101)), await FindAsync(Fourth, Time(65)));
        Assert.Equal((Third, At(4)), await FindAsync(Fourth, Time(115)));
        Assert.Equal((Fourth, At(201)), await FindAsync(Fourth, Time(165)));
        Assert.Equal((First, At(2)), await FindAsync(Fourth, LsnAt(2)));
        Assert.Equal((Third, At(5)), await FindAsync(Fourth, LsnAt(5)));
        await RefusesAsync(Fourth, LsnAt(101), "the archive begins at");
        Assert.Equal((Fourth, At(202)), await FindAsync(Fourth, LsnAt(202)));

        static RecoveryTarget.AtLsn LsnAt(int records) => new(new Lsn(At(records)));

        async Task ForkAsync(string volume, string replaces, string parent, int fork, int first, int began, int version)
        {
            await BaseAsync(volume, first, began + 2, version: version);
            await LogAsync(volume, first, 1, Commit(began + 10), Commit(began + 20));
            await new VolumeRecord(Noon.AddSeconds(began))
            {
                Replaces = replaces,
                Parent = parent,
                ForkLsn = new Lsn(At(fork)).ToString(),
                PgVersion = version,
            }.WriteAsync(Open(volume), default);
        }
    }

    [Fact]
    public async Task A_time_at_which_the_later_volume_may_have_served_is_not_answered_with_the_earlier_ones_end()
    {
        // The switch is at second 50, while the archive is down. Storage is restarted at 80, and the archive is back at 85.
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10), Commit(20));
        await new Heartbeat(Noon.AddSeconds(90), At(2), Noon.AddSeconds(90)).WriteAsync(Open(First), default);
        await BaseAsync(Second, 100, time: 85, version: 18);
        await LogAsync(Second, 100, 1, Commit(90), Commit(100));
        var record = new VolumeRecord(Noon.AddSeconds(80)) { MayHaveBegunEarlier = true, Replaces = First, Parent = First };
        await record.WriteAsync(Open(Second), default);

        Assert.Equal((First, At(1)), await FindAsync(Second, Time(15)));
        await RefusesAsync(Second, Time(25), "name a time up to 2026-01-01 12:00:20+00 or after 2026-01-01 12:01:20+00");
        await RefusesAsync(Second, Time(60), "does not tell whether the cluster had volume");
        Assert.Equal((Second, At(101)), await FindAsync(Second, Time(95)));

        await (record with { ForkTime = Noon.AddSeconds(30) }).WriteAsync(Open(Second), default);
        Assert.Equal((First, At(2)), await FindAsync(Second, Time(25)));
        await RefusesAsync(Second, Time(60), "name a time up to 2026-01-01 12:00:30+00");
    }

    [Fact]
    public async Task The_current_volume_is_the_one_that_none_has_replaced()
    {
        await ThreeVolumesAsync();
        var catalog = await CatalogAsync();
        Assert.Equal(Third, await catalog.CurrentAsync(default));
        Assert.Equal(Third, (await catalog.SuccessorAsync(Second, default))!.Volume);
        Assert.Equal(
            "cluster shop; newest transaction 2026-01-01 12:01:10+00; began 2026-01-01 12:00:50+00; "
            + $"restored in place from {new Lsn(At(2))} of {First}; replaced by {Third}",
            string.Join("; ", await catalog.DescribeAsync(Second, default)));

        // The way back was taken: the first volume archives again.
        await LogAsync(First, 3, 1, Commit(200));
        Assert.Null(await catalog.SuccessorAsync(First, default));
        Assert.Null(await catalog.CurrentAsync(default));
    }

    [Fact]
    public async Task Format_1_of_lineage_and_heartbeat_is_read_and_a_later_one_is_ignored()
    {
        await PutAsync("lineage", """
            {"began":"2026-01-01T12:00:00+00:00","format":1,"cluster":"shop","replaces":"b","parent":"a","forkLsn":"0/20",
             "forkTime":"2026-01-01T12:00:00+00:00"}
            """);
        await PutAsync("heartbeat", """{"time":"2026-01-01T12:00:00+00:00","logEnd":32,"next":"2026-01-01T12:00:30+00:00","format":1}""");
        Assert.Equal(
            new VolumeRecord(Noon) { Cluster = "shop", Replaces = "b", Parent = "a", ForkLsn = "0/20", ForkTime = Noon },
            await VolumeRecord.ReadAsync(Open(First), default));
        Assert.Equal(new Heartbeat(Noon, 32, Noon.AddSeconds(30)), await Heartbeat.ReadAsync(Open(First), default));
        await PutAsync("heartbeat", """{"format":2}""");
        Assert.Null(await Heartbeat.ReadAsync(Open(First), default));

        Task PutAsync(string name, string json) =>
            _store.PutAsync($"{First}/{name}", new ObjectSeal().Seal($"{First}/{name}", Encoding.UTF8.GetBytes(json)), default);
    }

    private static (byte Info, int Time) Commit(int time) => (0, time);

    private static ulong At(int records) => Begin + ((ulong)records * Step);

    private static RecoveryTarget.AtTime Time(int seconds) => new(Noon.AddSeconds(seconds));

    private static long Stamp(int seconds) => TransactionTime.Of(Noon.AddSeconds(seconds));

    private static byte[] Record((byte Info, int Time) what)
    {
        const int MainData = WalRecord.HeaderLength + 2;
        byte[] record = new byte[Step];
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length);
        (record[16], record[17]) = what == Change ? ((byte)0, RmgrId.Heap) : (what.Info, RmgrId.Transaction);
        (record[24], record[25]) = (255, (byte)(record.Length - MainData));
        BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(MainData + (what.Info == Prepare ? 16 : 0)), Stamp(what.Time));
        return record;
    }

    /// <summary>The first is restored in place at second 50, to second 20; the second one at 100, to second 10.</summary>
    private async Task ThreeVolumesAsync()
    {
        await BaseAsync(First, 0, time: 0);
        await LogAsync(First, 0, 1, Commit(10), Commit(20), Commit(30));
        await new VolumeRecord(Noon) { Cluster = "shop" }.WriteAsync(Open(First), default);
        foreach (var (volume, replaces, fork, began) in ((string, string, int, int)[])[(Second, First, 2, 50), (Third, Second, 1, 100)])
        {
            await BaseAsync(volume, fork + 1, began);
            await LogAsync(volume, fork + 1, 1, Commit(began + 10), Commit(began + 20));
            await new VolumeRecord(Noon.AddSeconds(began))
            {
                Cluster = "shop",
                Replaces = replaces,
                Parent = First,
                ForkLsn = new Lsn(At(fork)).ToString(),
                ForkTime = Noon.AddSeconds(10 * fork),
            }.WriteAsync(Open(volume), default);
        }
    }

    private VolumeArchive Open(string volume) => new(_store, new ObjectSeal(), volume);

    private async Task<ArchiveCatalog> CatalogAsync()
    {
        var catalog = new ArchiveCatalog(_store, new ObjectSeal());
        await catalog.ListAsync(default);
        return catalog;
    }

    private async Task<(string Volume, ulong At)> FindAsync(string volume, RecoveryTarget target)
    {
        var point = await new TargetFinder(await CatalogAsync(), _notices.Add) { IsVolumeImplied = _isVolumeImplied }
            .FindAsync(volume, target, default);
        return (point.Base.Volume, point.At);
    }

    private async Task RefusesAsync(string volume, RecoveryTarget target, string says) =>
        Assert.Contains(
            says, (await Assert.ThrowsAsync<ArchiveException>(() => FindAsync(volume, target))).Message, StringComparison.Ordinal);

    private Task BaseAsync(string volume, int records, int time, int? made = null, int version = 17) => Open(volume).PutBaseAsync(
        new BaseManifest
        {
            Volume = volume,
            Group = 0,
            At = At(records),
            GroupEnd = At(records),
            RecordStart = 0,
            Time = Stamp(time),
            Made = Noon.AddSeconds(made ?? time),
            PgVersion = version,
            Copies = 1,
            Groups = 1,
            Pages = 0,
            Rows = [],
            Parts = [],
        },
        default);

    private async Task LogAsync(string volume, int after, int recordsInPiece, params (byte Info, int Time)[] records)
    {
        var (end, newest) = (At(after), 0L);
        foreach (var piece in records.Chunk(recordsInPiece))
        {
            ulong from = end;
            var frame = new LogFrameWriter();
            frame.Begin(epoch: 1, new Lsn(from));
            foreach (var record in piece)
            {
                frame.Add(LogEntryKind.WalRecord, new Lsn(end), new Lsn(end += Step), groupMask: 0, Record(record));
                newest = record == Change || record.Info == Prepare ? newest : Stamp(record.Time);
            }

            await Open(volume).PutLogAsync(new LogObject(0, from, end, end, newest), frame.Finish(), default);
        }
    }
}
