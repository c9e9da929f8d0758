using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Advice;

/// <summary>Judges a cluster's health, and advises what to do about each problem.</summary>
internal sealed class Verdict
{
    /// <summary>A replica that lags more is reported. It is the threshold of the alert RedoubtReplicaLags.</summary>
    private const double MostLagMs = 10_000;

    private readonly ClusterView _cluster;
    private readonly CommandStyle _style;
    private readonly string _name, _phase;
    private readonly List<MemberView> _storage, _incomplete;

    private Verdict(ClusterView cluster, CommandStyle style)
    {
        _cluster = cluster;
        _style = style;
        _name = style.Cluster;
        _phase = cluster.Phase.Split(':')[0];
        _storage = [.. cluster.Members.Where(member => member.Role == ProcessRoles.Storage)];
        _incomplete = _storage.FindAll(copy => copy.State is not (SegmentStates.Complete or ProcessStates.Ready));
    }

    private int Complete => _storage.Count - _incomplete.Count;

    /// <summary>Returns at least one finding. The first is the verdict, and none has a higher severity.</summary>
    public static IReadOnlyList<Finding> Of(ClusterView cluster, CommandStyle style, RecentLoad load) =>
        new Verdict(cluster, style).Findings(load);

    private static string Sentence(string text, string? reason = null) =>
        string.IsNullOrWhiteSpace(reason) ? $"{text.TrimEnd('.')}." : $"{text}: {reason.TrimEnd('.')}.";

    private static string List(List<string> names) => names.Count == 1 ? names[0] : $"{string.Join(", ", names[..^1])} and {names[^1]}";

    private static bool IsCatchingUp(MemberView copy) =>
        copy.State is SegmentStates.Repairing or ProcessStates.Restoring || copy is { State: SegmentStates.Behind, Message: null };

    private List<Finding> Findings(RecentLoad load)
    {
        if (_phase == ClusterPhases.Stopped)
        {
            return [new(Severity.Notice, $"{_name} is stopped.", "Its data is kept. Start it:", "start")];
        }

        bool hasLostQuorum = HasLostQuorum();
        bool serves = !hasLostQuorum && _phase is ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Degraded
            or ClusterPhases.Following or ClusterPhases.Importing;
        List<Finding> found = [.. serves ? Members() : [hasLostQuorum ? CannotCommit() : NotServing()], .. Disks()];
        if (_phase == ClusterPhases.Degraded && found.Count == 0)
        {
            found.Add(new(Severity.Warning, Sentence($"{_name} serves, but is degraded", _cluster.Message), "See its status:", "status"));
        }

        if (_cluster.UnattendedSince is { } since)
        {
            found.Insert(serves ? 0 : 1, Unattended(since));
        }

        found.AddRange([.. serves ? ClientFindings.Of(_name, _cluster, load) : [], .. Backups(), .. Streams()]);
        found.AddRange(Unknowns().Where(_ => serves).Select(reason =>
            new Finding(Severity.Notice, Sentence($"{_name} serves, but not everything about it is known", reason))));
        found.AddRange(_cluster.Warnings.Select(text => new Finding(Severity.Warning, Sentence(text), "The status has more:", "status")));

        // If the cluster serves, the worst finding comes first. If it does not, that fact stays first, and gets the worst severity.
        found = serves ? [.. found.OrderByDescending(finding => finding.Severity)]
            : [found[0] with { Severity = found.Max(finding => finding.Severity) }, .. found.Skip(1)];
        return
        [
            .. found.Count > 0 ? found : [AllIsWell()],
            .. _cluster.Activities.Select(text => new Finding(Severity.Notice, Sentence(text))),
        ];
    }

    private Finding AllIsWell()
    {
        string doing = _phase switch
        {
            ClusterPhases.Sleeping => "sleeps until a client connects",
            ClusterPhases.Importing => "serves reads during its import",
            _ when _phase == ClusterPhases.Following || !_cluster.Members.Any(member => member.Role == ProcessRoles.Primary) =>
                "serves reads as a standby cluster",
            _ => "is ready",
        };
        string copies = _cluster.Copies == 1 ? "its only copy of storage is" : $"all {_cluster.Copies} copies of storage are";
        return new(Severity.Good, $"All is well: {_name} {doing}, and {copies} complete.");
    }

