using System.Diagnostics;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Processes;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Upgrades;

/// <summary>Measures the pause of a major upgrade with 100 tables, at several sizes, against stock <c>pg_upgrade --link</c>.</summary>
internal sealed class UpgradeBench(BenchRun run) : Measurement(run)
{
    private const int Tables = 100, PagesPerMiB = 128;
    private const string Peer = "stop, pg_upgrade --link, start", Insert = "INSERT INTO commits DEFAULT VALUES";
    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(10);

    private static readonly NumbersOption Sizes = NumbersOption.MiB("--mib", "Database sizes to measure, in MiB.", [100, 5120]);

    public static Benchmark Declaration => new("upgrade", run => new UpgradeBench(run).RunAsync())
    {
        Summary = "Measure the pause of an upgrade from --postgres to the next major version, against pg_upgrade --link.",
        Example = "--mib 100,5120",
        Options = [Sizes],
        Repetitions = 1,
    };

    private int Target => Options.Postgres + 1;

    public async Task RunAsync()
    {
        string bin = await PostgresBinaries.EnsureAsync(Target, Say, Cancellation);
        if (!File.Exists(Path.Combine(bin, "pg_upgrade")))
        {
            throw new CliException(
                $"PostgreSQL {Target} in {bin} has no pg_upgrade", $"name a build that has it with REDOUBT_PG_BIN_{Target}.");
        }

        foreach (int mib in Value(Sizes))
        {
            var ((pause, result), stock) = await Run.InTurnAsync(() => RedoubtAsync(mib, bin), () => StockAsync(mib, bin));
            Report.Add($"pause, {mib} MiB", "s", pause.TotalSeconds, stock.TotalSeconds, Peer, $"longest pause of a writer, {mib} MiB");
            Report.Add(
                $"expected pause, {mib} MiB", "s", result.ExpectedPauseSeconds!.Value,
                label: $"pause that the rehearsal predicts, {mib} MiB");
            Report.Notes.Add($"{mib} MiB, in ms: {Parts(result.StepsMs)}. Of the agent: {Parts(result.StagesMs)}.");
        }

        Report.Notes.Add($"PostgreSQL {Options.Postgres} to {Target}, {Tables} tables with a primary key each, one row a page. "
            + "Stock is one server without standbys, whose new cluster is initialized beforehand. "
            + "The writer keeps its session through Redoubt's gateway.");
    }

    private static string Parts(IReadOnlyDictionary<string, long>? ms) =>
        string.Join(", ", ms?.Select(part => $"{part.Key} {part.Value}") ?? []);

    /// <summary>With this fill factor each row takes a page of its own, so a GiB costs 131,072 inserts and 70 MiB of WAL.</summary>
    private async Task FillAsync(string server, int mib)
    {
        await ExecuteAsync(server, "CREATE TABLE commits (id bigint GENERATED ALWAYS AS IDENTITY)");
        for (int table = 0; table < Tables; table++)
        {
            string sql = $"CREATE TABLE t{table} (id int PRIMARY KEY, filler text) WITH (fillfactor = 10, autovacuum_enabled = off); "
                + $"INSERT INTO t{table} SELECT i, repeat('x', 400) FROM generate_series(1, {(long)mib * PagesPerMiB / Tables}) i";
            await ExecuteAsync(server, sql);
        }
    }

    private async Task<TimeSpan> StockAsync(int mib, string bin)
    {
        Say($"filling a stock server with {mib} MiB");
        await using var old = await StartStockAsync();
        await FillAsync(old.ConnectionString, mib);
        string folder = Path.Combine(Path.GetDirectoryName(old.Primary.Folder)!, "new");
        await using var next = new StockPostgres((PgVersion)Target, bin, folder) { TcpPort = FreePorts.Take(1)[0] };
        await next.InitDbAsync(checksums: false, Cancellation);
        await old.SettleAsync(Cancellation);
        Say(Peer);
        string port = $"{FreePorts.Take(1)[0]}";
        string[] command =
        [
            .. OsAccount.ForPostgres().Prefix(), Path.Combine(bin, "pg_upgrade"), "--link", "-U", "postgres", "-p", port, "-P", port,
            "-b", old.Primary.BinFolder, "-B", bin, "-d", old.Primary.DataFolder, "-D", next.DataFolder,
        ];

        // A Unix socket's path must be short, and the benchmark's folder may be too long. The mode 0777 lets PostgreSQL's account in.
        using var sockets = new TempFolder("redoubt-bench-");
        File.SetUnixFileMode(sockets.Path, (UnixFileMode)0b111_111_111);
        var clock = Stopwatch.StartNew();
        await old.Primary.StopAsync(fast: true, Cancellation);
        var result = await Tool.RunAsync(command[0], [.. command[1..], "-s", sockets.Path], next.Folder, cancellation: Cancellation);
        if (result.ExitCode != 0)
        {
            throw new CliException($"Stock pg_upgrade failed: {result.Output.Trim().Split("\n\n")[^1]} {result.Error}");
        }

        await next.StartAsync(new Dictionary<string, string>(Options.Settings) { ["unix_socket_directories"] = "" }, Cancellation);
        await ExecuteAsync(LocalDatabase.ConnectionString(next.Port), Insert);
        return clock.Elapsed;
    }

    private async Task<(TimeSpan Pause, UpgradeResult Result)> RedoubtAsync(int mib, string bin)
    {
        Say($"filling a cluster with {mib} MiB");
        await using var cluster = await StartRedoubtAsync(hasGateway: true);
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        await FillAsync(cluster.ConnectionString, mib);
        await cluster.SettleAsync(Cancellation);
        int port = new Uri((await cluster.StatusAsync()).Endpoints!.Gateway!).Port;
        await using var session = new NpgsqlConnection(LocalDatabase.ConnectionString(port));
        await session.OpenAsync(Cancellation);
        await using var insert = new NpgsqlCommand(Insert, session);
        var request = new UpgradeRequest(UpgradeVerb.Start) { Postgres = Target, Bin = bin };
        var upgrade = UpgradeClient.RunAsync(cluster.Paths, request, Say, Cancellation);
        var longest = TimeSpan.Zero;
        long commits = 0;
        for (bool isLast = false; !isLast; commits++)
        {
            await Task.Delay(Think, Cancellation);
            isLast = upgrade.IsCompleted;
            long began = Stopwatch.GetTimestamp();
            _ = await insert.ExecuteNonQueryAsync(Cancellation);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }

        var result = await upgrade;
        if (result.Failure is { } failure)
        {
            throw new CliException(failure);
        }

        long stored = await QueryAsync<long>(cluster, "SELECT count(*) FROM commits");
        Require(stored == commits, "The upgraded cluster lacks a row that was acknowledged");
        return (longest, result);
    }
}
