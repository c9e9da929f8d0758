using System.Globalization;
using System.Text.Json;
using Npgsql;
using Redoubt.Shared;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>What is made of an archive, by the commands, with real processes.</summary>
public sealed class ArchiveTests : IDisposable
{
    private const int Clients = 4;
    private static readonly TimeSpan ThinkTime = TimeSpan.FromMilliseconds(50);
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;

    public ArchiveTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public Task Every_moment_comes_back_from_S3_after_all_disks_are_gone_and_the_store_was_down() =>
        Every_moment_comes_back_from_S3_after_all_disks_are_gone_whatever_the_store_did_before("down");

    [Theory, Soak]
    [InlineData("slow")]
    [InlineData("busy")]
    [InlineData("lost")]
    [InlineData("torn")]
    [InlineData("old")]
    public async Task Every_moment_comes_back_from_S3_after_all_disks_are_gone_whatever_the_store_did_before(string fault)
    {
        string old = Path.Combine(_home, "old"), made = Path.Combine(_home, "made");
        await using var server = await S3Server.StartAsync();
        string archive = server.Url("demo");
        try
        {
            await SucceedAsync("up", "--dir", old, "--copies", "3", "--groups", "2", "--port", FreePort(), "--archive", archive, "--detach");
            string uri = await UriAsync(old);
            var bank = new Bank(uri, scale: 1) { ThinkTime = ThinkTime };
            await bank.CreateAsync();
            await Archives.BegunAsync(old);

            // Clients note what was committed, and when, while the store fails and what writes to it dies.
            using var stop = new CancellationTokenSource();
            var clients = bank.RunAsync(Clients, stop.Token);
            await SucceedAsync("drill", "archive", fault, "--dir", old);
            if (fault == "down")
            {
                await TestCluster.UntilAsync(async () => (await ClusterStatusAsync(old)).Message?.Contains("nothing is archived: ", StringComparison.Ordinal) == true, "the status to say it");
            }

            await DrillAsync(old, "kill", "storage-0");
            await GoOnAsync(bank);
            var chosen = DateTime.UtcNow;
            await GoOnAsync(bank);
            await TestCluster.UntilAsync(async () => (await RunAsync("drill", "archive", "none", "--dir", old)).ExitCode == 0, "storage-0 to be back");
            await DrillAsync(old, "kill", "compute");
            await GoOnAsync(bank);
            var archived = DateTime.UtcNow;
            await GoOnAsync(bank); // the archive's last commit is a later one
            await Archives.CaughtUpAsync(old);

            // Everything dies at once while the store fails again: no process has the time to archive the rest.
            await SucceedAsync("drill", "archive", fault, "--dir", old);
            await GoOnAsync(bank);
            await Task.WhenAll(new[] { "zone-a", "zone-b", "zone-c", "compute" }.Select(target => DrillAsync(old, "stop", target)));
            await stop.CancelAsync();
            await SucceedAsync("down", "--dir", old, "--destroy", "--force");
            await clients;
            await SucceedAsync("archive", "check", "--to", archive);
            var before = await RunAsync("restore", "--from", archive, "--to-time", "2001-01-01", "--as", "made", "--as-dir", made, "--detach");
            Assert.Equal((1, true), (before.ExitCode, before.Error.Contains("begins at", StringComparison.Ordinal)));

            await RestoreAndCompareAsync(archive, made, bank, chosen, isEnd: false);
            var end = LastCommit(await JsonAsync("archive", "status", "--to", archive, "-o", "json"));
            Assert.True(end > archived, $"the archive ends at {end:O}, and had everything until {archived:O}");
            await RestoreAndCompareAsync(archive, made, bank, end, isEnd: true);
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    [Fact]
    public async Task A_cluster_that_follows_an_archive_is_read_only_until_it_is_promoted_with_all_that_is_archived()
    {
        string old = Path.Combine(_home, "old"), made = Path.Combine(_home, "made"), archive = $"file://{_home}/archive";
        try
        {
            string source = await ClusterTemplate.UpAsync(old, copies: 1, groups: 2, "--archive", archive);
            var bank = new Bank(source, scale: 1) { ThinkTime = ThinkTime };
            await bank.CreateAsync();
            using var stop = new CancellationTokenSource();
            var clients = bank.RunAsync(Clients, stop.Token);
            await Archives.BegunAsync(old);
            await SucceedAsync("restore", "--from", archive, "--as", "made", "--as-dir", made, "--port", FreePort(), "--follow", "--detach");
            string uri = await UriAsync(made);

            // It goes on while the other one writes, also after it died.
            for (int i = 0; i < 2; i++)
            {
                long seen = await CountAsync(uri);
                await TestCluster.UntilAsync(async () => await CountAsync(uri) > seen, "rows to come");
                await DrillAsync(made, "kill", "compute");
                await TestCluster.UntilAsync(async () => await CountAsync(uri) > 0, "the follower to be back");
            }

            Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => ExecuteAsync(uri, "DELETE FROM pgbench_history"))).SqlState);
            var compute = (await JsonAsync("status", "--dir", made, "-o", "json")).GetProperty("processes")[0];
            Assert.Equal(("replica", archive), (compute.GetProperty("role").GetString(), compute.GetProperty("follows").GetProperty("place").GetString()));
            var refused = await RunAsync("failover", "--dir", made);
            Assert.Equal((1, true), (refused.ExitCode, refused.Error.Contains("./redoubt promote", StringComparison.Ordinal)));

            // What is archived when it is asked for is there afterwards; the other one goes on by itself.
            var archived = LastCommit(await JsonAsync("archive", "status", "--dir", old, "-o", "json"));
            await SucceedAsync("promote", "--dir", made);
            await ExecuteAsync(uri, "CREATE TABLE new (i int)");
            var promoted = DateTime.UtcNow;
            await GoOnAsync(bank);
            await stop.CancelAsync();
            await clients;
            await bank.AssertAsync(uri, archived, promoted);
            Assert.Equal(2, (await RunAsync("promote", "--dir", made)).ExitCode);

            // Started anew it follows nobody.
            await StopAsync(made);
            await SucceedAsync("up", "--dir", made, "--detach");
            await ExecuteAsync(await UriAsync(made), "INSERT INTO new VALUES (1)");
            await SucceedAsync("verify", "cluster", "--dir", made);
        }
        finally
        {
            await StopAsync(made, old);
        }
    }

    [Fact, Full]
    public async Task A_cluster_is_put_back_in_its_place_and_what_it_was_is_kept()
    {
        string dir = Path.Combine(_home, "demo");
        try
        {
            string uri = await ClusterTemplate.UpAsync(dir, copies: 1, groups: 1, "--archive", $"file://{_home}/archive");
            await Archives.BegunAsync(dir);
            Assert.Contains("can be restored;", await SucceedAsync("archive", "status", "--dir", dir), StringComparison.Ordinal);
            await ExecuteAsync(uri, "CREATE TABLE t AS SELECT 1 i");
            string good = (string)(await ExecuteAsync(uri, "SELECT pg_current_wal_flush_lsn()::text"))!;
            await ExecuteAsync(uri, "INSERT INTO t VALUES (2)");
            await Archives.CaughtUpAsync(dir);

            // What is wrong is said before anything stops.
            Assert.Equal(2, (await RunAsync("restore", "--in-place", "--dir", dir, "--to-lsn", good, "--port", "0", "--detach")).ExitCode);
            Assert.Equal(1, (await RunAsync("restore", "--in-place", "--dir", dir, "--to-lsn", "FF/0", "--detach")).ExitCode);
            Assert.Equal(2L, await ExecuteAsync(uri, "SELECT count(*) FROM t"));

            string said = await SucceedAsync("restore", "--in-place", "--dir", dir, "--to-lsn", good, "--detach");
            Assert.Equal(uri, await UriAsync(dir));
            Assert.Equal(1L, await ExecuteAsync(uri, "SELECT count(*) FROM t"));
            await StopAsync(dir);

            string kept = Directory.EnumerateDirectories(_home, "demo-until-*").Single();
            Assert.Contains($"./redoubt up --name {Path.GetFileName(kept)} --dir {kept}", said, StringComparison.Ordinal);
            await SucceedAsync("up", "--name", Path.GetFileName(kept), "--dir", kept, "--detach");
            Assert.Equal(2L, await ExecuteAsync(await UriAsync(kept), "SELECT count(*) FROM t"));
        }
        finally
        {
            await StopAsync(Directory.GetDirectories(_home));
        }
    }

    [Fact]
    public async Task An_archive_that_cannot_begin_says_why_and_stops_nothing()
    {
        string dir = Path.Combine(_home, "demo"), file = Path.Combine(_home, "file"), made = Path.Combine(_home, "made");
        await File.WriteAllTextAsync(file, "no folder");
        try
        {
            await ClusterTemplate.UpAsync(dir, copies: 1, groups: 1, "--archive", $"file://{file}/archive");
            await TestCluster.UntilAsync(
                async () => await RunAsync("archive", "status", "--dir", dir) is { ExitCode: 1 } run
                    && run.Error.Contains("holds no archive", StringComparison.Ordinal) && run.Error.Contains("cannot be written", StringComparison.Ordinal),
                "the command to say why there is no archive");
            await ExecuteAsync(await UriAsync(dir), "CREATE TABLE t AS SELECT 1 i");

            // What is wrong with the cluster that a snapshot shall become is said before anything is made.
            await SucceedAsync("snapshot", "create", "one", "--dir", dir);
            var refused = await RunAsync("snapshot", "restore", "one", "--as", "made", "--as-dir", made, "--groups", "0", "--dir", dir, "--detach");
            Assert.Equal(2, refused.ExitCode);
            Assert.False(Path.Exists(made));
        }
        finally
        {
            await StopAsync(dir);
        }
    }

    private static async Task<long> CountAsync(string uri)
    {
        try
        {
            return (long)(await ExecuteAsync(uri, "SELECT count(*) FROM pgbench_history"))!;
        }
        catch (NpgsqlException)
        {
            return 0; // it starts, or has not come so far
        }
    }

    private static Task GoOnAsync(Bank bank) => bank.GoOnAsync(20 * Clients);

    private static DateTime LastCommit(JsonElement status) => DateTimeOffset.Parse(status.GetProperty("lastCommit").GetString()! + ":00", CultureInfo.InvariantCulture).UtcDateTime;

    private static async Task RestoreAndCompareAsync(string archive, string made, Bank bank, DateTime moment, bool isEnd)
    {
        string[] to = isEnd ? [] : ["--to-time", moment.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture)];
        await SucceedAsync(["restore", "--from", archive, .. to, "--as", "made", "--as-dir", made, "--port", FreePort(), "--detach"]);
        string uri = await UriAsync(made);
        await bank.AssertAsync(uri, moment, moment);

        // It is a cluster like any other.
        await ExecuteAsync(uri, "UPDATE pgbench_accounts SET abalance = 0; CREATE TABLE more AS SELECT * FROM pgbench_history");
        await HydratedAsync(made);
        await SucceedAsync("verify", "cluster", "--dir", made);
        await SucceedAsync("down", "--dir", made, "--destroy");
    }
}
