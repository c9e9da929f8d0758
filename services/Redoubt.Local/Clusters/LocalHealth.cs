using System.Globalization;
using Redoubt.Control.Peers;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;
using static Redoubt.Local.Clusters.ClusterStatus;

namespace Redoubt.Local.Clusters;

/// <summary>Gathers the <see cref="ClusterHealth"/> of a local cluster from its processes' reports, and writes its message.</summary>
/// <param name="status">With all processes, and without a phase yet.</param>
/// <param name="inventory">What its storage holds.</param>
internal sealed class LocalHealth(ClusterStatus status, Inventory inventory)
{
    private readonly Member _primary = status.Processes[0];
    private readonly List<Member> _storage = [.. status.Processes.Where(process => process.Role == ProcessRoles.Storage)];

    /// <summary>The primary has been ready under this supervisor.</summary>
    public bool HasServed { get; init; }

    /// <summary>The volume waits for its first configuration, which needs every copy.</summary>
    public bool NeedsAllCopies { get; init; }

    /// <summary>The storage processes that run, but that the primary cannot reach.</summary>
    public IReadOnlyList<string> CutOff { get; init; } = [];

    /// <summary>Why the gateway serves no clients; null: it does, or there is none.</summary>
    public string? GatewayProblem { get; init; }

    private bool Sleeps => _primary.State == ProcessStates.Sleeping;

    private bool Serves => Sleeps || _primary.State == ProcessStates.Ready;

    private IEnumerable<Segment> Segments => _storage.SelectMany(copy => copy.Segments ?? []);

    public ClusterStatus Judged()
    {
        var (phase, reason) = new ClusterHealth
        {
            Serves = Serves,
            Failure = Failure(),
            Outage = Outage(),
            Impairment = Join(Impairment(), inventory.Pages?.Shortage, inventory.Shortage, Replicas(), GatewayProblem),
            Mode = Sleeps ? ClusterPhases.Sleeping : null,
        }.Judge();

        // During a start, a shard without a holder is reported only once all copies answer.
        bool showsShortage = phase switch
        {
            ClusterPhases.Starting => inventory.Pages is { FewestServing: 0, AllAnswer: true },
            _ => phase is ClusterPhases.Failed or ClusterPhases.Unavailable && reason != inventory.Pages?.Shortage,
        };
        string? message = reason ?? (Serves ? Join(Following(), _primary.Message, Copying(), ArchiveProblem()) : Progress());
        return status with { Phase = phase, Message = Join(message, showsShortage ? inventory.Pages?.Shortage : null, status.Message) };
    }

    private static string? Join(params IEnumerable<string?> parts) =>
        string.Join("; ", parts.Where(part => !string.IsNullOrEmpty(part))) is [_, ..] text ? text : null;

    private static string WithMessage(string subject, string? message) => message is null ? subject : $"{subject}: {message}";

    /// <summary>Processes with their messages. Those with the same message are named together.</summary>
    public static string? Reasons(IEnumerable<Member> members, string verb = "") => Join(members.GroupBy(member => member.Message)
        .Select(same => $"{string.Join(", ", same.Select(member => member.Name))}{verb}: {same.Key?.TrimEnd('.')}"));

    private List<string> Down() =>
    [
        .. from copy in _storage
           where copy.State != ProcessStates.Ready
           let why = copy.Disk is { State: DiskStates.Full } ? copy.Disk.Message : copy.Message
           select why is null ? copy.Name : $"{copy.Name} ({why})",
        .. CutOff.Select(name => $"{name} ({StatusReader.Unreached})"),
    ];

    private string? Failure()
    {
        var failed = _storage.FindAll(copy => copy.CannotStart);
        if (!Serves && _storage.Count - failed.Count < (NeedsAllCopies ? status.Copies : status.WriteQuorum))
        {
            return Reasons(failed, " cannot start");
        }

        return _primary.State is ProcessStates.Failed or ProcessStates.Fenced
            ? $"{_primary.Name} is {_primary.State}: {_primary.Message ?? "see its log"}"
            : null;
    }

