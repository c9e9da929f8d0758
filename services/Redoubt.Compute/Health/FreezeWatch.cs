using Redoubt.Compute.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.Health;

/// <summary>
/// Reports a frozen PostgreSQL, then continues it, and kills it if that does not help (docs/internals/compute.md#a-frozen-postgresql).
/// It counts rounds and not time, so the pause of a whole machine is one round.
/// </summary>
internal sealed partial class FreezeWatch(PostgresServer server, string data, string socket, ServerStatus status, ILogger logger)
{
    private const int ReportAfter = 2, ContinueAfter = 5, KillAfter = 14;

    /// <summary>The time between rounds. The agent wakes that often anyway, to check its configuration.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>Every new session or checkpoint opens these. If one is missing, somebody has emptied the data directory.</summary>
    private static readonly string[] NeededFiles =
        ["PG_VERSION", "global/pg_control", "global/pg_filenode.map", "base", "pg_xact", "pg_wal"];

    private int _roundsWithoutSocket;

    /// <summary>Probes until the postmaster exits.</summary>
    public async Task RunAsync()
    {
        var probe = new FreezeProbe(server.Pid);
        int rounds = 0;
        while (await WaitForRoundAsync().ConfigureAwait(false))
        {
            if (FindDeletion() is { } deletion)
            {
                server.Output.NoteKill(deletion);
                server.Kill();
                return;
            }

            if (probe.Look(server.Output.IsServing) is not { } problem)
            {
                rounds = 0;
                status.SetFrozen(null);
                continue;
            }

            rounds++;
            status.SetFrozen(rounds >= ReportAfter ? problem : null);
            switch (rounds)
            {
                case ReportAfter:
                    Frozen(logger, problem, "it is not ready until that ends");
                    break;
                case ContinueAfter:
                    Frozen(logger, problem, "sending SIGCONT");
                    probe.Continue();
                    break;
                case KillAfter:
                    server.Output.NoteKill(problem);
                    server.Kill();
                    break;
            }
        }
    }

    [LoggerMessage(5710, LogLevel.Warning, "{Problem}; {Action}")]
    private static partial void Frozen(ILogger logger, string problem, string action);

    private string? FindDeletion()
    {
        if (Array.Find(NeededFiles, name => !Path.Exists(Path.Combine(data, name))) is { } missing)
        {
            return $"{missing} was deleted from its data directory";
        }

        // The gateway and the agent connect there. A postmaster that stops removes it just before it exits.
        _roundsWithoutSocket = server.Output.IsServing && !Path.Exists(socket) ? _roundsWithoutSocket + 1 : 0;
        return _roundsWithoutSocket > ReportAfter ? $"its socket {socket} was deleted" : null;
    }

    /// <returns>False when the postmaster has ended.</returns>
    private async Task<bool> WaitForRoundAsync()
    {
        // A timer that fires early, or after a pause, would make the next round too short to prove anything.
        var left = Cadence.Left(Period);
        await ((Task)server.Exited).WaitAsync(left < Period / 2 ? left + Period : left)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !server.Exited.IsCompleted;
    }
}
