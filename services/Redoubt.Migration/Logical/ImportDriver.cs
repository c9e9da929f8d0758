using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Orchestration;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Runs the workflow of one import for as long as it is ordered. It repeats what fails, unless that refuses a request.</summary>
internal sealed class ImportDriver(ImportRun run, ImportSteps steps)
{
    /// <summary>A cutover survives the restart of a server, but does not wait with a locked source for one that is gone.</summary>
    private static readonly TimeSpan OutageTolerated = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan LateWritesWatchedFor = TimeSpan.FromHours(1);
    private static readonly TimeSpan RestPeriod = TimeSpan.FromSeconds(2);

    private long _failingSince;
    private int _failures;

    /// <summary>Ends only by the cancellation, after which it can be called again.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        for (bool isStale = true; ;)
        {
            long began = Stopwatch.GetTimestamp();
            try
            {
                if (isStale)
                {
                    steps.Interrupt();
                    await run.LoadAsync(cancellation);
                    isStale = false;
                }

                await Workflow.RunAsync(Plan, steps, cancellation);
                (_failures, run.Problem) = (0, null);
                await RestAsync(cancellation);
            }
            catch (Exception e)
            {
                cancellation.ThrowIfCancellationRequested();
                isStale = true;
                await Task.Delay(Fail(e, Stopwatch.GetElapsedTime(began)), cancellation);
            }
        }
    }

    /// <returns>The pause before the next attempt.</returns>
    private TimeSpan Fail(Exception error, TimeSpan spent)
    {
        string sentence = Failures.Describe(error, steps.Current is null ? "Reading the import's state" : run.Message);
        _failingSince = _failures++ == 0 || spent > OutageTolerated ? Stopwatch.GetTimestamp() : _failingSince;
        bool isOutage = Failures.IsOutage(error), awaitsUri = run is { Uri: null, UriProblem: null };
        if (steps.CanRefuse && !awaitsUri
            && (!isOutage || steps.Current == Step.Check || Stopwatch.GetElapsedTime(_failingSince) > OutageTolerated))
        {
            steps.Refuse(sentence);
            (_failures, run.Problem) = (0, null);
            return TimeSpan.Zero;
        }

        // A copy that fails for a reason of its own must not keep the source busy.
        run.Problem = sentence;
        var pause = TimeSpan.FromMilliseconds(100 << Math.Min(_failures, isOutage || steps.Current != Step.CopyRows ? 5 : 9));
        return isOutage || steps.Current != Step.CopyRows ? pause : pause + spent;
    }

    /// <summary>Returns when there is a step to take.</summary>
    private async Task RestAsync(CancellationToken cancellation)
    {
        for (long lookedAt = 0; Plan(steps.ViewOf(run.Order)) is []; await Task.Delay(50, cancellation))
        {
            if (lookedAt == 0 || Stopwatch.GetElapsedTime(lookedAt) > RestPeriod)
            {
                try
                {
                    await LookAsync(cancellation);
                }
                catch (Exception e) when (e is MigrationException or NpgsqlException)
                {
                    // The old server may be retired. While it follows, the follower names the error.
                }

                lookedAt = Stopwatch.GetTimestamp();
            }
        }
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        var record = run.Record;
        var sinceCutover = DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(record.LockedAtMs);
        foreach (var database in record.Databases)
        {
            if (record is { Stage: Stage.Following, IsReversed: true })
            {
                // If the new server is lost, there is no rollback to bring them up to date.
                await using var source = await run.Source.OpenAsync(database.Name, cancellation);
                await using var target = await run.Target.OpenAsync(database.Name, cancellation);
                await Unreplicated.CopySequencesAsync(source, target, cancellation);
            }
            else if (record.Stage == Stage.Released && database.Writes is { } writes && sinceCutover < LateWritesWatchedFor
                && writes < await run.Source.Server.InSessionAsync(
                    database.Name, source => SourceWrites.CountAsync(source, cancellation), cancellation))
            {
                database.Writes = null;
                run.Warn(Cutover.LateCommit(database));
                await run.SaveAsync(cancellation);
            }
        }
    }
}
