using Redoubt.Processes;

namespace Redoubt.Tools.Bench;

/// <summary>A pgbench that is paused between its turns, so that thousands of clients log in only once.</summary>
internal sealed class PgBenchTurns(PgBenchRun run) : IDisposable
{
    /// <summary>Waits until all clients have logged in and run, and pauses them.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public async Task LogInAsync(CancellationToken cancellation)
    {
        await NextReportAsync(cancellation);
        ProcessTree.Pause(run.Pid);
    }

    /// <summary>Lets it run for some seconds, and returns its transactions a second.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public async Task<double> RunAsync(int seconds, CancellationToken cancellation)
    {
        ProcessTree.Resume(run.Pid);

        // The first report covers the pause, and the second the rest of a second in which the clients set off.
        await NextReportAsync(cancellation);
        double began = (await NextReportAsync(cancellation)).AtSeconds, last = began, transactions = 0;
        for (int i = 0; i < seconds; i++)
        {
            var report = await NextReportAsync(cancellation);
            transactions += report.Tps * (report.AtSeconds - last);
            last = report.AtSeconds;
        }

        ProcessTree.Pause(run.Pid);
        return transactions / (last - began);
    }

    public void Dispose() => run.Dispose();

    private async Task<PgBenchProgress> NextReportAsync(CancellationToken cancellation)
    {
        var report = await run.ProgressAsync(cancellation).FirstAsync(cancellation);

        // pgbench goes on after it has lost a client.
        if (run.LastLine.Contains("error:", StringComparison.OrdinalIgnoreCase))
        {
            throw new CliException($"pgbench failed: {run.LastLine}");
        }

        return report;
    }
}
