using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Local.Imports;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Bench.Imports;

/// <summary>
/// <c>bench import</c>: moves pgbench's database from a stock server into a new cluster, once with an import and once with <c>pg_dump |
/// pg_restore</c>. Each side has its own source and its own cluster, and pgbench writes to the source during both copies.
/// </summary>
internal sealed class ImportBench(BenchRun run) : Measurement(run.With("wal_level", "logical"))
{
    private const string Peer = "pg_dump | pg_restore", Database = "bench", Owner = "app";
    private const string CreateOwner = $"CREATE ROLE {Owner} LOGIN";
    private const int Clients = 4, LongestSeconds = 86_400;

    private static readonly NumberOption Rate = new("--rate", "Transactions per second on the source.", 200, Most: 100_000);

    public static Benchmark Declaration => new("import", run => new ImportBench(run).RunAsync())
    {
        Summary = "Measure the copy and the cutover of an import under pgbench, against pg_dump | pg_restore.",
        Example = "--scale 50",
        Options = [NumberOption.Scale(50), Rate],
        Repetitions = 1,
    };

    public async Task RunAsync()
    {
        var (import, dumpSeconds) = await Run.InTurnAsync(() => MeasureAsync(ImportAsync), () => MeasureAsync(DumpAsync));
        Report.Add("copy", "s", import.CopySeconds, dumpSeconds, Peer, "copy, with indexes");
        Report.Add("write pause", "s", import.PauseSeconds, dumpSeconds, Peer, "longest pause of a writer");
        Report.Add("cutover command", "s", import.CutoverSeconds, label: "cutover, with catching up and verifying");
        Report.Notes.Add(string.Create(
            null, $"Scale {Options.Scale}, {Value(Rate)} transactions a second. No acknowledged row is missing, and the balances agree."));
        Report.Notes.Add("A dump loses what is written after its start, so its writers would have to pause for all of it.");
    }

    private static string As(string connectionString, string user) =>
        new NpgsqlConnectionStringBuilder(connectionString) { Username = user, Database = Database }.ConnectionString;

    private static string UriOf(string connectionString, string database) =>
        $"postgresql://postgres@127.0.0.1:{new NpgsqlConnectionStringBuilder(connectionString).Port}/{database}";

    private async Task<T> MeasureAsync<T>(Func<StockCluster, BenchCluster, Task<T>> move)
    {
        Say($"filling a stock server at scale {Options.Scale}");
        await using var source = await StartStockAsync();
        await ExecuteAsync(source, CreateOwner);
        await ExecuteAsync(source, $"CREATE DATABASE {Database} OWNER {Owner}");
        string application = As(source.ConnectionString, Owner);
        var pgbench = new PgBench(application);
        await pgbench.InitializeAsync(Options.Scale, Cancellation);
        await ExecuteAsync(application, $"ALTER TABLE pgbench_history REPLICA IDENTITY FULL; {PauseProbe.Table}");
        await using var cluster = await StartRedoubtAsync();
        await source.SettleAsync(Cancellation);
        using var load = pgbench.StartAtRate(Clients, LongestSeconds, Value(Rate));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);

        // The cutover ends pgbench's sessions, so this task fails, and its error is ignored below.
        Task watching = load.ProgressAsync(end.Token).CountAsync(end.Token).AsTask();
        try
        {
            return await move(source, cluster);
        }
        finally
        {
            await end.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<double> DumpAsync(StockCluster source, BenchCluster cluster)
    {
        Say(Peer);
        await ExecuteAsync(cluster, CreateOwner);
        string[] arguments =
        [
            "-c", """set -o pipefail; "$0" -Fc -Z0 "$1" | "$2" --create --exit-on-error -d "$3" """,
            PostgresBinaries.RequireClient("pg_dump", Options.Postgres), UriOf(source.ConnectionString, Database),
            PostgresBinaries.RequireClient("pg_restore", Options.Postgres), UriOf(cluster.ConnectionString, "postgres"),
        ];
        var environment = new Dictionary<string, string> { ["PGSSLMODE"] = "disable" };
        var clock = Stopwatch.StartNew();
        var run = await Tool.RunAsync("bash", arguments, environment: environment, cancellation: Cancellation);
        return run.ExitCode == 0 ? clock.Elapsed.TotalSeconds : throw new CliException($"{Peer} failed: {run.LastLine}");
    }

    private async Task<Figures> ImportAsync(StockCluster source, BenchCluster cluster)
    {
        Say("import");
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        var client = new ImportClient(cluster.Paths, _ => { });
        var order = ImportClient.NewOrder(ImportGoal.Follow) with { Databases = [Database] };
        var clock = Stopwatch.StartNew();
        var status = await client.StartAsync(order, UriOf(source.ConnectionString, Database), Cancellation);
        status = status.HasReached(ImportGoal.Follow) == true ? await client.CopiedAsync(Cancellation) : status;
        double copySeconds = status.Phase == ImportPhases.Following ? clock.Elapsed.TotalSeconds : throw new CliException(status.Failure());

        Say("cutover");
        string target = As(cluster.ConnectionString, Owner);
        clock.Restart();
        var cutover = client.CutOverAsync(ImportClient.NewOrder(ImportGoal.Cutover), Cancellation);
        await using var session = new NpgsqlConnection(As(source.ConnectionString, Owner));
        var writer = new PauseProbe(session, target, As(source.ConnectionString, Owner));
        var pause = writer.RunAsync(cutover, thinkTime: TimeSpan.FromMilliseconds(10), Cancellation);
        await Task.WhenAll(cutover, pause);
        double cutoverSeconds = clock.Elapsed.TotalSeconds;

        const string Balanced = "SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(delta) FROM pgbench_history)";
        const string History = "SELECT count(*) FROM pgbench_history";
        string fenced = $"{As(source.ConnectionString, "postgres")};Options=-c local_preload_libraries=";
        bool isComplete = await writer.IsCompleteAsync(target, Cancellation)
            && await QueryAsync<bool>(target, Balanced)
            && await QueryAsync<long>(target, History) == await QueryAsync<long>(fenced, History);
        return isComplete
            ? new Figures(copySeconds, (await pause).TotalSeconds, cutoverSeconds)
            : throw new CliException("The cluster lacks a row that the source has acknowledged", "please report it.");
    }

    private sealed record Figures(double CopySeconds, double PauseSeconds, double CutoverSeconds);
}
