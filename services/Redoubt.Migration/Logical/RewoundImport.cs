using Redoubt.Control.Imports;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>
/// An import or export whose cluster was restored to before a milestone that it had passed (docs/decisions/0231). One that had ended stays
/// so, and any other has failed. Either server may have the only copy of some commits, so no database is dropped, locked or unlocked.
/// </summary>
/// <param name="reached">The last milestone that the platform has seen.</param>
internal sealed class RewoundImport(ImportRun run, ImportRecord stale, ImportMilestone reached)
{
    public bool IsAbandoned { get; private set; }

    private bool HasEnded => reached >= ImportMilestone.Cancelled;

    private bool IsExport => run.Order.Direction == ImportDirection.Export;

    private string Noun => IsExport ? "export" : "import";

    /// <summary>Removes subscriptions, slots and publications. After an end the other server has none, and is not contacted.</summary>
    public async Task AbandonAsync(CancellationToken cancellation)
    {
        run.Message = "Removing the replication.";
        await ClearAsync(IsExport ? run.Source : run.Target, cancellation);
        if (!HasEnded && stale.Databases.Count > 0)
        {
            await ClearAsync(IsExport ? run.Target : run.Source, cancellation);
        }

        IsAbandoned = true;
    }

    public ImportReport Report(ImportOrder order)
    {
        bool isAbandoned = IsAbandoned;
        var milestone = isAbandoned && !HasEnded ? ImportMilestone.Cancelled : reached;
        string phase = milestone switch
        {
            _ when order.Goal == ImportGoal.Cancel && !isAbandoned => ImportPhases.Cancelling,
            >= ImportMilestone.Cancelled => milestone.ToString(),
            _ => ImportPhases.Failed,
        };
        string fact = $"The cluster's data does not record how far the {Noun} had come, as after a rollback or with disks that were "
            + $"put back, so the {Noun} does not run again";
        return new ImportReport
        {
            Id = order.Id,
            Request = order.Request,
            Phase = phase,
            Reached = milestone.ToString(),
            Server = run.Uri?.ToString(),
            Problem = phase == ImportPhases.Failed ? $"{fact}; cancel it, which keeps the databases of both servers." : run.Problem,
            Warnings = [.. HasEnded && !isAbandoned ? [$"{fact}; a cancel removes what is left of it."] : (string[])[], .. Remains()],
            Verification = order.VerifyRequest is { } asked ? new ImportVerification { Request = asked, Problem = $"{fact}." } : null,
        };
    }

    private IEnumerable<string> Remains()
    {
        if (!HasEnded && stale.Stage == Stage.None)
        {
            yield return "The other server may still have slots, publications and subscriptions whose names begin with redoubt_import; "
                + "drop them there, because a slot fills its disk.";
        }

        if (!HasEnded && reached >= ImportMilestone.Switched)
        {
            yield return "The cutover had taken place, so the other server may be locked, and may have commits that the cluster lacks.";
        }

        foreach (var database in stale.Databases)
        {
            string[] statements = stale.ClusterIsSource ? [.. Holds.Release(database.SourceLock)]
                : [.. Holds.Release(database.Holds), .. database.Unpin, .. Holds.Release(database.TargetLock)];
            if (statements.Length > 0)
            {
                yield return $"Database \"{database.Name}\" of the cluster is as it was during the {Noun}, and may lack rows; "
                    + $"to open it for writes, run there {LoginFence.HowToConnect}: {string.Join("; ", statements)}";
            }
        }
    }

    private async Task ClearAsync(Endpoint side, CancellationToken cancellation)
    {
        foreach (var database in stale.Databases)
        {
            await Subscriber.RemoveAsync(side, database, cancellation);
            await Publisher.RemoveAsync(side, database, cancellation);
        }
    }
}
