using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;

namespace Redoubt.Tools.Bench;

/// <summary>PostgreSQL's own pgbench against one server.</summary>
internal sealed partial class PgBench
{
    private readonly string _program;
    private readonly Dictionary<string, string> _environment;

    /// <param name="connectionString">Npgsql's, to the database it works in.</param>
    /// <exception cref="CliException">pgbench is not installed.</exception>
    public PgBench(string connectionString)
    {
        _program = PostgresBinaries.RequireClient("pgbench");
        var parts = new NpgsqlConnectionStringBuilder(connectionString);
        _environment = new Dictionary<string, string>
        {
            ["PGHOST"] = parts.Host!, ["PGPORT"] = $"{parts.Port}", ["PGUSER"] = parts.Username!, ["PGDATABASE"] = parts.Database!, ["PGSSLMODE"] = parts.SslMode == SslMode.Require ? "require" : "disable",
        };
    }

    /// <summary>Makes and fills its tables: 100,000 accounts a scale. The rows come by COPY, which logs a page at a time; made by the server each would be a record.</summary>
    /// <param name="scale">How many times those.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="fillFactor">How full pages get, in percent: with 10 there are ten times as many.</param>
    public Task InitializeAsync(int scale, CancellationToken cancellation, int fillFactor = 100) =>
        RunAsync(["-i", "-q", "-I", "dtgvp", "-F", $"{fillFactor}", "-s", $"{scale}"], cancellation);

    /// <summary>Runs its TPC-B-like transactions.</summary>
    public async Task<Result> TransactionsAsync(int clients, int seconds, CancellationToken cancellation) => Parse(await RunAsync(Transactions(clients, seconds), cancellation));

    /// <summary>Runs its select-only transactions with a protocol: <c>simple</c>, <c>extended</c> or <c>prepared</c>.</summary>
    public async Task<Result> SelectAsync(int clients, int seconds, string protocol, CancellationToken cancellation) =>
        Parse(await RunAsync([.. Transactions(clients, seconds, protocol), "-S"], cancellation));

    /// <summary>Starts select-only transactions that run in turns.</summary>
    public PgBenchTurns SelectInTurns(int clients, string protocol) =>
        new(new PgBenchRun(_program, [.. Transactions(clients, seconds: 86_400, protocol), "-S", "-P", "1"], _environment));

