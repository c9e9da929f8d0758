using System.Diagnostics;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench;

/// <summary>The base of every benchmark and of its pieces. It starts the sides, and runs statements and commands on them.</summary>
internal abstract class Measurement(BenchRun run)
{
    protected BenchRun Run => run;

    protected BenchOptions Options => run.Options;

    protected BenchReport Report => run.Report;

    protected CancellationToken Cancellation => run.Cancellation;

    protected static double Median(IEnumerable<double> values) => BenchReport.Median(values.Select(value => (double?)value))!.Value;

    protected static async Task<double> SecondsAsync(Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>Unless the condition holds, ends the benchmark with an error that asks the user to report a bug.</summary>
    protected static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new CliException(otherwise, "report this as a bug.");
        }
    }

    /// <summary>Ends the benchmark unless the disk has this many MiB free. The error advises to lower the given options.</summary>
    protected static void RequireFree(long mib, string options)
    {
        long free = NativeFile.Room(RepositoryLayout.Home).Free >> 20;
        if (free < mib)
        {
            throw new CliException($"The benchmark needs {mib} MiB, and {RepositoryLayout.Home} has {free} MiB free", $"lower {options}.");
        }
    }

    protected T Value<T>(BenchOption<T> option) => run.Value(option);

    /// <summary>Whether any of these parts of the benchmark is selected to run (<c>--part</c>).</summary>
    protected bool Has(params string[] parts) => parts.Any(run.Parts.Contains);

    /// <summary>Runs the chosen parts, in the order of the arguments.</summary>
    protected async Task RunPartsAsync(params (string Name, Func<Task> RunAsync)[] parts)
    {
        foreach (var part in parts.Where(part => Has(part.Name)))
        {
            await part.RunAsync();
        }
    }

    /// <summary>Prints a line of progress.</summary>
    protected void Say(string line) => Options.Say(line);

    /// <summary>Starts a cluster, by default with <see cref="Options"/>. Clusters that run together need distinct suffixes.</summary>
    protected Task<BenchCluster> StartRedoubtAsync(
        BenchOptions? options = null, int cacheSizeMb = 0, string? archive = null, bool hasGateway = false, string suffix = "") =>
        BenchCluster.StartAsync(options ?? Options, Cancellation, cacheSizeMb, archive, hasGateway, suffix);

    /// <summary>Starts a stock primary, by default with <see cref="Options"/>. It has no standbys yet.</summary>
    protected Task<StockCluster> StartStockAsync(BenchOptions? options = null) => StockCluster.StartAsync(options ?? Options, Cancellation);

    protected Task ExecuteAsync(string connectionString, string sql) => BenchSql.ExecuteAsync(connectionString, sql, Cancellation);

    protected Task ExecuteAsync(IBenchSide side, string sql) => ExecuteAsync(side.ConnectionString, sql);

    protected Task<T> QueryAsync<T>(string connectionString, string sql) => BenchSql.QueryAsync<T>(connectionString, sql, Cancellation);

    protected Task<T> QueryAsync<T>(IBenchSide side, string sql) => QueryAsync<T>(side.ConnectionString, sql);

    /// <inheritdoc cref="BenchSql.LogEndAsync"/>
    protected Task<long> LogEndAsync(IBenchSide side) => BenchSql.LogEndAsync(side.ConnectionString, Cancellation);

    /// <inheritdoc cref="BenchSql.UntilDoneAsync"/>
    protected Task UntilDoneAsync(IBenchSide side, string sql, TimeSpan deadline) =>
        BenchSql.UntilDoneAsync(side.ConnectionString, sql, deadline, Cancellation);

    /// <summary>Runs <c>redoubt</c> on a cluster whose control socket is served, and times it with its start.</summary>
    protected async Task<(double Seconds, string Output)> CommandAsync(BenchCluster cluster, string[] arguments)
    {
        string[] line = [RepositoryLayout.CommandLine, .. arguments, "--dir", cluster.Paths.Folder];
        long began = Stopwatch.GetTimestamp();
        var result = await Tool.RunAsync(RepositoryLayout.DotnetHost, line, cancellation: Cancellation);
        if (result.ExitCode != 0)
        {
            throw new CliException($"{arguments[0]} has failed: {result.Error.Trim().Split('\n')[^1]}");
        }

        return (Stopwatch.GetElapsedTime(began).TotalSeconds, result.Output);
    }
}
