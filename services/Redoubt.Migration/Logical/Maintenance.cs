using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Imports;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>The periodic work between an import's steps: it finds late writes, drops unused slots, and follows schema and roles.</summary>
internal sealed class Maintenance(ImportRun run, ImportSteps steps, Follower follower)
{
    /// <summary>Large catalogs are read less often, so that they take about a fiftieth of the source's time.</summary>
    private const int RestPerWork = 50;

    /// <summary>The old server is checked for late writes often, and seldom once the cutover is no longer recent.</summary>
    private static readonly TimeSpan Often = TimeSpan.FromSeconds(2), Seldom = TimeSpan.FromMinutes(1), Recent = TimeSpan.FromHours(1);
    private static readonly TimeSpan LookLimit = TimeSpan.FromSeconds(5);

    private long _lookedAt, _followedAt;

    /// <summary>
    /// The durations of the last two rounds of following the schema. The shorter one sets the pause before the next round.
    /// </summary>
    private (TimeSpan Last, TimeSpan Before) _work;

    /// <summary>What the target lacks of the source, which would refuse a cutover.</summary>
    public string? Warning { get; private set; }

    /// <summary>The request under which the last check for late writes ran.</summary>
    public string? LookedFor { get; private set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var (record, request) = (run.Record, ImportRun.RequestOf(run.Order));
        bool isLongOver = record.HasEnded && DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(record.LockedAtMs) > Recent;

        // Each request gets one check. After that, a cancel gets no more, and other goals get one in each interval.
        bool isDone = run.Order.Goal == ImportGoal.Cancel || Stopwatch.GetElapsedTime(_lookedAt) < (isLongOver ? Seldom : Often);
        if (LookedFor == request && isDone)
        {
            return;
        }

        // Errors are ignored, because the old server may be retired. While it still follows, the follower reports them.
        foreach (var database in record.Databases.TakeWhile(_ => HasNoStep))
        {
            if (await ErrorOfAsync(() => LookAsync(database, cancellation), cancellation) is { } error && Failures.IsOutage(error))
            {
                break;
            }
        }

        (LookedFor, _lookedAt) = (request, Stopwatch.GetTimestamp());
        if (record is { Stage: Stage.Following, Failure: null }
            && Stopwatch.GetElapsedTime(_followedAt) > RestPerWork * new[] { _work.Last, _work.Before, LookLimit }.Min())
        {
            var error = await FollowAsync(cancellation);
            Warning = error is null || Failures.IsOutage(error) ? null : Failures.Describe(error, "Following the schema and the roles");
            (_work, _followedAt) = ((Stopwatch.GetElapsedTime(_lookedAt), _work.Last), Stopwatch.GetTimestamp());
        }
    }

    /// <summary>Clears the warning, because a step may have removed its cause.</summary>
    public void Reset() => (Warning, _followedAt) = (null, 0);

    /// <summary>Whether the workflow has nothing to do. Maintenance gives way as soon as it has.</summary>
    private bool HasNoStep => Plan(steps.ViewOf(run.Order)) is [];

    private static async Task<Exception?> ErrorOfAsync(Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception e) when (e is CliException or NpgsqlException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return e is OperationCanceledException ? new TimeoutException() : e;
        }
    }

    /// <summary>
    /// Watches the old server for late writes after a cutover. Before one, it checks whether the database's slot must go.
    /// </summary>
    private async Task LookAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        if (run.Record is { Stage: Stage.Following, IsReversed: true })
        {
            await using var source = await run.Source.OpenAsync(database.Name, cancellation);
            await using var old = await run.Target.OpenAsync(database.Name, cancellation);
            await SaveIfAsync(await OldServer.LookAsync(run, database, old, follows: true, cancellation), cancellation);

            // The sequences are copied continuously: if the new server is lost, no rollback will bring them up to date.
            await Unreplicated.CopySequencesAsync(source, old, cancellation);
        }
        else if (run.Record.Stage == Stage.Released && database.Writes is not null)
        {
            using var limit = cancellation.WithTimeout(LookLimit);
            await using var old = await run.Source.OpenAsync(database.Name, limit.Token);
            await SaveIfAsync(await OldServer.LookAsync(run, database, old, follows: false, limit.Token), cancellation);
        }
        else if (run.Record.Stage is Stage.Copying or Stage.Following)
        {
            await ReleaseAsync(database, cancellation);
        }
    }

    /// <summary>
    /// Drops a slot that nothing reads, so that it does not fill the source's disk: that of a failed copy once its time is up, or that of a
    /// worker that has stalled too long. It also fails the import if the slot is lost.
    /// </summary>
    private async Task ReleaseAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        var record = run.Record;
        if (database == run.Next && record.Failure?.ReleaseAtMs <= DateTimeOffset.UtcNow.ToUnixTimeMilliseconds())
        {
            await Publisher.RemoveAsync(run.Source, database, cancellation);
            record.Failure = record.Failure with { ReleaseAtMs = null };
            await run.SaveAsync(cancellation);
        }
        else if (follower.StalledFor(database) > run.StallLimit)
        {
            await FailAsync($"{Subscriber.Stalled(run, database)} That has lasted too long, so its slot is dropped.", cancellation);
            await Publisher.RemoveAsync(run.Source, database, cancellation);
        }
        else if (record.Failure is null && follower.Failure is not null && await Publisher.IsLostAsync(run, database, cancellation))
        {
            await FailAsync(Comparison.Lost(run, database), cancellation);
        }
    }

    private Task FailAsync(string reason, CancellationToken cancellation)
    {
        run.Record.Failure ??= new(reason, ImportRun.RequestOf(run.Order), null);
        return run.SaveAsync(cancellation);
    }

    /// <summary>Follows schema changes, and copies the rights that have changed.</summary>
    /// <returns>The first error. Rights are copied even after one, so that a revocation always reaches the target.</returns>
    private async Task<Exception?> FollowAsync(CancellationToken cancellation)
    {
        List<Exception?> errors = [];
        List<DatabaseRecord> changed = [];
        bool hasRoles = true;
        foreach (var database in run.Record.Databases.TakeWhile(_ => HasNoStep))
        {
            errors.Add(await ErrorOfAsync(async () =>
            {
                await using var source = await run.Source.OpenAsync(database.Name, cancellation);
                await using var target = await run.Target.OpenAsync(database.Name, cancellation);
                changed.AddRange(await steps.Access.HasPrivilegesAsync(database, source, cancellation) ? [] : [database]);

                // Roles belong to the whole server, so only the first database checks them.
                hasRoles = errors.Count > 0 ? hasRoles : await steps.Access.HasRolesAsync(source, cancellation);
                if (await steps.Comparison.FollowSchemaAsync(database, source, target, waits: false, cancellation))
                {
                    changed.Add(database);
                }
            }, cancellation));
        }

        if (HasNoStep && (!hasRoles || changed.Count > 0))
        {
            errors.Add(await ErrorOfAsync(async () =>
            {
                await steps.Access.RunAsync([.. changed.Distinct()], isFinal: false, cancellation);
                await run.SaveAsync(cancellation);
            }, cancellation));
        }

        return errors.Find(error => error is not null);
    }

    private Task SaveIfAsync(bool hasChanged, CancellationToken cancellation) =>
        hasChanged ? run.SaveAsync(cancellation) : Task.CompletedTask;
}
