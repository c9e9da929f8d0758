using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench.History;

/// <summary><c>bench history</c>: times the history commands as a user runs them, and measures what a history window costs.</summary>
internal sealed class HistoryBench(BenchRun run) : Measurement(run.With("max_wal_size", "512MB"))
{
    /// <summary>How often a measurement is repeated. The report shows the median.</summary>
    public const int Runs = 3;

    /// <summary>The limit of the compute's disk cache, so that a large database is not stored in full a second time.</summary>
    public const int CacheMiB = 1024;

    private const string Mistakes = "mistakes", Wal = "wal", Window = "window";

    private static readonly NumbersOption Sizes =
        NumbersOption.MiB("--mib", "Sizes of the table in which rows are deleted, in MiB.", [100, 5120], Mistakes);

    private static readonly NumberOption Rows =
        new("--rows", "Rows of the transaction that is undone.", 10_000, Most: 10_000_000, Parts: [Mistakes]);

    private static readonly NumberOption TableSize =
        NumberOption.MiB("--table-mib", "Size of the table that is dropped, in MiB.", 100, Mistakes);

    private static readonly NumberOption WalSize = NumberOption.MiB("--wal-mib", "WAL that history searches, in MiB.", 5120, Wal);

    private static readonly NumberOption FillSeconds =
        new("--fill-seconds", "How long pgbench fills the window before the rates are measured.", 60, Most: 86_400, Parts: [Window]);

    private static readonly NumberOption WindowSize = new(
        "--window-mib",
        "Measure a window of 24h that is at this size limit, in MiB. A default window has 1024 on each of six copies.",
        Default: null,
        NumberOption.MostMiB,
        Least: 64, Parts: [Window]);

    private static readonly NumberOption TurnCount =
        new("--turns", "How often each side's commits are measured, for --seconds.", Runs, Most: 1000, Parts: [Window]);

    private static readonly ChoiceOption Part = ChoiceOption.SomeParts(
        [Mistakes, Wal, Window],
        "mistakes: undo and table recovery; wal: history and branches in a long window; "
            + "window: commits and cold reads with a full window and without one.");

    /// <summary>A history window so large that it drops nothing during a benchmark.</summary>
    public static HistorySpec Unlimited { get; } = new() { Window = "1d", MaxSize = "1Ti" };

    public static Benchmark Declaration => new("history", run => new HistoryBench(run).RunAsync())
    {
        Summary = "Measure undo and table recovery against stock point-in-time recovery, and what a history window costs.",
        Example = "--mib 100 --wal-mib 512",
        Options =
        [
            Sizes, Rows, TableSize, WalSize, FillSeconds, WindowSize, TurnCount,
            NumberOption.Seconds(4, Window), NumberOption.Scale(10, Window), Part,
        ],
        Repetitions = 1,

        // Six copies of the default sizes need 90 GiB of one disk.
        Copies = 1,
    };

    public async Task RunAsync()
    {
        foreach (var (index, mib) in (Has(Mistakes) ? Value(Sizes) : []).Index())
        {
            await new MistakeBench(Run, mib, Value(Rows), index == 0 ? Value(TableSize) : 0).RunAsync();
        }

        int? windowMiB = Run.IsGiven(WindowSize) ? Value(WindowSize) : null;
        await RunPartsAsync(
            (Wal, new LongWalBench(Run, Value(WalSize)).RunAsync),
            (Window, new WindowBench(Run, Value(FillSeconds), windowMiB, Value(TurnCount)).RunAsync));
        Report.Notes.Add($"Storage has {Plural.Of(Options.Copies, "copy", "copies")}. A command's time includes its start.");
    }

    /// <summary>Runs statements in one transaction, and returns its transaction ID.</summary>
    public static Task<string> CommitAsync(string server, string sql, CancellationToken cancellation) =>
        BenchSql.QueryAsync<string>(server, $"SELECT txid_current()::text; {sql}", cancellation);

    /// <summary>The disk space that the files of the first storage copy take.</summary>
    public static async Task<double> StoredBytesAsync(BenchCluster cluster, CancellationToken cancellation) =>
        await Programs.DiskUsageAsync([cluster.Status.Processes.First(p => p.Role == ProcessRoles.Storage).DataDir], cancellation);
}
