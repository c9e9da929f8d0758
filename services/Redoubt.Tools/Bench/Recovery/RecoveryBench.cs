using System.Diagnostics;
using Npgsql;
using Redoubt.CommandLine;
using Redoubt.Local;

namespace Redoubt.Tools.Bench.Recovery;

/// <summary>
/// SIGKILL under load, then the time until the first new commit, for growing amounts of log since the last checkpoint: a stock
/// PostgreSQL replays it, Redoubt's compute replays nothing, but its storage is still busy with what the load left. One side is gone when
/// the other starts. Under load the writers try to come back at once, as an application does.
/// </summary>
internal sealed class RecoveryBench(BenchRun run) : Measurement(run)
{
    /// <summary>Of the table <c>load</c>.</summary>
    public const int Rows = 200_000;

    private const int Writers = 2;
    private const string Commit = "INSERT INTO alive DEFAULT VALUES";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(15);

    private sealed record Recovery(double Ms, double CommitMs, double LogMiB, double WriteSeconds, IReadOnlyDictionary<string, double> Stages);

    private static readonly NumbersOption Sizes =
        NumbersOption.MiB("--mb", "Amounts of WAL since the last checkpoint, in MiB.", [64, 256, 1024, 4096]);

    private static readonly NumberOption Log = NumberOption.MiB("--log", "Instead of --mb: measure N/16, N/4 and N MiB of WAL.", null);

    private static readonly NumberOption Scale =
        new("--scale", "Has no effect: this benchmark writes its own table.", null, int.MaxValue, Least: int.MinValue);

    private static readonly FlagOption UnderLoad =
        new("--under-load", "Let the writers reconnect at once and compete with the first commit.");

    public static Benchmark Declaration => new("recovery", run => new RecoveryBench(run).RunAsync())
    {
        Summary = "Measure crash recovery, failover and switchover times, against stock PostgreSQL.",
        Example = "--mb 64,256",
        Options = [Sizes, Log, Scale, UnderLoad],
        Repetitions = 1,
    };

    public async Task RunAsync()
    {
        int[] amounts = Amounts();
        Run.WarnNoEffect("here: this benchmark writes a table of its own", Scale);
        var (ours, theirs) = await Run.InTurnAsync(
            async () =>
            {
                await using var redoubt = await StartRedoubtAsync();
                return await SizesAsync("Redoubt", redoubt, killed => CrashAsync(redoubt, killed));
            },
            async () =>
            {
                await using var stock = await StartStockAsync();
                return await SizesAsync("stock", stock, killed => stock.CrashAsync(killed, Cancellation));
            });
        AddRows(amounts, ours, theirs);
        await new TakeoverBench(Run).RunAsync();

        async Task<List<Recovery>> SizesAsync(string name, IBenchSide side, Func<Action, Task> crash)
        {
            await PrepareAsync(side.ConnectionString, Cancellation);
            var all = new List<Recovery>();
            foreach (int mib in amounts)
            {
                Say($"{name}: {mib} MiB of WAL since the last checkpoint");
                var recovery = await MeasureAsync(side, mib, Value(UnderLoad), crash);
                all.Add(side is BenchCluster redoubt ? recovery with { Stages = await redoubt.StagesAsync(Cancellation) } : recovery);
                Say($"{name}: {recovery.Ms:N0} ms");
            }

            return all;
        }
    }

    /// <summary>The MiB of WAL to measure.</summary>
    private int[] Amounts()
    {
        if (!Run.IsGiven(Log))
        {
            return Value(Sizes);
        }

        if (Run.IsGiven(Sizes))
        {
            throw CliException.Usage("--log and --mb both choose the amounts of WAL", "give one.");
        }

        int most = Value(Log);
        return [.. new[] { most / 16, most / 4, most }.Where(mib => mib > 0)];
    }

    private void AddRows(int[] amounts, List<Recovery> ours, List<Recovery> theirs)
    {
        string under = Value(UnderLoad) ? ", writers come back at once" : "", peer = $"stock {Options.Postgres} crash recovery";
        foreach (var ((our, their), mib) in ours.Zip(theirs).Zip(amounts))
        {
            string name = $"{mib} MiB of log{under}";
            Report.Add(name, "ms", our.Ms, their.Ms, peer, label: $"{mib} MiB of WAL{(Value(UnderLoad) ? ", under load" : "")}");
            foreach (var (stage, ms) in RecoveryShares.Of(our.Ms, our.CommitMs, our.Stages))
            {
                Report.AddPart(name, stage, "ms", ms, null, label: stage == RecoveryShares.Rest ? "other: kill, agent start, waits" : null);
            }

            Report.AddPart(name, "log that was written", "MiB", our.LogMiB, their.LogMiB, label: "WAL written");
            Report.AddPart(name, "writing it took", "s", our.WriteSeconds, their.WriteSeconds, label: "time to write the WAL");
        }

        Report.Add("slowest over fastest", "x", Flatness(ours.Select(r => r.Ms)), Flatness(theirs.Select(r => r.Ms)), peer,
            label: "ratio of slowest to fastest");
    }