    /// <summary>Why the cluster cannot serve clients, although no process has failed for good; null if there is no such cause.</summary>
    private string? Outage()
    {
        var down = Down();
        bool lacksQuorum = _storage.Count - down.Count < status.WriteQuorum;
        string needed = Plural.Of(status.WriteQuorum, "copy", "copies"), names = string.Join(", ", down);
        bool isRestoring = _storage.Exists(copy => copy.Seeding is not null);
        return Serves switch
        {
            true when lacksQuorum => $"{(Sleeps ? null : _primary.Message) ?? $"commits wait for {needed}"}; down: {names}",
            true when inventory.Pages is { FewestServing: 0, Shortage: { } shortage } => shortage,
            true when Sleeps && GatewayProblem is not null => $"the database sleeps, and {Join(Impairment(), GatewayProblem)}",
            false when lacksQuorum && HasServed && !isRestoring => $"no write quorum: a commit needs {needed}; down: {names}; {Doing()}",
            false when _primary.State is ProcessStates.Stopped or ProcessStates.Isolated or ProcessStates.Unresponsive => Progress(),
            _ => null,
        };
    }

    /// <summary>The most serious problem of the primary or the storage copies; null if there is none.</summary>
    private string? Impairment()
    {
        var incomplete =
            from copy in _storage
            from segment in copy.Segments ?? []
            where segment.State != SegmentStates.Complete
            select WithMessage($"{copy.Name} is {segment.State} in group {segment.Group}", segment.Message);
        string?[] worstFirst =
        [
            _primary.StandbyProblem is null ? null : _primary.Message ?? _primary.StandbyProblem,
            _primary.Follows?.Superseded is { } gone ? $"{gone}; follow that volume with a new cluster (./redoubt restore --follow)" : null,
            Down() is [_, ..] down ? $"down: {string.Join(", ", down)}" : null,
            .. incomplete,
            .. _storage.Where(copy => copy.Disk?.Message is not null).Select(copy => $"{copy.Name}: {copy.Disk!.Message}"),
            Segments.Any(segment => segment.Hydrating?.Problem is not null) ? Copying() : null,
            status.Peer is { Role: PeerRoles.Diverged } peer
                ? $"its peer was promoted, and {peer.DescribeUnarrived()}; ./redoubt rejoin keeps them and makes it the standby"
                : null,
        ];
        return worstFirst.FirstOrDefault(problem => problem is not null);
    }

    private string? Replicas() => Join(
        from replica in status.Processes.Skip(1)
        where replica is { Role: ProcessRoles.Replica, State: not ProcessStates.Ready }
        select WithMessage($"{replica.Name} is {replica.State}", replica.Message));

    private string Doing() => _primary.Message ?? $"{_primary.Name} is {_primary.State}";

    private string? Progress() => Join(Reasons(_storage.Where(copy => copy.Message is not null)), Doing());

    private string? Following() => _primary.Follows is { } follows
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"follows {follows.Place}, {follows.LagMs / 1000.0:0.0} s behind it; read-only until it is promoted")
        : null;

    /// <summary>The progress of a restored cluster's hydration; null once it has all its pages.</summary>
    private string? Copying()
    {
        var reports = Segments.Select(segment => segment.Hydrating).OfType<HydrationReport>().ToList();
        long percent = 100 * reports.Sum(report => report.Pages) / Math.Max(1, reports.Sum(report => report.Of));
        string? stalled = reports.Find(report => report.Problem is not null) is { } stuck ? $"stalled: {stuck.Problem}" : null;
        return reports.Count == 0 ? null : Join($"copying pages from the restore source: {percent} %", stalled);
    }

    private string? ArchiveProblem()
    {
        var archives = Segments.Select(segment => segment.Archive).OfType<ArchiveState>().ToList();
        return archives switch
        {
            _ when archives.Find(each => each.Problem is not null) is { } stalled => $"nothing is archived: {stalled.Problem}",
            _ when archives.Find(each => each.Window?.Problem is not null) is { } flawed =>
                $"the archive is not fully restorable: {flawed.Window!.Problem}",
            _ when archives.Exists(each => each.Window is { To: null }) =>
                "nothing can be restored from the archive yet: it has no base backup",
            _ when archives.Exists(each => each.Window is { BaseConfirmed: false }) => "the newest base backup is not confirmed yet",
            _ => null,
        };
    }
}
