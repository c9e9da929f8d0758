using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Orchestration.Restores;
using Redoubt.Orchestration.Upgrades;

namespace Redoubt.Local.Upgrades;

/// <summary>Finds what forbids a major upgrade, and what the upgrade would end, as far as that is known without a rehearsal.</summary>
internal sealed class UpgradeChecks(SupervisedCluster host)
{
    /// <summary>The primary's last report while it served.</summary>
    public ComputeReport? Primary { get; private set; }

    /// <summary>Joins two lists of findings, without duplicates.</summary>
    public static List<UpgradeFinding> Merge(IEnumerable<UpgradeFinding> own, IEnumerable<UpgradeFinding> reported) =>
        [.. own.Concat(reported).DistinctBy(f => UpgradeTerms.SubjectOf(f.Kind, f.Message))];

    /// <returns>Whether the primary serves or sleeps.</returns>
    public async Task<bool> AskPrimaryAsync()
    {
        var report = await host.Status.ProbeAsync(host.Primary);
        bool serves = report is { State: ProcessStates.Ready or ProcessStates.Sleeping };
        Primary = serves ? report : Primary;
        return serves;
    }

    /// <summary>Why the cluster cannot get another volume, as the end of a sentence; null: it can.</summary>
    public async Task<string?> ObstacleAsync()
    {
        var spec = host.Stored;
        var import = (await host.Import.ObserveAsync()).Status;
        var obstacle = InPlace.Against(
            spec.Follows is not null, hasDatabase: true, spec.RestoredFrom is not null, hasBranches: false, import is { IsSettled: false },
            spec.Peer is not null);
        return obstacle switch
        {
            InPlace.Obstacle.Standby =>
                $"it is a standby cluster; upgrade its source and recreate it, or run ./redoubt promote {host.Options} first",
            InPlace.Obstacle.StillCopying =>
                $"it still copies pages from its restore source; wait until ./redoubt status {host.Options} no longer reports that",
            InPlace.Obstacle.Peer => $"it has a peer, which cannot follow that; run ./redoubt up {host.Options} --peer none first",
            InPlace.Obstacle.Import =>
                $"it has an unfinished {import!.Title()}; finish that, or run ./redoubt import cancel {host.Options}",
            _ when ArchiveRefusal.IsKnown(host.Paths, spec) => ArchiveRefusal.Obstacle,
            _ when RestoreFiles.Needing(host.Paths, spec with { Kept = null }) is [var reader, ..] =>
                $"{reader} still copies pages from it; wait until that is done",
            _ => null,
        };
    }

    /// <summary>The findings that need no rehearsal.</summary>
    public List<UpgradeFinding> Findings()
    {
        var spec = host.Spec;
        var neighbours = new[] { RepositoryLayout.Home, Path.GetDirectoryName(host.Paths.Folder)! }.Distinct().Where(Directory.Exists)
            .SelectMany(Directory.EnumerateDirectories).Select(folder => new ClusterPaths(folder).TryLoad());
        List<UpgradeFinding> findings =
        [
            .. UpgradeTerms.Findings(
                host.Branches.Names,
                new StreamFolder(host.Paths).Names(),
                neighbours.Where(other => other?.Follows?.Volume == spec.Volume).Select(other => other!.Name),
                spec.Replicas.Where(replica => replica.AsOf is not null).Select(replica => replica.Name),
                Primary?.Slots ?? []),
        ];
        if (spec.Archive is not null)
        {
            findings.Add(new(
                UpgradeFindingKinds.Notice, "A standby cluster that follows the archive from another machine stops advancing."));
        }

        return findings;
    }

    /// <summary>The findings that a rehearsal adds.</summary>
    public List<UpgradeFinding> Findings(UpgradeReport rehearsal)
    {
        var pause = MajorUpgrade.LongPause(MajorUpgrade.ExpectedPause(rehearsal), UpgradeTerms.HoldTime(host.Spec.Settings));
        return [.. rehearsal.Findings ?? [], .. pause is null ? [] : (UpgradeFinding[])[pause]];
    }
}
