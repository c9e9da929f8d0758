using System.Globalization;
using System.Text.Json;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Snapshots and clusters made from them, by the commands, with real processes.</summary>
public sealed class SnapshotTests : IDisposable
{
    private static readonly int DroppedRows = Tier.IsSoak ? 20_000 : 4_000;
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-snapshots-").FullName;

    public SnapshotTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_home, recursive: true);

    /// <summary>With <c>--soak</c> twenty snapshots, otherwise a few.</summary>
    [Fact]
    public async Task Each_snapshot_made_under_load_comes_back_as_its_clients_know_it_and_gives_its_space_back()
    {
        bool isSoak = Tier.IsSoak;
        string old = Folder("old"), made = Folder("made");
        try
        {
            string uri = await ClusterTemplate.UpAsync(old);
            var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(isSoak ? 0 : 25) };
            await bank.CreateAsync();
            using var stop = new CancellationTokenSource();
            var clients = bank.RunAsync(8, stop.Token);
            var snapshots = new List<(string Name, DateTime Asked, DateTime Made)>();
            for (int i = 0; i < (isSoak ? 20 : 3); i++)
            {
                await bank.GoOnAsync(isSoak ? 2000 : 200);

                // The snapshot alone has it from then on.
                await ExecuteAsync(uri, $"CREATE TABLE dropped AS SELECT {i} AS number, (SELECT string_agg(md5(random()::text || i || part), '') FROM generate_series(1, 8) part) FROM generate_series(1, {DroppedRows}) i");
                var asked = DateTime.UtcNow;
                await SucceedAsync("snapshot", "create", $"number-{i}", "--dir", old);
                snapshots.Add(($"number-{i}", asked, DateTime.UtcNow));
                await ExecuteAsync(uri, "DROP TABLE dropped");
            }

            await stop.CancelAsync();
            await clients;
            foreach (var (name, asked, done) in snapshots)
            {
                await SucceedAsync("snapshot", "restore", name, "--as", "made", "--as-dir", made, "--dir", old, "--port", FreePort(), "--detach");
                await bank.AssertAsync(await UriAsync(made), asked, done);
                Assert.Equal($"{DroppedRows} {name}", await ExecuteAsync(await UriAsync(made), "SELECT count(*) || ' number-' || min(number) FROM dropped"));
                await SucceedAsync("down", "--dir", made, "--destroy");
            }

            long kept = await PageBytesAsync(old);
            foreach (var (name, _, _) in snapshots)
            {
                await SucceedAsync("snapshot", "delete", name, "--dir", old);
            }

            Assert.Empty((await JsonAsync("snapshot", "list", "--dir", old, "-o", "json")).GetProperty("snapshots").EnumerateArray());
            if (isSoak)
            {
                await TestCluster.UntilAsync(async () => await PageBytesAsync(old) < kept / 2, $"the space to come back of which snapshots had {kept >> 20} MiB");
                await bank.AssertNothingLostAsync();
            }
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 2)]
    public async Task A_snapshot_becomes_a_cluster_that_lives_on_without_its_source(int groups, int groupsThen)
    {
        string old = Folder("old"), made = Folder("made");
        try
        {
            string source = await ClusterTemplate.UpAsync(old, copies: 3, groups);
            await ExecuteAsync(source, """
                CREATE TABLE rows (id int PRIMARY KEY, round int, filler text);
                CREATE INDEX ON rows (round);
                INSERT INTO rows SELECT i, 0, repeat(md5(i::text), 8) FROM generate_series(1, 15000) i;
                CREATE TABLE dropped AS SELECT generate_series(1, 5000) i;
                """);
            for (int round = 1; round <= 3; round++)
            {
                await ExecuteAsync(source, $"UPDATE rows SET round = {round} WHERE id % 4 = {round}; DELETE FROM rows WHERE id % 1000 = {round}");
            }

            // Each snapshot is what was committed when it was asked for, with and without a compute.
            string before = await SumAsync(source);
            var snapshot = await JsonAsync("snapshot", "create", "before", "--dir", old, "-o", "json");
            await ExecuteAsync(source, "DROP TABLE dropped; UPDATE rows SET filler = 'changed', round = -1; INSERT INTO rows SELECT i, 9, 'new' FROM generate_series(50001, 54000) i");
            string after = await SumAsync(source);
            await DrillAsync(old, "stop", "compute");
            await SucceedAsync("snapshot", "create", "after", "--dir", old);
            await DrillAsync(old, "start", "compute");
            List<JsonElement> listed = [];
            await TestCluster.UntilAsync(
                async () =>
                {
                    listed = [.. (await JsonAsync("snapshot", "list", "--dir", old, "-o", "json")).GetProperty("snapshots").EnumerateArray()];
                    return listed.All(s => s.GetProperty("copies").GetInt32() == 3);
                },
                "all copies to hold them");
            Assert.Equal(["before", "after"], listed.Select(s => s.GetProperty("name").GetString()));
            Assert.Equal(snapshot.GetProperty("lsn").GetString(), listed[0].GetProperty("lsn").GetString());

            await SucceedAsync("snapshot", "restore", "before", "--as", "made", "--as-dir", made, "--groups", $"{groupsThen}", "--dir", old, "--port", FreePort(), "--detach");
            string restored = await UriAsync(made);
            Assert.NotEqual(source, restored);
            Assert.Equal(before, await SumAsync(restored));
            Assert.Equal(5000L, await ExecuteAsync(restored, "SELECT count(*) FROM dropped"));

            // Both are written; the new one's processes die in the middle of it.
            source = await ReadyUriAsync(old);
            await ExecuteAsync(source, "INSERT INTO rows VALUES (-1, 0, 'only in the old one')");
            await ExecuteAsync(restored, "UPDATE rows SET round = round + 100 WHERE id % 7 = 0; INSERT INTO rows VALUES (-2, 0, 'only in the new one')");
            string changed = await SumAsync(restored);
            long transaction = 0;
            for (int i = 0; i < 20; i++)
            {
                transaction = (long)(await ExecuteAsync(restored, "SELECT txid_current() FROM pg_logical_emit_message(true, 'no', 'page')"))!;
            }

            await DrillAsync(made, "kill", "storage-1");
            await DrillAsync(made, "kill", "compute");
            restored = await ReadyUriAsync(made);
            Assert.InRange((long)(await ExecuteAsync(restored, "SELECT txid_current()"))!, transaction + 1, long.MaxValue);
            Assert.Equal(changed, await SumAsync(restored));

            // Until all is copied the old one says what needs it; then it may go.
            await HydratedAsync(made);
            Assert.DoesNotContain("restore-", await SucceedAsync("snapshot", "list", "--dir", old), StringComparison.Ordinal);
            await SucceedAsync("down", "--dir", old, "--destroy");
            await StopAsync(made);
            await SucceedAsync("up", "--dir", made, "--detach");
            restored = await UriAsync(made);
            Assert.Equal(changed, await SumAsync(restored));
            Assert.NotEqual(after, changed);
            await ExecuteAsync(restored, "VACUUM FREEZE");
            await SucceedAsync("verify", "cluster", "--dir", made);
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    [Fact]
    public async Task A_restored_cluster_is_verified_before_its_pages_are_copied()
    {
        string old = Folder("old"), made = Folder("made");
        try
        {
            // At 1 MB a second the copying takes over two minutes.
            string uri = await ClusterTemplate.UpAsync(old);
            await ExecuteAsync(uri, "CREATE TABLE t WITH (fillfactor = 10) AS SELECT id, repeat('x', 500) FROM generate_series(1, 16000) id");
            await SucceedAsync("snapshot", "create", "one", "--dir", old);
            string[] restore = ["snapshot", "restore", "one", "--as", "made", "--as-dir", made, "--dir", old, "--port", FreePort(), "--detach"];
            var restored = await Tool.RunAsync(
                RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. restore],
                environment: Variables(("REDOUBT_REBUILD_MB_PER_S", "1")));
            Assert.True(restored.ExitCode == 0, restored.Error);

            await ExecuteAsync(await UriAsync(made), "UPDATE t SET id = -id WHERE ctid < '(50,0)'");
            await SucceedAsync("verify", "cluster", "--dir", made);
            Assert.NotNull(ClusterSpec.Load(new ClusterPaths(made).Spec)!.RestoredFrom);
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    [Fact, Full]
    public async Task A_cluster_that_is_copied_from_cannot_be_destroyed_by_mistake()
    {
        string old = Folder("old"), made = Folder("made");
        try
        {
            await ClusterTemplate.UpAsync(old);
            await SucceedAsync("snapshot", "create", "one", "--dir", old);
            var twice = await RunAsync("snapshot", "create", "one", "--dir", old);
            Assert.Equal((1, true), (twice.ExitCode, twice.Error.Contains("already", StringComparison.Ordinal)));
            Assert.Equal(1, (await RunAsync("snapshot", "delete", "two", "--dir", old)).ExitCode);
            Assert.Equal(1, (await RunAsync("snapshot", "restore", "two", "--as", "made", "--as-dir", made, "--dir", old, "--port", FreePort(), "--detach")).ExitCode);

            // The new one is made, and stays down: it copies nothing.
            await SucceedAsync("snapshot", "restore", "one", "--as", "made", "--as-dir", made, "--dir", old, "--port", FreePort(), "--detach");
            await StopAsync(made);
            if (JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(made, "cluster.json"))).RootElement.TryGetProperty("restoredFrom", out _))
            {
                var refused = await RunAsync("down", "--dir", old, "--destroy");
                Assert.Equal((1, true), (refused.ExitCode, refused.Error.Contains("made still copies", StringComparison.Ordinal)));
                await SucceedAsync("down", "--dir", made, "--destroy");
            }

            Assert.DoesNotContain("restore-", await SucceedAsync("snapshot", "list", "--dir", old), StringComparison.Ordinal);
            await SucceedAsync("snapshot", "delete", "one", "--dir", old);
            await SucceedAsync("down", "--dir", old, "--destroy");
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    /// <summary>Size of the page stores.</summary>
    private static async Task<long> PageBytesAsync(string dir)
    {
        var storage = (await ClusterStatusAsync(dir)).Processes.Where(p => p.Role == "storage");
        using var http = new HttpClient();
        var metrics = await Task.WhenAll(storage.Select(p => http.GetStringAsync(p.Metrics)));
        return (long)metrics.SelectMany(m => m.Split('\n')).Where(l => l.StartsWith("redoubt_storage_page_store_bytes{", StringComparison.Ordinal))
            .Sum(l => double.Parse(l.Split(' ')[1], CultureInfo.InvariantCulture));
    }

    private string Folder(string name) => Path.Combine(_home, name);

    /// <summary>Everything in the table, in a few letters, read from heap and index.</summary>
    private static async Task<string> SumAsync(string uri) => (string)(await ExecuteAsync(uri, """
        SELECT (SELECT count(*) || ' ' || sum(id) || ' ' || sum(round) || ' ' || md5(string_agg(filler, '' ORDER BY id)) FROM rows)
            || ' ' || (SELECT count(*) FROM rows WHERE round BETWEEN 0 AND 1)
        """))!;

    private static async Task<string> ReadyUriAsync(string dir)
    {
        await TestCluster.UntilAsync(async () => (await ClusterStatusAsync(dir)).Phase is "Ready" or "Degraded", "the cluster to be ready");
        string uri = await UriAsync(dir);
        await using var connection = await OpenWhenReadyAsync(uri);
        return uri;
    }
}
