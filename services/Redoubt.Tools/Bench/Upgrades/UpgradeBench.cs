using System.Diagnostics;
using Npgsql;
using Redoubt.Local;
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

/// <summary>The pause of a major upgrade of a database with 100 tables, at several sizes, against stock <c>pg_upgrade --link</c>.</summary>
internal sealed class UpgradeBench(BenchOptions options, CancellationToken cancellation)
{
    private const int Tables = 100, PagesPerMiB = 128;
    private const string Peer = "stop, pg_upgrade --link, start", Insert = "INSERT INTO commits DEFAULT VALUES";
    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(10);
    private readonly int _to = options.Postgres + 1;

    public async Task<BenchReport> RunAsync()
    {
        string bin = await PostgresBinaries.EnsureAsync(_to, options.Say, cancellation);
        if (!File.Exists(Path.Combine(bin, "pg_upgrade")))
        {
            throw new CliException($"PostgreSQL {_to} in {bin} has no pg_upgrade; name a build that has it with REDOUBT_PG_BIN_{_to}.");
        }

        var report = new BenchReport("upgrade");
        foreach (int mib in options.MiB)
        {
            var ((pause, result), stock) = await options.InTurnAsync(() => RedoubtAsync(mib, bin), () => StockAsync(mib, bin));
            report.Add($"pause, {mib} MiB", "s", pause.TotalSeconds, stock.TotalSeconds, Peer, $"longest pause of a writer, {mib} MiB");
            report.Add(
                $"expected pause, {mib} MiB", "s", result.ExpectedPauseSeconds!.Value,
                label: $"pause that the rehearsal predicts, {mib} MiB");
            report.Notes.Add($"{mib} MiB, in ms: {Parts(result.StepsMs)}. Of the agent: {Parts(result.StagesMs)}.");
        }

        report.Notes.Add($"PostgreSQL {options.Postgres} to {_to}, {Tables} tables with a primary key each, one row a page. "
            + "Stock is one server without standbys, whose new cluster is initialized beforehand. "
            + "The writer keeps its session through Redoubt's gateway.");
        return report;
    }

    private static string Parts(IReadOnlyDictionary<string, long>? ms) =>
        string.Join(", ", ms?.Select(part => $"{part.Key} {part.Value}") ?? []);

    /// <summary>With this fill factor each row takes a page of its own, so a GiB costs 131,072 inserts and 70 MiB of WAL.</summary>
    private async Task FillAsync(string server, int mib)
    {
        await BenchSql.ExecuteAsync(server, "CREATE TABLE commits (id bigint GENERATED ALWAYS AS IDENTITY)", cancellation);
        for (int table = 0; table < Tables; table++)
        {
            string sql = $"CREATE TABLE t{table} (id int PRIMARY KEY, filler text) WITH (fillfactor = 10, autovacuum_enabled = off); "
                + $"INSERT INTO t{table} SELECT i, repeat('x', 400) FROM generate_series(1, {(long)mib * PagesPerMiB / Tables}) i";
            await BenchSql.ExecuteAsync(server, sql, cancellation);
        }
    }

    private async Task<TimeSpan> StockAsync(int mib, string bin)
    {
        options.Say($"filling a stock server with {mib} MiB");
        await using var old = await StockCluster.StartAsync(options, cancellation);
        await FillAsync(old.ConnectionString, mib);
        string folder = Path.Combine(Path.GetDirectoryName(old.Primary.Folder)!, "new");
        await using var next = new StockPostgres((PgVersion)_to, bin, folder) { TcpPort = FreePorts.Take(1)[0] };
        await next.InitDbAsync(checksums: false, cancellation);
        await old.SettleAsync(cancellation);
        options.Say(Peer);
        string port = $"{FreePorts.Take(1)[0]}";
        string[] command =
        [
            .. OsAccount.ForPostgres().Prefix(), Path.Combine(bin, "pg_upgrade"), "--link", "-U", "postgres", "-p", port, "-P", port,
            "-b", old.Primary.BinFolder, "-B", bin, "-d", old.Primary.DataFolder, "-D", next.DataFolder,
        ];

        // A socket's path is short, and the benchmark's folder may not be.
        var sockets = Directory.CreateTempSubdirectory("redoubt-bench-");
        try
        {
            sockets.UnixFileMode = (UnixFileMode)0b111_111_111;
            var clock = Stopwatch.StartNew();
            await old.Primary.StopAsync(fast: true, cancellation);
            var run = await Tool.RunAsync(command[0], [.. command[1..], "-s", sockets.FullName], next.Folder, cancellation: cancellation);
            if (run.ExitCode != 0)
            {
                throw new CliException($"Stock pg_upgrade failed: {run.Output.Trim().Split("\n\n")[^1]} {run.Error}");
            }

            await next.StartAsync(new Dictionary<string, string>(options.Settings) { ["unix_socket_directories"] = "" }, cancellation);
            await BenchSql.ExecuteAsync(LocalDatabase.ConnectionString(next.Port), Insert, cancellation);
            return clock.Elapsed;
        }
        finally
        {
            sockets.Delete(recursive: true);
        }
    }

    private async Task<(TimeSpan Pause, UpgradeResult Result)> RedoubtAsync(int mib, string bin)
    {
        options.Say($"filling a cluster with {mib} MiB");
        await using var cluster = await BenchCluster.StartAsync(options, cancellation, hasGateway: true);
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        await FillAsync(cluster.ConnectionString, mib);
        await cluster.SettleAsync(cancellation);
        int port = new Uri((await cluster.StatusAsync()).Endpoints!.Gateway!).Port;
        await using var session = new NpgsqlConnection(LocalDatabase.ConnectionString(port));
        await session.OpenAsync(cancellation);
        await using var insert = new NpgsqlCommand(Insert, session);
        var request = new UpgradeRequest(UpgradeVerb.Start) { Postgres = _to, Bin = bin };
        var upgrade = UpgradeClient.RunAsync(cluster.Paths, request, options.Say, cancellation);
        var (longest, commits) = (TimeSpan.Zero, 0L);
        for (bool isLast = false; !isLast; commits++)
        {
            await Task.Delay(Think, cancellation);
            (isLast, long began) = (upgrade.IsCompleted, Stopwatch.GetTimestamp());
            _ = await insert.ExecuteNonQueryAsync(cancellation);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }

        var result = await upgrade;
        return result.Failure is { } failure ? throw new CliException(failure)
            : await BenchSql.QueryAsync<long>(cluster.ConnectionString, "SELECT count(*) FROM commits", cancellation) == commits
                ? (longest, result)
            : throw new CliException("The upgraded cluster lacks a row that was acknowledged; please report it.");
    }
}