    /// <summary>Changes single rows by their key, at random, each in a transaction of its own.</summary>
    /// <param name="clients">How many write.</param>
    /// <param name="seconds">How long.</param>
    /// <param name="rate">Writes a second, all clients together; 0: as many as there can be.</param>
    /// <param name="scale">That its tables were made with.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task<Result> WriteRowsAsync(int clients, int seconds, int rate, int scale, CancellationToken cancellation) => RunScriptAsync(
        $"\\set aid random(1, {scale * 100_000L})\nUPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;\n",
        [.. Transactions(clients, seconds), .. rate > 0 ? ["-R", $"{rate}"] : Array.Empty<string>()], cancellation);

    /// <summary>Reads single rows by their key, at random among the first ones.</summary>
    public Task<Result> ReadRowsAsync(int clients, int seconds, int rows, CancellationToken cancellation) =>
        RunScriptAsync($"\\set aid random(1, {rows})\nSELECT abalance FROM pgbench_accounts WHERE aid = :aid;\n", Transactions(clients, seconds), cancellation);

    /// <summary>Runs a script at a fixed rate. The latencies follow a second of warm-up, and each counts from when it was due.</summary>
    public Task<(Result Whole, LatencyFigures Latencies)> RunAtRateAsync(
        string script, int clients, int seconds, int rate, CancellationToken cancellation) =>
        RunLoggedAsync([(script, 1)], [.. Transactions(clients, seconds + 1), "-R", $"{rate}"], seconds, cancellation);

    /// <summary>Runs scripts at full speed, each as often as its weight says. The latencies are those of all transactions.</summary>
    public Task<(Result Whole, LatencyFigures Latencies)> RunMixAsync(
        IReadOnlyList<(string Text, int Weight)> scripts, int clients, int seconds, CancellationToken cancellation) =>
        RunLoggedAsync(scripts, Transactions(clients, seconds), lastSeconds: int.MaxValue, cancellation);

    /// <summary>The latencies of the last seconds in its log: "client transaction microseconds script second microsecond lag".</summary>
    public static LatencyFigures ParseLog(IEnumerable<string> lines, int seconds)
    {
        var ended = lines.Select(line => Array.ConvertAll(line.Split(' '), word => double.Parse(word, CultureInfo.InvariantCulture)))
            .Select(fields => (At: fields[4] + (fields[5] / 1e6), Ms: fields[2] / 1000)).ToList();
        double from = ended.Select(t => t.At).DefaultIfEmpty().Max() - seconds;
        return LatencyFigures.Of([.. ended.Where(t => t.At > from).Select(t => t.Ms)]);
    }

    /// <summary>Starts a script, by default its TPC-B-like one, to be watched while it runs.</summary>
    public PgBenchRun Start(int clients, int seconds, string? script = null) => new(
        _program, [.. Transactions(clients, seconds), "-P", "1", .. script is null ? Array.Empty<string>() : ["-f", "-"]],
        _environment, script ?? "");

    /// <summary>Starts its TPC-B-like transactions at a fixed rate a second, to be watched.</summary>
    public PgBenchRun StartAtRate(int clients, int seconds, int rate) =>
        new(_program, [.. Transactions(clients, seconds), "-P", "1", "-R", $"{rate}"], _environment);

    /// <summary>Starts reading single rows by their key, at random among those of the first units of the scale, to be watched.</summary>
    public PgBenchRun StartReading(int clients, int seconds, int scale) =>
        new(_program, [.. Transactions(clients, seconds), "-S", "-D", $"scale={scale}", "-P", "1"], _environment);

    /// <summary>The figures it prints at its end.</summary>
    public static Result Parse(string output)
    {
        var tps = Tps().Match(output);
        var done = Done().Match(output);
        return tps.Success && done.Success
            ? new Result(double.Parse(tps.Groups[1].Value, CultureInfo.InvariantCulture), long.Parse(done.Groups[1].Value, CultureInfo.InvariantCulture))
            : throw new CliException($"pgbench printed no figures: {output.Trim()}");
    }

    private static string[] Transactions(int clients, int seconds, string protocol = "prepared") => ["-n", "-M", protocol, "-c", $"{clients}", "-j", $"{Math.Min(clients, 2)}", "-T", $"{seconds}"];

    private async Task<(Result Whole, LatencyFigures Latencies)> RunLoggedAsync(
        IReadOnlyList<(string Text, int Weight)> scripts, string[] arguments, int lastSeconds, CancellationToken cancellation)
    {
        using var logs = new TempFolder("redoubt-pgbench-");
        string[] logging = ["-l", $"--log-prefix={Path.Combine(logs.Path, "log")}"];
        var whole = await RunScriptsAsync(scripts, [.. arguments, .. logging], cancellation);
        return (whole, ParseLog(Directory.GetFiles(logs.Path).SelectMany(file => File.ReadLines(file)), lastSeconds));
    }

    private Task<Result> RunScriptAsync(string text, string[] arguments, CancellationToken cancellation) =>
        RunScriptsAsync([(text, 1)], arguments, cancellation);

    private async Task<Result> RunScriptsAsync(
        IReadOnlyList<(string Text, int Weight)> scripts, string[] arguments, CancellationToken cancellation)
    {
        using var folder = new TempFolder("redoubt-pgbench-");
        List<string> files = [];
        foreach (var (index, (text, weight)) in scripts.Index())
        {
            string file = Path.Combine(folder.Path, $"{index}.sql");
            await File.WriteAllTextAsync(file, text, cancellation);
            files.Add($"--file={file}@{weight}");
        }

        string output = await RunAsync([.. arguments, .. files], cancellation);

        // pgbench counts these and goes on.
        if (Failed().Match(output) is { Success: true } failed)
        {
            throw new CliException($"{failed.Groups[1]} transactions met a deadlock or a serialization failure", "report this as a bug.");
        }

        return Parse(output);
    }

    private async Task<string> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var run = await Tool.RunAsync(_program, arguments, environment: _environment, cancellation: cancellation);
        string? reason = run.Error.Split('\n').FirstOrDefault(l => l.Contains("ERROR:", StringComparison.Ordinal) || l.Contains("error:", StringComparison.Ordinal));
        return run.ExitCode == 0 ? run.Output : throw new CliException($"pgbench failed: {reason ?? run.LastLine}");
    }

    /// <summary>What a run did.</summary>
    internal readonly record struct Result(double Tps, long Transactions);

    [GeneratedRegex(@"tps = ([0-9.]+) \(without initial")]
    private static partial Regex Tps();

    [GeneratedRegex(@"transactions actually processed: (\d+)")]
    private static partial Regex Done();

    [GeneratedRegex(@"number of failed transactions: ([1-9]\d*)")]
    private static partial Regex Failed();
}
