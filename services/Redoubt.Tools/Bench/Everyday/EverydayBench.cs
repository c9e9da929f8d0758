using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Everyday;

/// <summary>Times one client's ordinary work, against stock with as many copies.</summary>
internal sealed class EverydayBench(BenchRun run) : Measurement(run)
{
    private static readonly TimeSpan WakeUpDeadline = TimeSpan.FromMinutes(1);

    private static readonly NumberOption Rounds = NumberOption.Rounds(5);

    private static readonly ChoiceOption Part = new(
        ChoiceOption.PartName, "Run one kind of work, or several if repeated.", [.. Chore.All.Select(chore => chore.Name)])
    {
        IsRepeatable = true,
        HelpName = "work",
    };

    public static Benchmark Declaration => new("everyday", run => new EverydayBench(run).RunAsync())
    {
        Summary = "Time ordinary work, against stock with as many copies.",
        Example = "--copies 3",
        Options = [Part, Rounds],
    };

    public async Task RunAsync()
    {
        await using var redoubt = await StartRedoubtAsync();
        await using var stock = await StartStockAsync(Options.ReusingWalFiles);
        await stock.AddStandbysAsync(Cancellation);
        List<IBenchSide> sides = [redoubt, stock];
        foreach (var chore in Chore.All.Where(chore => Has(chore.Name)))
        {
            var turns = await Turns.TakeAloneAsync(sides, Value(Rounds), (side, _) => TimeAsync(side, chore));
            Report.Add(chore.Name, "ms", turns[0].Zip(turns[1]), Options.Peer);
            Say($"{chore.Name}: {Report.Rows[^1].Ratio:0.00}x");
        }
    }

    private async Task<double> TimeAsync(IBenchSide side, Chore chore)
    {
        await UntilDoneAsync(side, "DROP SCHEMA public CASCADE; CREATE SCHEMA public", WakeUpDeadline);
        await using var session = new NpgsqlConnection($"{side.ConnectionString};Pooling=false");
        await session.OpenAsync(Cancellation);
        await using NpgsqlCommand setup = new(chore.Setup, session), work = new(chore.Sql, session);
        await setup.ExecuteNonQueryAsync(Cancellation);
        await side.CatchUpAsync(Cancellation);
        CommitTurn.FlushDisks();

        // The chore uses blocking calls on one thread. With async calls, the thread pool's spinning would take a core from the servers.
        return await Task.Run(() => Repeat(work, chore), Cancellation);
    }

    private double Repeat(NpgsqlCommand work, Chore chore)
    {
        var clock = Stopwatch.StartNew();
        for (int done = 0; done < chore.Times; done++)
        {
            Cancellation.ThrowIfCancellationRequested();
            if (chore.Reconnects)
            {
                work.Connection!.Close();
                work.Connection.Open();
            }

            work.ExecuteNonQuery();
        }

        return clock.Elapsed.TotalMilliseconds;
    }
}