    private static double Flatness(IEnumerable<double> ms) => ms.Max() / Math.Max(1, ms.Min());

    /// <summary>Makes the table that clients change.</summary>
    public static async Task PrepareAsync(string connection, CancellationToken cancellation)
    {
        await BenchSql.ExecuteAsync(connection, "CREATE TABLE load (id int PRIMARY KEY, v bigint, pad text) WITH (fillfactor = 50)", cancellation);
        await BenchSql.ExecuteAsync(connection, $"INSERT INTO load SELECT i, 0, repeat('x', 96) FROM generate_series(1, {Rows}) i", cancellation);
        await BenchSql.ExecuteAsync(connection, "CREATE TABLE alive (at timestamptz DEFAULT now())", cancellation);
    }

    private static Task CrashAsync(BenchCluster redoubt, Action killed)
    {
        killed();
        return redoubt.KillAsync("compute");
    }

    private async Task<Recovery> MeasureAsync(IBenchSide side, int mib, bool underLoad, Func<Action, Task> crash)
    {
        string connection = side.ConnectionString;
        await side.SettleAsync(Cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        long start = await LogEndAsync(side), written = 0, began = Stopwatch.GetTimestamp();
        bool killing = false;
        var writers = Enumerable.Range(0, Writers).Select(w => WriteAsync(connection, w, () => underLoad && Volatile.Read(ref killing), stop.Token)).ToArray();
        for (; written < (long)mib << 20; written = await LogEndAsync(side) - start)
        {
            if (writers.FirstOrDefault(w => w.IsFaulted) is { } broken)
            {
                await broken;
            }

            await Task.Delay(100, Cancellation);
        }

        double writeSeconds = Stopwatch.GetElapsedTime(began).TotalSeconds;

        // The kill takes effect a moment after it is asked for: a commit counts only on a server that started after it.
        long killedAt = 0;
        Volatile.Write(ref killing, true);
        await Task.Run(() => crash(() => killedAt = Stopwatch.GetTimestamp()), Cancellation);
        if (!underLoad)
        {
            await EndAsync(writers, stop);
        }

        await UntilDoneAsync(side, "SELECT 1", Deadline);
        long answered = Stopwatch.GetTimestamp();
        await UntilDoneAsync(side, Commit, Deadline);
        double ms = Stopwatch.GetElapsedTime(killedAt).TotalMilliseconds, commitMs = Stopwatch.GetElapsedTime(answered).TotalMilliseconds;
        await EndAsync(writers, stop);
        return new Recovery(ms, commitMs, written / (double)(1 << 20), writeSeconds, new Dictionary<string, double>());
    }

    /// <summary>Changes most of 2,000 rows: about 200 bytes of log each.</summary>
    private static string Update(int writer, int round) =>
        $"UPDATE load SET v = v + 1, pad = repeat(md5((id + {round})::text), 3) WHERE id % {Writers} = {writer} AND id / {Writers} % 50 = {round % 50}";

    private static async Task EndAsync(Task[] writers, CancellationTokenSource stop)
    {
        await stop.CancelAsync();
        foreach (var writer in writers)
        {
            await writer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Writes until cancelled, or until the server is gone; then it knocks again and again where it may.</summary>
    private static async Task WriteAsync(string connectionString, int writer, Func<bool> comesBack, CancellationToken cancellation)
    {
        for (int round = 0; !cancellation.IsCancellationRequested;)
        {
            try
            {
                await using var connection = new NpgsqlConnection(connectionString);
                await connection.OpenAsync(cancellation);
                for (; ; round++)
                {
                    await using var command = new NpgsqlCommand(Update(writer, round), connection);
                    await command.ExecuteNonQueryAsync(cancellation);
                }
            }
            catch (NpgsqlException) when (comesBack())
            {
                await Task.Delay(20, cancellation);
            }
        }
    }
}
