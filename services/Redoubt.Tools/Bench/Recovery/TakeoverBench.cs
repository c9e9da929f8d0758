using System.Diagnostics;
using Redoubt.Local;

namespace Redoubt.Tools.Bench.Recovery;

/// <summary>
/// A replica becomes the primary while clients write: after a SIGKILL of the one before, and planned. Beside it a stock primary with two streaming standbys, of which the one
/// that has more log is promoted. On both sides nobody has to find out first that the primary is gone.
/// </summary>
internal sealed class TakeoverBench(BenchRun run) : Measurement(run)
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
    public async Task RunAsync()
    {
        var peer = Options with { Copies = 3 }; // two standbys, one of which has a commit before its client hears of it
        var theirs = new Dictionary<bool, List<Takeover>> { [false] = [], [true] = [] };
        var ours = new Dictionary<bool, List<Takeover>> { [false] = [], [true] = [] };
        foreach (var (isPlanned, name) in Ways)
        {
            for (int turn = 0; turn < Turns; turn++)
            {
                await using var stock = await StartStockAsync(peer);
                await RecoveryBench.PrepareAsync(stock.ConnectionString, Cancellation);
                await stock.AddStandbysAsync(Cancellation);
                theirs[isPlanned].Add(await MeasureAsync(stock.ConnectionString, async clients => clients.MoveTo(await stock.PromoteAsync(isPlanned, Cancellation))));
                Say($"stock, {name}: {theirs[isPlanned][^1].PauseMs:N0} ms");
            }
        }

        await using var redoubt = await StartRedoubtAsync();
        await RecoveryBench.PrepareAsync(redoubt.ConnectionString, Cancellation);
        _ = await redoubt.AddReplicaAsync();
        for (int turn = 0; turn < Turns; turn++)
        {
            foreach (var (isPlanned, name) in Ways)
            {
                ours[isPlanned].Add(await MeasureAsync(redoubt.ConnectionString, _ => redoubt.FailoverAsync(isPlanned, Cancellation)));
                Say($"Redoubt, {name}: {ours[isPlanned][^1].PauseMs:N0} ms");
            }
        }

        foreach (var (isPlanned, name) in Ways)
        {
            var pauses = ours[isPlanned].Zip(theirs[isPlanned], (our, their) => (our.PauseMs, their.PauseMs));
            Report.Add(name, "ms", pauses, $"stock {Options.Postgres}, a promoted standby");
            Report.AddPart(name, "longest wait of a client", "ms", Median(ours[isPlanned], t => t.LongestMs), Median(theirs[isPlanned], t => t.LongestMs));
        }
    }

    private static double Median(IEnumerable<Takeover> takeovers, Func<Takeover, double> figure) => takeovers.Select(figure).Order().ElementAt(Turns / 2);

    private async Task<Takeover> MeasureAsync(string primary, Func<ReturningClients, Task> takeOver)
    {
        await using var clients = new ReturningClients(primary, Clients, RecoveryBench.Rows, Cancellation);
        await Task.Delay(Lead, Cancellation);
        if (!clients.AllWork)
        {
            throw new CliException("A connection broke before the primary was changed.");
        }

        var taking = Task.Run(() => takeOver(clients), Cancellation);
        var absences = await clients.BackAsync(Deadline);
        await taking;
        double pause = Stopwatch.GetElapsedTime(absences.Max(a => a.Left), absences.Min(a => a.Back)).TotalMilliseconds;
        return new Takeover(pause, absences.Max(a => Stopwatch.GetElapsedTime(a.Left, a.Back).TotalMilliseconds));
    }
}
