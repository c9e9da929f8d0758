using System.Diagnostics;
using Redoubt.Orchestration;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Runs the workflow of one import for as long as it is ordered, and retries steps after transient errors.</summary>
internal sealed class ImportDriver(ImportRun run, ImportSteps steps, Maintenance maintenance)
{
    /// <summary>A step of the copy fails the import after this many errors in a row. Outages and refused logins do not count.</summary>
    private const int MostAttempts = 3;

    /// <summary>A cutover survives the restart of a server, but does not wait with a locked source for one that is gone.</summary>
    private static readonly TimeSpan OutageTolerated = TimeSpan.FromSeconds(45);

    private long _failingSince;
    private int _failures;
    private (int StepsDone, int Count) _attempts;

    /// <summary>Ends only by the cancellation, after which it can be called again.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        bool isStale = true;
        while (true)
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
                _failures = 0;
                run.Problem = null;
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
            _failures = 0;
            run.Problem = null;
            return TimeSpan.Zero;
        }

        // A new password arrives without a new request. A long copy is too costly to repeat for nothing.
        bool mayPass = isOutage || awaitsUri || Failures.IsOfLogin(error);
        _attempts = (steps.Done, mayPass ? 0 : (_attempts.StepsDone == steps.Done ? _attempts.Count : 0) + 1);
        if (steps.CanFail && _attempts.Count >= (spent > OutageTolerated ? MostAttempts - 1 : MostAttempts))
        {
            steps.Fail(sentence);
        }

        run.Problem = sentence;
        return TimeSpan.FromMilliseconds(100 << Math.Min(_failures, 5));
    }

    /// <summary>Runs maintenance until there is a step to take.</summary>
    private async Task RestAsync(CancellationToken cancellation)
    {
        while (Plan(steps.ViewOf(run.Order)) is [])
        {
            await maintenance.RunAsync(cancellation);
            await Task.Delay(50, cancellation);
        }

        maintenance.Reset();
    }
}
