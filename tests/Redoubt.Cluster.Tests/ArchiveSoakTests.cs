using System.Globalization;
using System.Text.Json;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Local.Toolchain;
using Redoubt.Shared;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>
/// An archive lives through mishaps, and random points of the window that it reports are restored and compared with the client's model.
/// <c>REDOUBT_SOAK_MINUTES</c> gives the soak another length, <c>REDOUBT_SEED</c> the choices of an earlier run.
/// </summary>
public sealed class ArchiveSoakTests : IDisposable
{
    private const int Groups = 2;
    private static readonly string RightKey = new('a', 64);
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
    private readonly List<Point> _points = [];
    private readonly Random _random;
    private SortedDictionary<int, int> _model = [];
    private string _uri = "";
    private string _volume = "";

    public ArchiveSoakTests()
    {
        File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);
        _random = new Random(Seeds.Choose(1));
    }

    private string Dir => Path.Combine(_home, "demo");

    private string Made => Path.Combine(_home, "made");

    private string KeyFile => Path.Combine(_home, "key");

    private string Url => $"file://{_home}/archive";

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public Task An_archive_restores_after_a_changed_key_and_lost_objects() => LiveAsync(1, async () =>
    {
        await ChangeKeyAsync();
        await LoseObjectsAsync();
        await RestoreRandomPointAsync();
    });

    [Fact, Soak]
    public Task Every_point_that_an_archive_offers_equals_the_model_whatever_it_lived_through() => LiveAsync(3, async () =>
    {
        var end = DateTime.UtcNow + Tier.SoakLength(minutes: 20);
        Func<Task>[] mishaps = [ChangeKeyAsync, LoseObjectsAsync, OutageAsync, TrimAsync, RestoreInPlaceAsync];
        do
        {
            _random.Shuffle(mishaps);
            foreach (var mishap in mishaps)
            {
                await WriteAsync();
                await mishap();
                await RestoreRandomPointAsync();
            }
        }
        while (DateTime.UtcNow < end);
    });

    private static string? Text(JsonElement status, string name) => status.TryGetProperty(name, out var value) ? value.GetString() : null;

    private static async Task AssertHoldsAsync(string uri, Point point) => Assert.Equal(
        string.Join(',', point.Rows.Select(row => FormattableString.Invariant($"{row.Key}={row.Value}"))),
        await ExecuteAsync(uri, "SELECT string_agg(k || '=' || v, ',' ORDER BY k) FROM t"));

    /// <summary>Runs a command that starts the cluster, with frequent base backups and audits.</summary>
    private async Task StartAsync(params string[] arguments)
    {
        var run = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. arguments, "--dir", Dir, "--detach"],
            environment: Variables(("REDOUBT_ARCHIVE_BASE_MB", "1"), ("REDOUBT_ARCHIVE_AUDIT_SECONDS", "1")));
        Assert.True(run.ExitCode == 0, run.Error + run.Output);
        using var spec = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(Dir, "cluster.json")));
        (_uri, _volume) = (await UriAsync(Dir), Text(spec.RootElement, "volume")!);
    }

    private async Task LiveAsync(int copies, Func<Task> life)
    {
        await File.WriteAllTextAsync(KeyFile, RightKey);
        try
        {
            await ClusterTemplate.PlaceAsync(Dir, "demo", copies, Groups);
            await StartAsync(
                "up", "--copies", $"{copies}", "--groups", $"{Groups}", "--port", FreePort(), "--archive", Url, "--archive-key", KeyFile);
            await ExecuteAsync(_uri, "CREATE TABLE t (k int PRIMARY KEY, v int, pad text)");
            await WriteAsync();
            await SettleAsync();
            await life();
        }
        finally
        {
            await StopAsync(Directory.GetDirectories(_home));
        }
    }

    /// <summary>Commits some transactions, and notes the point after each.</summary>
    private async Task WriteAsync()
    {
        for (int i = 0; i < 5; i++)
        {
            var (first, count, value, gone) = (_random.Next(2000), _random.Next(2, 400), _random.Next(), _random.Next(2000));
            await ExecuteAsync(_uri, FormattableString.Invariant($"""
                BEGIN;
                DELETE FROM t WHERE k BETWEEN {gone} AND {gone + 49};
                INSERT INTO t SELECT k, {value}, repeat('x', 1500) FROM generate_series({first}, {first + count - 1}) k
                  ON CONFLICT (k) DO UPDATE SET v = excluded.v;
                COMMIT
                """));
            Enumerable.Range(gone, 50).ToList().ForEach(k => _model.Remove(k));
            Enumerable.Range(first, count).ToList().ForEach(k => _model[k] = value);
            var lsn = Lsn.Parse((string)(await ExecuteAsync(_uri, "SELECT pg_current_wal_flush_lsn()::text"))!);
            _points.Add(new Point(_volume, lsn, DateTimeOffset.UtcNow, new SortedDictionary<int, int>(_model)));
        }
    }

    /// <summary>Waits until the archive has the last point, and neither the store nor the cluster shows a problem.</summary>
    /// <returns>Where the window begins.</returns>
    private async Task<Lsn> SettleAsync()
    {
        await Archives.ReachedAsync(Dir, _points[^1].Lsn);
        Lsn from = default;
        await TestCluster.UntilAsync(
            async () =>
            {
                var run = await RunAsync("archive", "status", "--dir", Dir, "-o", "json");
                using var status = JsonDocument.Parse(run.ExitCode == 0 ? run.Output : "{}");
                return Text(status.RootElement, "problem") is null && Text(status.RootElement, "restoreProblem") is null
                    && Lsn.TryParse(Text(status.RootElement, "from"), out from)
                    && Lsn.Parse(Text(status.RootElement, "to")!) >= _points[^1].Lsn
                    && !(await MessageAsync()).Contains("archive", StringComparison.Ordinal);
            },
            "the archive to be restorable up to the last commit");
        return from;
    }

    private async Task<string> MessageAsync() => (await ClusterStatusAsync(Dir)).Message ?? "";

    private string[] Objects() =>
    [
        .. Directory.GetFiles(Path.Combine(_home, "archive", _volume), "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) != ".part").Order(StringComparer.Ordinal),
    ];

    private async Task ChangeKeyAsync()
    {
        var from = await SettleAsync();
        await SucceedAsync("down", "--dir", Dir);
        string[] before = Objects();
        await File.WriteAllTextAsync(KeyFile, new string('b', 64));
        await StartAsync("up");
        await WriteAsync();
        await TestCluster.UntilAsync(async () => (await MessageAsync()).Contains("another key", StringComparison.Ordinal), "the refusal");
        var refused = await RunAsync("archive", "status", "--dir", Dir);
        Assert.Equal((1, true), (refused.ExitCode, refused.Error.Contains("Nothing is archived", StringComparison.Ordinal)));
        Assert.Equal(before, Objects());

        await File.WriteAllTextAsync(KeyFile, RightKey);
        Assert.Equal(from, await SettleAsync());
    }

    private async Task LoseObjectsAsync()
    {
        foreach (string folder in (string[])["/log/", "/packs/", "/base/"])
        {
            string[] objects = [.. Objects().Where(file => file.Contains(_volume + folder, StringComparison.Ordinal))];
            Array.ForEach(_random.GetItems(objects, folder == "/base/" ? _random.Next(2) : 2), File.Delete);
        }

        await WriteAsync();
        await SettleAsync();
    }

    private async Task OutageAsync()
    {
        var from = await SettleAsync();
        await SucceedAsync("drill", "archive", _random.GetItems<string>(["down", "busy", "lost"], 1)[0], "--dir", Dir);
        await WriteAsync();
        await SucceedAsync("drill", "kill", $"storage-{_random.Next(Groups)}", "--dir", Dir);
        await WriteAsync();
        await TestCluster.UntilAsync(
            async () => (await RunAsync("drill", "archive", "none", "--dir", Dir)).ExitCode == 0, "the copy to be back");
        Assert.True(await SettleAsync() <= from, "an outage has taken points from the window");
    }

    /// <summary>The shortest retention is an hour, so the test trims as a writer would, with a clock by which leases are over.</summary>
    private async Task TrimAsync()
    {
        var from = await SettleAsync();
        await WriteAsync();
        var kept = _random.GetItems<Point>([.. _points.Where(p => p.Volume == _volume && p.Lsn >= from)], 1)[0];
        using var store = ObjectStores.Open(Url);
        var retention = new ArchiveRetention(new VolumeArchive(store, ObjectSeal.FromFile(KeyFile), _volume)) { Time = new LaterTime() };
        for (int group = 0; group < Groups; group++)
        {
            await retention.TrimAsync(group, kept.Time, kept.Time.AddMinutes(-1), default);
        }

        Assert.True(await SettleAsync() <= kept.Lsn, "retention has taken a point that it had to keep");
    }

    private async Task RestoreInPlaceAsync()
    {
        await SettleAsync();
        var (point, target) = await ChooseAsync(_volume);
        await StartAsync(["restore", "--in-place", .. target]);
        await AssertHoldsAsync(_uri, point);
        foreach (string kept in Directory.GetDirectories(_home, "demo-until-*"))
        {
            await SucceedAsync("down", "--dir", kept, "--destroy", "--force");
        }

        _model = new SortedDictionary<int, int>(point.Rows);
        await WriteAsync();
        await SettleAsync();
    }

    private async Task RestoreRandomPointAsync()
    {
        string volume = _points[_random.Next(_points.Count)].Volume;
        var (point, target) = await ChooseAsync(volume);
        await SucceedAsync(
        [
            "restore", "--from", $"{Url}/{volume}", "--archive-key", KeyFile, .. target,
            "--as", "made", "--as-dir", Made, "--port", FreePort(), "--detach",
        ]);
        await AssertHoldsAsync(await UriAsync(Made), point);
        await SucceedAsync("down", "--dir", Made, "--destroy");
    }

    /// <summary>A random point within the window that a volume's archive reports, and the options that name it.</summary>
    private async Task<(Point Point, string[] Target)> ChooseAsync(string volume)
    {
        // A new window may begin after the last point.
        if (volume == _volume)
        {
            await WriteAsync();
            await SettleAsync();
        }

        var status = await JsonAsync("archive", "status", "--to", $"{Url}/{volume}", "--archive-key", KeyFile, "-o", "json");
        var (from, to) = (Lsn.Parse(Text(status, "from")!), Lsn.Parse(Text(status, "to")!));
        var fromTime = DateTimeOffset.Parse(Text(status, "fromTime") + ":00", CultureInfo.InvariantCulture);
        Point[] offered = [.. _points.Where(p => p.Volume == volume && p.Lsn >= from && p.Lsn <= to)];
        var point = _random.GetItems(offered, 1)[0];
        bool isByTime = point.Time >= fromTime && point != offered[^1] && _random.Next(2) == 0;
        string time = point.Time.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture);
        return (point, isByTime ? ["--to-time", time] : ["--to-lsn", point.Lsn.ToString()]);
    }

    private sealed record Point(string Volume, Lsn Lsn, DateTimeOffset Time, SortedDictionary<int, int> Rows);

    private sealed class LaterTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(2);
    }
}
