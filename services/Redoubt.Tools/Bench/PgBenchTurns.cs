using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Local;
using Redoubt.Local.Children;
using Redoubt.Processes;

namespace Redoubt.Tools.Bench;

/// <summary>A pgbench that is stopped between its turns, so that thousands of clients log in only once.</summary>
internal sealed partial class PgBenchTurns : IAsyncDisposable
{
    private const int SecondsOfADay = 86_400;
    private static readonly Spawner Spawner = new();

    private readonly Process _process;

    private PgBenchTurns(Process process) => _process = process;

    /// <summary>Returns when all clients have logged in and run.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public static async Task<PgBenchTurns> StartAsync(
        string program, string[] arguments, IReadOnlyDictionary<string, string> environment, CancellationToken cancellation)
    {
        var turns = new PgBenchTurns(await Spawner.StartAsync(
            program, [.. arguments, "-P", "1", "-T", $"{SecondsOfADay}"], Path.GetTempPath(), environment, ownSession: false));
        try
        {
            await turns.NextReportAsync(cancellation);
            ProcessTree.Pause(turns._process.Id);
            return turns;
        }
        catch
        {
            await turns.DisposeAsync();
            throw;
        }
    }

    /// <summary>Lets it run for some seconds, and returns its transactions a second.</summary>
    /// <exception cref="CliException">pgbench has failed.</exception>
    public async Task<double> RunAsync(int seconds, CancellationToken cancellation)
    {
        ProcessTree.Resume(_process.Id);

        // The first report covers the pause, and the second the rest of a second in which the clients set off.
        await NextReportAsync(cancellation);
        double began = (await NextReportAsync(cancellation)).Second, last = began, transactions = 0;
        for (int i = 0; i < seconds; i++)
        {
            var (second, tps) = await NextReportAsync(cancellation);
            (transactions, last) = (transactions + (tps * (second - last)), second);
        }

        ProcessTree.Pause(_process.Id);
        return transactions / (last - began);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    [GeneratedRegex(@"^progress: ([0-9.]+) s, ([0-9.]+) tps")]
    private static partial Regex Progress();

    private async Task<(double Second, double Tps)> NextReportAsync(CancellationToken cancellation)
    {
        string last = "it has ended";
        while (await _process.StandardError.ReadLineAsync(cancellation) is { } line)
        {
            if (Progress().Match(line) is { Success: true, Groups: var found })
            {
                return (Number(found[1]), Number(found[2]));
            }

            if ((last = line).Contains("error:", StringComparison.OrdinalIgnoreCase))
            {
                break;
            }
        }

        throw new CliException($"pgbench failed: {last}");

        static double Number(Group group) => double.Parse(group.ValueSpan, CultureInfo.InvariantCulture);
    }
}
