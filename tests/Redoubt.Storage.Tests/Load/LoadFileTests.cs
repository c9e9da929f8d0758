using System.Buffers.Binary;
using System.IO.Compression;
using Redoubt.Control.Load;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Load.Samples;
using Redoubt.Tools.Bench.Sampling;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Load;

/// <summary>The load history's files: their format, their size and their age.</summary>
public sealed class LoadFileTests : IDisposable
{
    private static readonly Run Primary = new("compute", 0x56, 1_800_000_000, IsPrimary: true, Minutes.Week);
    private readonly string _path = Directory.CreateTempSubdirectory("redoubt-load-").FullName;
    private readonly SkippedTime _time = new();

    public void Dispose() => new LoadFolder(_path, _time).Remove();

    [Theory]
    [InlineData("m30000000-0000000000000056.1", 1)]
    [InlineData("h500000.1", 2)]
    public void Format_1_is_read(string name, int minutes)
    {
        byte[] file = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Load", "Fixtures", name));
        var read = LoadFile.Read(file);
        Assert.Equal((name, minutes), (LoadHeader.Read(file).Name, read.Count));
        var (minute, expected) = (read[0], Minutes.Of(Primary, 30_000_000, first: 10, count: 20));
        Assert.Equal((Primary, expected.Number, expected.Sampled), (minute.Run, minute.Number, minute.Sampled));
        Assert.Equal((RunEnd.Asleep, 30, SampleLimits.NoQueryIds), (minute.End, minute.EndSecond, minute.Limits));
        Assert.Equal(expected.Activities[0] with { Second = 0, Count = 0 }, minute.Activities[0] with { Second = 0, Count = 0 });
        Assert.Equal((-5, 60), (minute.Activities[0].Query.QueryId, minute.Activities.Sum(a => a.Count)));
        Assert.Equal(
            (expected.LockWaits[0].Blocker, 10, 29), (minute.LockWaits[0].Blocker, minute.LockWaits[0].First, minute.LockWaits[^1].Last));
        Assert.Empty(minute.Readings);
    }

    [Fact]
    public void Counters_of_format_1_are_read()
    {
        Reading[] expected = [new(3, 0, 1, 97) { Coverage = StatementCoverage.Unknown }, Minutes.Reading(9)];
        var read = LoadFile.Read(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Load", "Fixtures", "counters-1")));
        Assert.Equivalent(expected, Assert.Single(read).Readings, strict: true);
    }

    [Fact]
    public void A_torn_or_flipped_file_is_refused_and_one_with_a_forged_checksum_harms_nothing()
    {
        byte[] file = LoadFile.OfMinute(Minutes.Of(Primary, Minutes.Now, first: 8, count: 3));
        byte[] body = new byte[4096], packed = new byte[4096];
        for (int i = 0; i < file.Length; i++)
        {
            Assert.Throws<InvalidDataException>(() => LoadFile.Read(file.AsSpan(0, i)));
            Assert.Throws<InvalidDataException>(() => LoadFile.Read([.. file[..i], (byte)(file[i] ^ 4), .. file[(i + 1)..]]));
        }

        Assert.True(BrotliDecoder.TryDecompress(file.AsSpan(LoadHeader.Length), body, out int length));
        foreach (var (at, value) in Enumerable.Range(0, length).SelectMany(at => new[] { (at, 0), (at, 0x7f), (at, 0xff) }))
        {
            Assert.True(BrotliEncoder.TryCompress([.. body[..at], (byte)value, .. body[(at + 1)..length]], packed, out int size, 1, 16));
            byte[] forged = [.. file[..LoadHeader.Length], .. packed[..size]];
            BinaryPrimitives.WriteUInt32LittleEndian(forged, Crc32C.Compute(forged.AsSpan(4)));
            Assert.True(Record.Exception(() => LoadFile.Read(forged)) is null or InvalidDataException);
        }
    }

    [Fact]
    public void Seconds_become_minutes_after_an_hour_and_go_with_the_retention()
    {
        var (folder, run, now) = (new LoadFolder(_path, _time), Primary with { RetentionMinutes = 180 }, Minutes.Now);
        folder.Put(LoadFile.OfMinute(new Minute(run with { Id = 1 }, now) { End = RunEnd.Off }));
        Assert.Empty(folder.List());
        Assert.Throws<InvalidDataException>(() => folder.Put(LoadFile.OfMinute(Minutes.Of(run, now + 90))));

        folder.Put(LoadFile.OfMinute(Minutes.Of(run, now, count: 40)));
        folder.Put(LoadFile.OfMinute(Minutes.Of(run, now, count: 20)));
        foreach (var (minutes, hasSeconds) in new[] { (60, true), (15, false), (100, false) })
        {
            _time.Skip(TimeSpan.FromMinutes(minutes));
            folder.Tidy();
            var minute = Assert.Single(LoadFile.Read(folder.Read(Assert.Single(new LoadFolder(_path, _time).List()).Name)));
            Assert.Equal((hasSeconds, 120), (minute.HasSeconds, minute.Activities.Sum(a => a.Count)));
        }

        _time.Skip(TimeSpan.FromMinutes(10));
        folder.Tidy();
        Assert.False(Directory.Exists(_path));
    }

    [Fact]
    [Full]
    public async Task A_week_of_hostile_load_takes_at_most_50_MiB_and_keeps_its_total()
    {
        var (week, began) = (new SyntheticWeek(_path, _time), Minutes.Now);
        week.Fill(isHostile: true);
        Assert.InRange(week.Bytes, 20 << 20, 50 << 20);

        var reader = new ReportReader([week], _time);
        var query = new LoadQuery { Volume = "", From = Minutes.Time(began - Minutes.Week + 60), Instance = "primary" };
        foreach (var by in Enum.GetValues<LoadDimension>())
        {
            var report = await reader.ReadAsync(query with { By = by }, default);
            Assert.All(report.Total.SkipLast(1), total => Assert.Equal(SyntheticWeek.Sessions, total));
            Assert.Equal(SyntheticWeek.Sessions, report.Series.Sum(series => series.Average), precision: 6);
            Assert.Equal(16, report.Instances.Count);
        }
    }
}
