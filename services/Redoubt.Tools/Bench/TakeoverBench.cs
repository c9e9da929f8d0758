using System.Diagnostics;
using Redoubt.Local;

namespace Redoubt.Tools.Bench;

/// <summary>
/// A replica becomes the primary while clients write: after a SIGKILL of the one before, and planned. Beside it a stock primary with two streaming standbys, of which the one
/// that has more log is promoted. On both sides nobody has to find out first that the primary is gone.
/// </summary>
internal static class TakeoverBench
{
    private const int Clients = 4;
    private const int Turns = 3;
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);
    private static readonly (bool IsPlanned, string Name)[] Ways = [(false, "failover to a replica"), (true, "planned switchover")];

    /// <param name="PauseMs">From the last commit on the old primary to the first on the new one.</param>
    /// <param name="LongestMs">What the client had to wait that had to wait longest.</param>
    private sealed record Takeover(double PauseMs, double LongestMs);

    /// <summary>Adds a row for each way.</summary>
    public static async Task AddAsync(BenchReport report, BenchOptions options, CancellationToken cancellation)
    {
        var peer = options with { Copies = 3 }; // two standbys, one of which has a commit before its client hears of it
        var theirs = new Dictionary<bool, List<Takeover>> { [false] = [], [true] = [] };
        var ours = new Dictionary<bool, List<Takeover>> { [false] = [], [true] = [] };
        foreach (var (isPlanned, name) in Ways)
        {
            for (int turn = 0; turn < Turns; turn++)
            {
                await using var stock = await StockCluster.StartAsync(peer, cancellation);
                await RecoveryBench.PrepareAsync(stock.ConnectionString, cancellation);
                await stock.AddStandbysAsync(cancellation);
                theirs[isPlanned].Add(await MeasureAsync(stock.ConnectionString, async clients => clients.MoveTo(await stock.PromoteAsync(isPlanned, cancellation)), cancellation));
                options.Say($"stock, {name}: {theirs[isPlanned][^1].PauseMs:N0} ms");
            }
        }

        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        await RecoveryBench.PrepareAsync(redoubt.ConnectionString, cancellation);
        _ = await redoubt.AddReplicaAsync();
        for (int turn = 0; turn < Turns; turn++)
        {
            foreach (var (isPlanned, name) in Ways)
            {
                ours[isPlanned].Add(await MeasureAsync(redoubt.ConnectionString, _ => redoubt.FailoverAsync(isPlanned, cancellation), cancellation));
                options.Say($"Redoubt, {name}: {ours[isPlanned][^1].PauseMs:N0} ms");
            }
        }

        foreach (var (isPlanned, name) in Ways)
        {
            var pauses = ours[isPlanned].Zip(theirs[isPlanned], (our, their) => (our.PauseMs, their.PauseMs));
            report.Add(name, "ms", pauses, $"stock {options.Postgres}, a promoted standby");
            report.AddPart(name, "longest wait of a client", "ms", Median(ours[isPlanned], t => t.LongestMs), Median(theirs[isPlanned], t => t.LongestMs));
        }
    }

    private static double Median(IEnumerable<Takeover> takeovers, Func<Takeover, double> figure) => takeovers.Select(figure).Order().ElementAt(Turns / 2);

    private static async Task<Takeover> MeasureAsync(string primary, Func<ReturningClients, Task> takeOver, CancellationToken cancellation)
    {
        await using var clients = new ReturningClients(primary, Clients, RecoveryBench.Rows, cancellation);
        await Task.Delay(Lead, cancellation);
        if (!clients.AllWork)
        {
            throw new CliException("A connection broke before the primary was changed.");
        }

        var taking = Task.Run(() => takeOver(clients), cancellation);
        var absences = await clients.BackAsync(Deadline);
        await taking;
        double pause = Stopwatch.GetElapsedTime(absences.Max(a => a.Left), absences.Min(a => a.Back)).TotalMilliseconds;
        return new Takeover(pause, absences.Max(a => Stopwatch.GetElapsedTime(a.Left, a.Back).TotalMilliseconds));
    }
}
