using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench.History;

/// <summary>The history commands as a user runs them, and what a history window costs.</summary>
internal static class HistoryBench
{
    public const string Mistakes = "mistakes", Wal = "wal", Window = "window";

    /// <summary>Runs of a measurement. A row is their median.</summary>
    public const int Runs = 3;

    /// <summary>The compute's disk, so that a large database is not stored once more.</summary>
    public const int CacheMiB = 1024;

    public static IReadOnlyList<string> Parts { get; } = [Mistakes, Wal, Window];

    /// <summary>A window that loses nothing during a benchmark.</summary>
    public static LocalHistorySpec Unlimited { get; } = new((long)TimeSpan.FromDays(1).TotalMilliseconds, 1L << 40);

    public static async Task<BenchReport> RunAsync(BenchOptions options, HistoryBenchOptions sizes, CancellationToken cancellation)
    {
        var report = new BenchReport("history");
        options = options.With("max_wal_size", "512MB");
        foreach (var (index, mib) in (sizes.Parts.Contains(Mistakes) ? options.MiB : []).Index())
        {
            await new MistakeBench(options, mib, sizes.Rows, index == 0 ? sizes.TableMiB : 0, cancellation).RunAsync(report);
        }

        await (sizes.Parts.Contains(Wal) ? new LongWalBench(options, sizes.WalMiB, cancellation).RunAsync(report) : Task.CompletedTask);
        await (sizes.Parts.Contains(Window)
            ? new WindowBench(options, sizes.FillSeconds, sizes.WindowMiB, sizes.Turns, cancellation).RunAsync(report)
            : Task.CompletedTask);
        report.Notes.Add($"Storage has {Plural.Of(options.Copies, "copy", "copies")}. A command's time includes its start.");
        return report;
    }

    /// <summary>Runs a command on a cluster whose control socket is served.</summary>
    /// <exception cref="CliException">It has failed.</exception>
    public static async Task<(double Seconds, string Output)> CommandAsync(
        BenchCluster cluster, string[] arguments, CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        var run = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [RepositoryLayout.CommandLine, .. arguments, "--dir", cluster.Paths.Folder],
            cancellation: cancellation);
        return run.ExitCode == 0
            ? (Stopwatch.GetElapsedTime(began).TotalSeconds, run.Output)
            : throw new CliException($"{arguments[0]} has failed: {run.Error.Trim().Split('\n')[^1]}");
    }

    /// <summary>Runs statements in one transaction; the result is its XID.</summary>
    public static Task<string> CommitAsync(string server, string sql, CancellationToken cancellation) =>
        BenchSql.QueryAsync<string>(server, $"SELECT txid_current()::text; {sql}", cancellation);

    /// <summary>What the first copy's files take on its disk.</summary>
    public static async Task<double> StoredBytesAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        string folder = cluster.Status.Processes.First(p => p.Role == ProcessRoles.Storage).DataDir;

        // A file that goes meanwhile makes du fail, but it still prints the sum.
        var run = await Tool.RunAsync("du", ["-s", "-B1", folder], cancellation: cancellation);
        return long.TryParse(run.Output.Split('\t')[0], out long bytes) ? bytes : throw new CliException($"du has failed: {run.LastLine}");
    }

    public static double Median(IEnumerable<double> values) => BenchReport.Median(values.Select(value => (double?)value))!.Value;

    /// <exception cref="CliException">The disk has less.</exception>
    public static void RequireFree(long mib, string option)
    {
        if (NativeFile.Room(RepositoryLayout.Home).Free >> 20 is var free && free < mib)
        {
            throw new CliException($"The benchmark needs {mib} MiB, and {RepositoryLayout.Home} has {free} MiB free; lower {option}.");
        }
    }

    /// <exception cref="CliException">The condition does not hold.</exception>
    public static void Require(bool condition, string what)
    {
        if (!condition)
        {
            throw new CliException($"{what}; please report it.");
        }
    }
}
