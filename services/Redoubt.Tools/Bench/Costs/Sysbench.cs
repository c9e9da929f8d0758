using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Local;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>sysbench's <c>oltp_write_only</c>, uniform over tables of about so many 10^6 bytes with their indexes.</summary>
internal sealed partial class Sysbench(string connectionString, int megabytes, CancellationToken cancellation)
{
    private const int Tables = 4, RowBytes = 267;

    /// <returns>The 10^6 bytes that the tables have.</returns>
    public async Task<double> LoadAsync()
    {
        await RunAsync("--threads=2", "prepare");
        await BenchSql.ExecuteAsync(connectionString, "VACUUM ANALYZE", cancellation);
        return await BenchSql.QueryAsync<double>(
            connectionString, "SELECT sum(pg_total_relation_size(relid))::float8 / 1e6 FROM pg_stat_user_tables", cancellation);
    }

    /// <summary>Writes at a rate a second, or with 0 at full speed.</summary>
    public async Task<(double Transactions, double Tps, double P99Ms)> WriteAsync(int clients, int seconds, int rate)
    {
        var found = Figures().Match(
            await RunAsync($"--threads={clients}", $"--time={seconds}", $"--rate={rate}", "--percentile=99", "run"));
        return found.Success && Number(1) > 0 ? (Number(1), Number(2), Number(3))
            : throw new CliException("sysbench has finished no transaction; raise --seconds.");

        double Number(int group) => double.Parse(found.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"transactions:\s+(\d+)\s+\(([\d.]+) per sec.*99th percentile:\s+([\d.]+)", RegexOptions.Singleline)]
    private static partial Regex Figures();

    private Task<string> RunAsync(params string[] arguments)
    {
        var at = new NpgsqlConnectionStringBuilder(connectionString);
        return Programs.RunAsync(
            "sysbench",
            [
                "oltp_write_only", "--db-driver=pgsql", $"--pgsql-host={at.Host}", $"--pgsql-port={at.Port}", $"--pgsql-user={at.Username}",
                $"--pgsql-db=dbname={at.Database} sslmode=disable", "--rand-type=uniform", $"--tables={Tables}",
                $"--table-size={megabytes * 1_000_000L / RowBytes / Tables}", .. arguments,
            ],
            cancellation);
    }
}
