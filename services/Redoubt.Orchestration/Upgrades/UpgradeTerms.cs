using System.Globalization;
using Redoubt.Control.Upgrades;

namespace Redoubt.Orchestration.Upgrades;

/// <summary>The findings, names and limits of a <see cref="MajorUpgrade"/> that are the same on every platform.</summary>
internal static class UpgradeTerms
{
    /// <summary>The size limit of a temporary branch: 1 PiB, so that rebuilding indexes never reaches it.</summary>
    public const ulong BranchBytes = 1UL << 50;

    private const string HoldSetting = "REDOUBT_GATEWAY_WAIT_TIMEOUT_MS";
    private const int DefaultHoldMs = 120_000;

    /// <summary>How long a gateway holds a client while there is no primary.</summary>
    public static TimeSpan HoldTime(IEnumerable<KeyValuePair<string, int>>? settings) =>
        TimeSpan.FromMilliseconds((settings ?? []).Where(s => s.Key == HoldSetting).Select(s => s.Value).FirstOrDefault(DefaultHoldMs));

    /// <summary>The name of the snapshot that a rollback from that version restores.</summary>
    public static string SnapshotBefore(int version) => string.Create(CultureInfo.InvariantCulture, $"before-{version}");

    /// <summary>Returns the wanted name if it is free, and otherwise the first free one of name-2, name-3, and so on.</summary>
    public static string FreeName(string wanted, IEnumerable<string> taken)
    {
        HashSet<string> names = [.. taken];
        return Enumerable.Range(2, names.Count).Select(number => string.Create(CultureInfo.InvariantCulture, $"{wanted}-{number}"))
            .Prepend(wanted).First(name => !names.Contains(name));
    }

    /// <summary>The findings that need no rehearsal, from the names of what the cluster has.</summary>
    public static IEnumerable<UpgradeFinding> Findings(
        IEnumerable<string> branches, IEnumerable<string> streams, IEnumerable<string> standbys, IEnumerable<string> pointInTimeReplicas,
        IEnumerable<string> slots)
    {
        UpgradeFinding?[] all =
        [
            UpgradeFinding.Of(UpgradeFindingKinds.Branches, "These branches end; detach those that you want to keep", branches),
            UpgradeFinding.Of(UpgradeFindingKinds.Streams, "These change streams stop, and must be created again", streams),
            UpgradeFinding.Of(UpgradeFindingKinds.Standbys, "These standby clusters stop advancing, and must be created again", standbys),
            UpgradeFinding.Of(UpgradeFindingKinds.PointInTimeReplicas, "These point-in-time replicas end", pointInTimeReplicas),
            UpgradeFinding.OfSlots(slots),
        ];
        return all.OfType<UpgradeFinding>();
    }

    /// <summary>Equal for two findings that say the same. A platform and the agent both know the slots.</summary>
    public static string SubjectOf(string kind, string message) => kind == UpgradeFindingKinds.Slots ? message.Split(':')[0] : message;
}
