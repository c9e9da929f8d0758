using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>Detects a disk restored from an older copy, as opposed to one that has crashed or lags (docs/decisions/0155).</summary>
public static class Sightings
{
    /// <summary>The sighting that a state amounts to; null if the state has no disk history.</summary>
    public static Sighting? Of(SegmentState state) => state.History is { Runs: [.., var run] } history
        ? new Sighting { Group = state.Segment.Group, Disk = state.Disk, Run = run.Id, Version = history.Version }
        : null;

    public static bool IsOf(this Sighting sighting, SegmentState state) =>
        sighting.Disk == state.Disk && sighting.Group == state.Segment.Group;

    /// <summary>
    /// True when the disk has not reached a version that it once reported, or has reached it in another run. Only the disk itself can
    /// be sure of that, because a state may have been overtaken on its way.
    /// </summary>
    public static bool Contradicts(this Sighting sighting, DiskHistory history) => sighting.Version > history.Version
        || (history.Runs.LastOrDefault(run => run.FirstVersion <= sighting.Version) is { } made && made.Id != sighting.Run);

    /// <summary>True when a sighting is of the state's disk, and contradicts its history.</summary>
    public static bool Contradicts(this Sighting sighting, SegmentState state) =>
        state.History is { } history && sighting.IsOf(state) && sighting.Contradicts(history);

    /// <summary>True when a configuration names a sighting's disk in either set.</summary>
    public static bool Names(this VolumeConfiguration configuration, Sighting sighting) =>
        configuration.Members.Concat(configuration.Next).Any(m => m.Disks.ElementAtOrDefault((int)sighting.Group) == sighting.Disk);

    /// <summary>The sightings after some states were heard. One that contradicts its disk stays, as the evidence against it.</summary>
    /// <param name="configuration">Disks that it does not name are left out.</param>
    public static List<Sighting> After(IEnumerable<Sighting> known, IEnumerable<SegmentState> states, VolumeConfiguration configuration)
    {
        List<Sighting> all = [.. known];
        foreach (var state in states)
        {
            int at = all.FindIndex(s => s.IsOf(state));
            if (Of(state) is not { } now)
            {
                continue;
            }

            if (at < 0)
            {
                all.Add(now);
            }
            else if (!all[at].Contradicts(state))
            {
                all[at] = now;
            }
        }

        return all.FindAll(configuration.Names);
    }

    public static VolumeConfiguration WithSightings(this VolumeConfiguration configuration, IEnumerable<Sighting> sightings)
    {
        var copy = configuration.Clone();
        copy.Seen.Clear();
        copy.Seen.AddRange(sightings);
        return copy;
    }
}