    private Finding Unattended(DateTimeOffset since)
    {
        string time = since.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        return new(
            Severity.Warning,
            $"No operator has looked after {_name} since {time} UTC, so its status may be old and nothing fails over.",
            "Check that the operator runs and watches this namespace, and read its log.");
    }

    private IEnumerable<string> Unknowns()
    {
        if (_cluster.IsOutdated)
        {
            yield return "the operator has not reported on the last change of its spec";
        }

        if (_storage.Count < _cluster.Copies)
        {
            yield return $"the status has only {_storage.Count} of its {_cluster.Copies} copies of storage";
        }

        if (_cluster.StreamsProblem is not null)
        {
            yield return "you may not list its change streams";
        }

        if (_cluster.Archive is { FromLsn: null, Problem: null })
        {
            yield return "its archive has not reported what can be restored";
        }

        if (_cluster.History is { Window: not null, IsReported: false })
        {
            yield return "too few copies of storage report the history window";
        }
    }

    /// <summary>The copies decide, whatever the phase: a primary that waits for them is also starting or recovering.</summary>
    private bool HasLostQuorum()
    {
        bool isDown = _phase is ClusterPhases.Unavailable or ClusterPhases.Failed;
        int expected = isDown ? 0 : _incomplete.Count(IsExpected);
        return _incomplete.Count > expected && Complete + expected < _cluster.WriteQuorum;
    }

    /// <summary>Whether an incomplete copy is catching up or starting, or the cluster's phase explains its missing pod.</summary>
    private bool IsExpected(MemberView copy) => IsCatchingUp(copy) || copy.State == ProcessStates.Starting
        || (copy.State is SegmentStates.Missing or ProcessStates.Stopping
            && _phase is ClusterPhases.Creating or ClusterPhases.Waiting or ClusterPhases.Restoring or ClusterPhases.Deleting);

    private Finding CannotCommit() => Repair(
        Severity.Critical,
        $"{_name} cannot commit: {Complete} of {_cluster.Copies} copies of storage {(Complete == 1 ? "is" : "are")} complete, "
        + $"and a commit needs {_cluster.WriteQuorum}.");

    private Finding NotServing() => _phase switch
    {
        ClusterPhases.Unavailable or ClusterPhases.Failed => Repair(
            Severity.Critical,
            Sentence($"{_name} {(_phase == ClusterPhases.Failed ? "has failed" : "is unavailable")}", _cluster.Message),
            _cluster.Members.FirstOrDefault(member =>
                member.Role is ProcessRoles.Primary or ProcessRoles.Gateway
                && member.State is not (ProcessStates.Ready or ProcessStates.Sleeping))),
        ClusterPhases.Waiting => new(Severity.Warning, Sentence($"{_name} cannot start", _cluster.Message), "See its status:", "status"),
        _ => new(
            Severity.Notice,
            Sentence($"{_name} is {(_phase == ClusterPhases.Creating ? "being created" : _phase.ToLowerInvariant())}", _cluster.Message),
            "If that does not end by itself, the logs say why:",
            "logs"),
    };

