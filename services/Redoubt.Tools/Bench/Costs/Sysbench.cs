using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Runs one of sysbench's tests, uniformly over tables that take about <c>megabytes</c> (10^6 bytes) with indexes.</summary>
internal sealed partial class Sysbench(string connectionString, string test, int megabytes, CancellationToken cancellation) : IWorkload
{
    public const string WriteOnly = "oltp_write_only", PointSelect = "oltp_point_select";

    private const int Tables = 4, RowBytes = 267;

    public string Description => $"sysbench's {test}";

    public bool IsReadOnly => test == PointSelect;

    public async Task<double> LoadAsync()
    {
        await InvokeAsync("--threads=2", "prepare");
        return await BenchSql.VacuumAndMeasureAsync(connectionString, cancellation);
    }

    public Task<WorkloadRun> RunAsync(int clients, int seconds) => RunAsync(clients, seconds, rate: 0);

    /// <summary>Runs at <paramref name="rate"/> transactions per second, or at full speed if that is 0.</summary>
    public async Task<WorkloadRun> RunAsync(int clients, int seconds, int rate)
    {
        var found = Figures().Match(
            await InvokeAsync($"--threads={clients}", $"--time={seconds}", $"--rate={rate}", "--percentile=99", "run"));
        return found.Success && Number(1) > 0 ? new WorkloadRun(Number(1), Number(2), Number(3))
            : throw new CliException("sysbench has finished no transaction", "raise --seconds.");

        double Number(int group) => double.Parse(found.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"transactions:\s+(\d+)\s+\(([\d.]+) per sec.*99th percentile:\s+([\d.]+)", RegexOptions.Singleline)]
    private static partial Regex Figures();

    private Task<string> InvokeAsync(params string[] arguments)
    {
        var at = new NpgsqlConnectionStringBuilder(connectionString);
        return Programs.RunAsync(
            "sysbench",
            [
                test, "--db-driver=pgsql", $"--pgsql-host={at.Host}", $"--pgsql-port={at.Port}", $"--pgsql-user={at.Username}",
                $"--pgsql-db=dbname={at.Database} sslmode=disable", "--rand-type=uniform", $"--tables={Tables}",
                $"--table-size={megabytes * 1_000_000L / RowBytes / Tables}", .. arguments,
            ],
            cancellation);
    }
}
