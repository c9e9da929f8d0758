using System.Diagnostics;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>Tracks the volume's major upgrade: its stage, what a start has to do about it, and the report for the status.</summary>
/// <remarks>One instance lasts for all starts of the agent.</remarks>
internal sealed class UpgradeProgress(ComputeOptions options, ServerStatus status, Action<UpgradeReport> show, ILogger logger)
{
    public UpgradeReport Report { get; set => show(field = value); } = new() { To = (int)options.PgVersion };

    /// <summary>The volume's record, as of the current start.</summary>
    public UpgradeRecord? Record { get; private set; }

    public bool IsJob => options.Upgrade is { Only: true };

    /// <summary>Whether an opened volume needs an <see cref="UpgradeRun"/> before PostgreSQL can start on it.</summary>
    public bool IsRunDue { get; set; } = options.Upgrade is { Only: true };

    /// <summary>Whether the current start must admit no client, and finish the upgrade.</summary>
    public bool NeedsClosedStart => IsJob || Record?.Report.Stage == UpgradeStages.Reindexing;

    public bool IsJobDone => IsJob && Report.Stage == UpgradeStages.Done;

    /// <summary>Whether this agent has analyzed what lacked statistics.</summary>
    public bool HasAnalyzed { get; set; }

    /// <summary>Reads the upgrade's state from the volume, at the beginning of a start or a run.</summary>
    /// <returns>True when the volume still has its parent's version.</returns>
    /// <exception cref="UpgradeFailedException">This agent can neither serve nor upgrade the volume.</exception>
    public bool FindsOldVersion(BootstrapData data)
    {
        var found = ControlState.Decode(data.Control.Span).Version;
        Record = UpgradeRecord.Find(data.Files);
        IsRunDue = found != options.PgVersion;
        if (!IsRunDue)
        {
            if (Record is not null)
            {
                // A job is done only when its own start has ended the WAL with a checkpoint.
                Report = IsJob ? Record.Report with { Stage = UpgradeStages.Reindexing, NextXid = 0 } : Record.Report;
            }
            else if (IsJob)
            {
                throw new UpgradeFailedException($"The data is already of PostgreSQL {(int)found}, so there is nothing to upgrade.");
            }

            return false;
        }

        Report = Report with { From = (int)found };
        if (Record?.Report.To == Report.To)
        {
            throw new UpgradeFailedException(
                $"The upgrade to PostgreSQL {Report.To} was interrupted while it wrote the new catalogs; reset or delete the branch.");
        }

        if (options.Upgrade is null)
        {
            throw new UpgradeFailedException(
                $"The data is of PostgreSQL {Report.From}, not {Report.To}; set {Variables.UpgradeOldBin} on its branch to upgrade it.");
        }

        return true;
    }

    public void Enter(string stage)
    {
        Report = Report with { Stage = stage };
        logger.UpgradeStage(Report.To, stage);
        status.Set(IsJobDone ? ProcessStates.Stopped : ProcessStates.Recovering, $"upgrade to PostgreSQL {Report.To}: {stage}");
    }

    /// <summary>Adds the time since a Stopwatch timestamp to the current stage, as a part of the pause.</summary>
    public void Count(long began)
    {
        var stages = new Dictionary<string, long>(Report.StagesMs ?? new Dictionary<string, long>());
        stages[Report.Stage!] = stages.GetValueOrDefault(Report.Stage!) + (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        Report = Report with { StagesMs = stages };
    }

    /// <summary>The record of an upgrade that is complete at these counters.</summary>
    public UpgradeRecord Completed(UpgradeRecord record, ControlState control) =>
        record with { Rebuild = null, Report = Report with { Stage = UpgradeStages.Done, NextXid = (long)control.NextFullXid } };

    /// <summary>A record from <see cref="Completed"/> is durable, with a shutdown checkpoint behind it.</summary>
    public void Finish(UpgradeRecord completed)
    {
        Record = completed;
        Report = completed.Report;
        Enter(UpgradeStages.Done);
    }

    public void Fail(string reason)
    {
        Report = Report with { Stage = UpgradeStages.Failed, Failure = reason };
        logger.UpgradeFailed(reason);
        status.Set(ProcessStates.Failed, reason);
    }
}