    private IEnumerable<Finding> Members()
    {
        if (_incomplete.Count > 0)
        {
            string state = _incomplete switch
            {
                var all when all.TrueForAll(IsCatchingUp) => "catching up",
                var all when all.Exists(copy => IsCatchingUp(copy) || copy.State == SegmentStates.Behind) => "incomplete",
                _ => "down",
            };
            string who = LostZone() is { } zone ? $"Zone {zone} is"
                : $"{List(_incomplete.ConvertAll(copy => copy.Name))} {(_incomplete.Count == 1 ? "is" : "are")}";
            string spare = Complete == _cluster.WriteQuorum ? ", with none to spare" : "";
            yield return Repair(
                Severity.Warning, $"{who} {state}; {_name} still serves, on {Complete} of {_cluster.Copies} copies of storage{spare}.");
        }

        foreach (var member in _cluster.Members.Where(member => member.Role is ProcessRoles.Replica or ProcessRoles.Gateway))
        {
            if (member.State is not (ProcessStates.Ready or ProcessStates.Sleeping))
            {
                yield return Repair(Severity.Warning, Sentence($"{member.Name} is {member.State}", member.Message), member);
            }
            else if (member is { LagMs: > MostLagMs, AsOf: null } && _cluster.Members.Any(other => other.Role == ProcessRoles.Primary))
            {
                yield return Repair(Severity.Warning, $"{member.Name} is {(long)(member.LagMs / 1000)} s behind the primary.", member);
            }
        }
    }

    /// <summary>The name of a zone, if exactly its copies are incomplete and other zones have copies too; otherwise null.</summary>
    private string? LostZone() => _incomplete is [{ Zone: { } zone }, ..] && Complete > 0
        && _storage.Where(copy => copy.Zone == zone).SequenceEqual(_incomplete) ? zone : null;

    private Finding Repair(Severity severity, string sentence)
    {
        if (!_style.IsKubernetes && _incomplete.Find(copy => copy.State == ProcessStates.Stopped) is { } stopped)
        {
            bool isZone = stopped.Zone is not null && _storage.TrueForAll(copy => copy.Zone != stopped.Zone || copy.State == stopped.State);
            string target = isZone ? $"zone-{stopped.Zone}" : stopped.Name;
            return new(severity, sentence, "A drill has stopped it. Start it again:", "startProcess", target);
        }

        string advice = _style.IsKubernetes switch
        {
            _ when _incomplete.TrueForAll(IsCatchingUp) => "Storage repairs itself from the other copies. If that does not end, see:",
            true => "Check the nodes of the storage pods, and their logs:",
            false => "The log says why:",
        };
        return new(severity, sentence, advice, "storageLogs", _incomplete.FirstOrDefault()?.Name);
    }

    private Finding Repair(Severity severity, string sentence, MemberView? member) =>
        member is { State: ProcessStates.Stopped } && !_style.IsKubernetes
            ? new(severity, sentence, "A drill has stopped it. Start it again:", "startProcess", member.Name)
            : new(severity, sentence, "The log says why:", "logs", member?.Name);

    private IEnumerable<Finding> Disks() => _storage
        .Where(copy => copy.Disk?.State is DiskStates.Low or DiskStates.Tight or DiskStates.Full)
        .OrderBy(copy => copy.Disk!.Free).Take(1)
        .Select(copy => new Finding(
            copy.Disk!.State == DiskStates.Low ? Severity.Warning : Severity.Critical,
            Sentence($"{copy.Name} is short of disk space", copy.Disk.Message),
            _style.IsKubernetes ? "Raise spec.storage.size, or delete snapshots and branches that nobody needs."
                : "Free space on its disk, or delete snapshots and branches that nobody needs."));

    private IEnumerable<Finding> Backups()
    {
        if (_cluster.Archive?.Problem is { } problem)
        {
            yield return new(
                Severity.Warning, Sentence("Backups are at risk", problem), "Check the object store and its credentials:", "archiveStatus");
        }

        if (_cluster.History?.Message is { } message)
        {
            yield return new(Severity.Warning, Sentence("The history window is shorter than asked", message), "See the status:", "status");
        }
    }

    private IEnumerable<Finding> Streams() =>
        from stream in _cluster.Streams
        let isStuck = stream.State is StreamStates.Stopped or "Down"
            || (stream.State == StreamStates.Waiting && _phase != ClusterPhases.Sleeping)
        where isStuck || stream.SlotWarning is not null
        select new Finding(
            Severity.Warning,
            isStuck ? Sentence($"Stream {stream.Name} is {stream.State.ToLowerInvariant()}", stream.Message)
                : Sentence($"Stream {stream.Name} may lose its slot", stream.SlotWarning),
            "Its status has the details:",
            "streamStatus",
            stream.Name);
}
