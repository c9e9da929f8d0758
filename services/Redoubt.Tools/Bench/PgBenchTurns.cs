using Redoubt.Processes;

namespace Redoubt.Tools.Bench;

/// <summary>One pgbench process that is suspended between its measurements, so that its thousands of clients log in only once.</summary>
internal sealed class PgBenchTurns(PgBenchRun run) : IDisposable
{
    /// <summary>Waits until all clients have logged in and are running, and then suspends pgbench.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public async Task LogInAsync(CancellationToken cancellation)
    {
        await NextReportAsync(cancellation);
        ProcessTree.Pause(run.Pid);
    }

    /// <summary>Resumes pgbench for some seconds, and returns its transactions per second.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public async Task<double> RunAsync(int seconds, CancellationToken cancellation)
    {
        ProcessTree.Resume(run.Pid);

        // Two progress reports are skipped. The first covers the suspension, and the second the partial second after it.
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

        // pgbench keeps running after it has lost a client, so its output must be checked for errors.
        if (run.LastLine.Contains("error:", StringComparison.OrdinalIgnoreCase))
        {
            throw new CliException($"pgbench failed: {run.LastLine}");
        }

        return report;
    }
}
