using Redoubt.Compute.Follow;
using Redoubt.Compute.Life;
using Redoubt.Compute.Shipping;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Primary;

/// <summary>Waits for the first reason to end a launched PostgreSQL, and acts on the most important one that holds by then.</summary>
internal sealed class ServerWatch(RunContext run, PreparedServer server, ClientService? clients)
{
    public async Task<LifeEnd> RunAsync(CancellationToken stop)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(() => stopping.TrySetResult());
        var logEnded = server.Commits.Ended;
        var idle = clients?.Workload?.Idle ?? new TaskCompletionSource().Task;
        var (terms, epoch) = (run.Options.Terms, server.Volume.Opened.Epoch);
        var demoted = terms.WhenAsync(() => terms.IsStandby || terms.Approved?.Epoch == epoch, server.Background.Token);
        var failures = run.Failures;
        await Task.WhenAny(
            server.Process.Exited, logEnded, failures.Fenced, stopping.Task, failures.Broken, failures.LeaseLost, idle, demoted)
            .ConfigureAwait(false);
        if (run.Failures.Fenced.IsCompleted || (logEnded.IsCompleted && (await logEnded.ConfigureAwait(false)).End == LogEnd.Fenced))
        {
            return LifeEnd.Fenced;
        }

        if (terms.IsStandby)
        {
            server.Process.Kill();
            run.Logger.Superseded(terms.Term);
            return LifeEnd.Held;
        }

        if (stop.IsCancellationRequested)
        {
            return await new Shutdown(run, server, clients).OnRequestAsync().ConfigureAwait(false);
        }

        if (run.Failures.LeaseLost.IsCompleted)
        {
            server.Process.Kill();
            string reason = await run.Failures.LeaseLost.ConfigureAwait(false);
            run.Logger.Isolated(reason);
            run.Status.Set(ProcessStates.Isolated, reason);
            return LifeEnd.Isolated;
        }

        if (CommitError() is { } error)
        {
            server.Process.Kill();
            run.Logger.LogBroken(error.Message);
            run.Status.Set(ProcessStates.Failed, error.Message);
            return LifeEnd.Broken;
        }

        if (idle.IsCompleted && !logEnded.IsCompleted && !server.Process.Exited.IsCompleted)
        {
            await idle.ConfigureAwait(false);
            return await new Shutdown(run, server, clients).ForSleepAsync().ConfigureAwait(false);
        }

        if (demoted.IsCompleted && terms.Approved is var (successor, _) && !logEnded.IsCompleted && !server.Process.Exited.IsCompleted)
        {
            return await new Shutdown(run, server, clients).ForHandoverAsync(successor).ConfigureAwait(false);
        }

        bool byItself = server.Process.Exited.IsCompleted;
        server.Process.Kill();
        int exitStatus = await server.Process.Exited.ConfigureAwait(false);
        string cause = server.Process.Output.Reason is { } message ? $" ({message})" : "";
        run.Status.LastWords = $"postgres exited with status {exitStatus}{cause}";
        if (byItself && run.ReadyAt == 0)
        {
            run.Settings.Died();
            await new Shutdown(run, server, clients).AfterUnfinishedStartAsync().ConfigureAwait(false);
        }

        return LifeEnd.Died;
    }

    private Exception? CommitError()
    {
        if (run.Failures.Broken.IsCompleted)
        {
            return run.Failures.Broken.Result;
        }

        return server.Commits.Ended.IsCompleted ? server.Commits.Ended.Result.Error : null;
    }
}
