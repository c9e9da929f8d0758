using System.Diagnostics;
using System.Text.Json;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Supervision;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.History;

/// <summary>Times <c>history</c> and branches at random times in a window with much WAL, and measures that window's size on disk.</summary>
internal sealed class LongWalBench(BenchRun run, int mib) : Measurement(run)
{
    private const int Branches = 5, SmallCommits = 100;

    /// <summary>Random bytes, so that no compression flatters the size on disk.</summary>
    private const string Schema = """
        CREATE TABLE marks (batch int);
        CREATE TABLE orders AS SELECT generate_series(1, 2000) AS id;
        CREATE TABLE bulk (data bytea STORAGE PLAIN) WITH (autovacuum_enabled = off);
        CREATE TABLE noise (data bytea STORAGE PLAIN);
        INSERT INTO noise SELECT (SELECT string_agg(sha256(int4send(r * 256 + i)), '') FROM generate_series(1, 240) i)
        FROM generate_series(1, 1000) r
        """;

    public async Task RunAsync()
    {
        RequireFree((3L * mib * Options.Copies) + (2 * CacheMiB), "--wal-mib");
        Say($"writing {mib} MiB of WAL into a window");
        await using var cluster = await StartRedoubtAsync(Options with { History = Unlimited }, cacheSizeMb: CacheMiB, hasGateway: true);
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        string server = cluster.ConnectionString;
        await ExecuteAsync(server, Schema);
        string mistake = await CommitAsync(server, "DELETE FROM orders", Cancellation);
        await cluster.CatchUpAsync(Cancellation);
        double stored = await StoredBytesAsync(cluster, Cancellation);
        long from = await LogEndAsync(cluster);
        var (times, end) = await WriteAsync(cluster, from + ((long)mib << 20));
        await cluster.SettleAsync(Cancellation);
        Report.Add("stored per byte of WAL, bulk load", "bytes", (await StoredBytesAsync(cluster, Cancellation) - stored) / (end - from));

        Say("listing the history");
        await ListAsync($"history over {mib} MiB of WAL", [], "marks");
        await ListAsync($"history over {mib} MiB of WAL, its oldest transaction", ["--table", "orders", "--min-rows", "1000"], mistake);
        await BranchAsync(cluster, times);
        Report.Notes.Add($"The WAL has {times.Count} transactions of 7 MiB, and {SmallCommits} of one row after each.");

        async Task ListAsync(string name, string[] filters, string expected)
        {
            List<double> seconds = [];
            while (seconds.Count < Runs)
            {
                var run = await CommandAsync(cluster, ["history", "--since", "1 day ago", .. filters]);
                Require(run.Output.Contains(expected, StringComparison.Ordinal), $"The history lacks {expected}");
                seconds.Add(run.Seconds);
            }

            Report.Add(name, "s", Median(seconds));
        }
    }

    /// <returns>The time after each batch, and the end of the WAL.</returns>
    private async Task<(List<DateTimeOffset> Times, long End)> WriteAsync(BenchCluster cluster, long until)
    {
        const int BatchesPerTruncation = 16;
        List<DateTimeOffset> times = [];
        long end;
        do
        {
            string batch = $"""
                DO $$ BEGIN
                    SET synchronous_commit = off;
                    {(times.Count % BatchesPerTruncation == 0 ? "TRUNCATE bulk; COMMIT;" : "")}
                    INSERT INTO bulk SELECT * FROM noise;
                    FOR i IN 1..{SmallCommits} LOOP COMMIT; INSERT INTO marks VALUES ({times.Count}); END LOOP;
                    SET synchronous_commit = on;
                END $$
                """;
            await ExecuteAsync(cluster, batch);
            times.Add(DateTimeOffset.UtcNow);
            end = await LogEndAsync(cluster);
        }
        while (end < until);
        return (times, end);
    }

    private async Task BranchAsync(BenchCluster cluster, List<DateTimeOffset> times)
    {
        Say($"branching at {Branches} random times");
        List<(double Created, double Answered)> seconds = [];
        while (seconds.Count < Branches)
        {
            int batch = Random.Shared.Next(times.Count);
            var (created, output) = await CommandAsync(
                cluster, ["branch", "create", $"b{seconds.Count}", "--at", PointInTime.Format(times[batch]), "-o", "json"]);
            using var branch = JsonDocument.Parse(output);
            string server = LocalDatabase.Parse(branch.RootElement.GetProperty("uri").GetString()!).ToString();
            var clock = Stopwatch.StartNew();
            long marks = await QueryAsync<long>(server, "SELECT count(*) FROM marks");
            Require(marks == (batch + 1L) * SmallCommits, $"A branch after batch {batch} has {marks} rows");
            seconds.Add((created, created + clock.Elapsed.TotalSeconds));
        }

        Report.Add("branch at a random time, p50", "s", Median(seconds.Select(s => s.Created)));
        Report.Add("branch at a random time, max", "s", seconds.Max(s => s.Created));
        Report.Add("branch at a random time and its first answer, max", "s", seconds.Max(s => s.Answered));
    }
}
