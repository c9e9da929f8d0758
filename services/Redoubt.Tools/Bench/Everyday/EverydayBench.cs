using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Everyday;

/// <summary>Times one client's ordinary work, against stock with as many copies.</summary>
internal sealed class EverydayBench(BenchOptions options, CancellationToken cancellation)
{
    private static readonly TimeSpan WakeUpDeadline = TimeSpan.FromMinutes(1);

    public async Task<BenchReport> RunAsync(IEnumerable<Chore> chores, int rounds)
    {
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        await using var stock = await StockCluster.StartAsync(options.With("wal_init_zero", "off"), cancellation);
        await stock.AddStandbysAsync(cancellation);
        var report = new BenchReport("everyday");
        foreach (var chore in chores)
        {
            var turns = await Turns.TakeAsync<IBenchSide, double>([redoubt, stock], 2, rounds, (side, _) => TimeAsync(side, chore));
            report.Add(chore.Name, "ms", turns[0].Zip(turns[1]), options.Peer);
            options.Say($"{chore.Name}: {report.Rows[^1].Ratio:0.00}x");
        }

        return report;
    }

    private async Task<double> TimeAsync(IBenchSide side, Chore chore)
    {
        await BenchSql.UntilDoneAsync(
            side.ConnectionString, "DROP SCHEMA public CASCADE; CREATE SCHEMA public", WakeUpDeadline, cancellation);
        await using var session = new NpgsqlConnection($"{side.ConnectionString};Pooling=false");
        await session.OpenAsync(cancellation);
        await using NpgsqlCommand setup = new(chore.Setup, session), work = new(chore.Sql, session);
        await setup.ExecuteNonQueryAsync(cancellation);
        await side.CatchUpAsync(cancellation);
        CommitTurn.FlushDisks();

        // Blocking calls: the thread pool's spinning would take a core from the servers.
        return await Task.Run(() => Repeat(work, chore), cancellation);
    }

    private double Repeat(NpgsqlCommand work, Chore chore)
    {
        var clock = Stopwatch.StartNew();
        for (int done = 0; done < chore.Times; done++)
        {
            cancellation.ThrowIfCancellationRequested();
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
