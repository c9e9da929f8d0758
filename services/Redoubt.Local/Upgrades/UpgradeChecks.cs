using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Orchestration.Restores;
using Redoubt.Orchestration.Upgrades;

namespace Redoubt.Local.Upgrades;

/// <summary>What the supervisor knows without a rehearsal: what forbids an upgrade, and what an upgrade would end.</summary>
internal sealed class UpgradeChecks(IUpgradeHost host)
{
    private const string HoldSetting = "REDOUBT_GATEWAY_WAIT_TIMEOUT_MS";
    private const int DefaultHoldMs = 120_000, MostNames = 10;

    private string Options => host.Paths.Options(host.Spec.Name);

    /// <summary>The primary's last report while it served.</summary>
    public ComputeReport? Primary { get; private set; }

    /// <summary>Each once. The supervisor and the agent both know the slots.</summary>
    public static List<UpgradeFinding> Merge(IEnumerable<UpgradeFinding> own, IEnumerable<UpgradeFinding> reported) =>
        [.. own.Concat(reported).DistinctBy(f => f.Kind == UpgradeFindingKinds.Slots ? f.Message.Split(':')[0] : f.Message)];

    /// <summary>Asks the primary.</summary>
    /// <returns>Whether it serves or sleeps.</returns>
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
        var spec = ClusterSpec.Load(host.Paths.Spec) ?? host.Spec;
        var import = (await host.Import.ObserveAsync()).Status;
        var obstacle = InPlace.Against(
            spec.Follows is not null, hasDatabase: true, spec.RestoredFrom is not null, hasBranches: false, import is { IsSettled: false });
        return obstacle switch
        {
            InPlace.Obstacle.Standby =>
                $"it is a standby cluster; upgrade its source and recreate it, or run ./redoubt promote {Options} first",
            InPlace.Obstacle.StillCopying =>
                $"it still copies pages from its restore source; wait until ./redoubt status {Options} no longer reports that",
            InPlace.Obstacle.Import => $"it has an unfinished {import!.Title()}; finish that, or run ./redoubt import cancel {Options}",
            _ when RestoreFiles.Needing(host.Paths, spec with { Kept = null }) is [var reader, ..] =>
                $"{reader} still copies pages from it; wait until that is done",
            _ => null,
        };
    }

    /// <summary>Those that need no rehearsal.</summary>
    public List<UpgradeFinding> Findings()
    {
        var spec = host.Spec;
        var neighbours = new[] { RepositoryLayout.Home, Path.GetDirectoryName(host.Paths.Folder)! }.Distinct().Where(Directory.Exists)
            .SelectMany(Directory.EnumerateDirectories).Select(folder => new ClusterPaths(folder).TryLoad());
        UpgradeFinding?[] findings =
        [
            Of(UpgradeFindingKinds.Branches, "These branches end; detach those that you want to keep", host.Branches.Names),
            Of(UpgradeFindingKinds.Streams, "These change streams stop, and must be created again", new StreamFolder(host.Paths).Names()),
            Of(UpgradeFindingKinds.Standbys, "These standby clusters stop advancing, and must be created again",
                neighbours.Where(other => other?.Follows?.Volume == spec.Volume).Select(other => other!.Name)),
            Of(UpgradeFindingKinds.PointInTimeReplicas, "These point-in-time replicas end",
                spec.Replicas.Where(replica => replica.AsOf is not null).Select(replica => replica.Name)),
            Of(UpgradeFindingKinds.Slots, "These replication slots are dropped",
                Primary?.Slots?.Where(slot => !slot.StartsWith(StreamDefinition.SlotPrefix, StringComparison.Ordinal)) ?? []),
            spec.Archive is null ? null
                : new(UpgradeFindingKinds.Notice, "A standby cluster that follows the archive from another machine stops advancing."),
        ];
        return [.. findings.OfType<UpgradeFinding>()];
    }

    /// <summary>Those that a rehearsal adds.</summary>
    public List<UpgradeFinding> Findings(UpgradeReport rehearsal)
    {
        var hold = TimeSpan.FromMilliseconds(host.Spec.Settings?.GetValueOrDefault(HoldSetting, DefaultHoldMs) ?? DefaultHoldMs);
        var pause = MajorUpgrade.LongPause(MajorUpgrade.ExpectedPause(rehearsal), hold);
        return [.. rehearsal.Findings ?? [], .. pause is null ? [] : (UpgradeFinding[])[pause]];
    }

    private static UpgradeFinding? Of(string kind, string what, IEnumerable<string> names) => names.ToList() is [_, ..] all
        ? new(kind, $"{what}: {string.Join(", ", all.Take(MostNames))}{(all.Count > MostNames ? ", …" : "")}.")
        : null;
}
