using Grpc.Core;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// The one source of a volume's configurations, which list the disks that vote (docs/decisions/0115). It runs in the operator, or in the
/// supervisor of a local cluster. It creates the volume, and replaces lost, moved and older disks. Its stored record has the newest
/// configuration, and the <see cref="Sightings"/> of each disk. Commits and recoveries do not call it.
/// </summary>
public sealed class ConfigurationIssuer(string volume, VolumeShape shape, IConfigurationStore store)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Called with each configuration after it is stored and before any copy hears of it.</summary>
    public Action<VolumeConfiguration>? Issued { get; init; }

    public PageLayout? Layout { get; set; }

    /// <summary>Asks all processes, issues at most one configuration, and sends the record to those that lack it.</summary>
    /// <param name="targets">One process for each copy, plus the leaving processes that are being replaced.</param>
    /// <param name="mayCreate">Whether the volume has never had a database.</param>
    /// <exception cref="InvalidDataException">The record is damaged, or does not fit the volume.</exception>
    public async Task<IssuerRound> StepAsync(IReadOnlyList<StorageTarget> targets, bool mayCreate, CancellationToken cancellation)
    {
        // The record is read before the processes are asked. Otherwise answers that are older than the record could be taken for the state
        // of its configuration.
        var stored = await ReadAsync(cancellation).ConfigureAwait(false);
        var record = stored?.WithSightings([]);
        List<Sighting> seen = [.. stored?.Seen ?? []];
        var answers = await Task.WhenAll(targets.Select(t => AskAsync(t, null, cancellation))).ConfigureAwait(false);

        // Before anything is decided, a disk that a sighting contradicts is shown that evidence, so that it gives up its id. The peers that
        // have the evidence may not be able to reach it themselves.
        List<Sighting> evidence = [.. seen, .. SegmentsOf(answers).SelectMany(s => s.Seen)];
        answers = await CompareAsync(answers, s => evidence.Exists(e => e.Contradicts(s)), evidence, vouches: false, cancellation)
            .ConfigureAwait(false);
        var plan = new Reconfiguration(shape, answers) { Layout = Layout };
        if (plan.Next(record, mayCreate) is { } next
            && await store.TryReplaceAsync(record?.Generation ?? 0, next.WithSightings(seen), cancellation).ConfigureAwait(false))
        {
            record = next;
            Issued?.Invoke(next);
        }

        bool isRecorded = false;
        if (record is not null)
        {
            // Sends the configuration, with the members' addresses, to each process that lacks it.
            var located = plan.Locate(record);
            answers = await Task.WhenAll(answers.Select(a => a.State?.Segments.Any(s => Lacks(s, located)) == true
                ? AskAsync(a.Target, located, cancellation)
                : Task.FromResult(a))).ConfigureAwait(false);
            var now = SightingsOf(record, seen, [.. SegmentsOf(answers)]);
            isRecorded = now.SequenceEqual(seen)
                || await store.TryReplaceAsync(record.Generation, record.WithSightings(now), cancellation).ConfigureAwait(false);
            answers = await CompareAsync(
                answers, s => isRecorded && s.Unchecked && now.Exists(n => n.IsOf(s)), now, vouches: true, cancellation)
                .ConfigureAwait(false);
            plan = new Reconfiguration(shape, answers) { Layout = Layout };
        }

        bool[] members = [.. Enumerable.Range(0, shape.Copies).Select(copy => plan.IsMember(record, copy))];

        // The volume is settled if pages are assigned as wanted, and every process is a member that has the configuration, asks for no
        // newer one, and has checked its disk (or is leaving).
        bool isSettled = plan.HasLayout(record) && answers.All(a => isRecorded && members[a.Target.Copy] && a.State?.Segments.All(s =>
            !record.IsNewerThan(s.Configuration) && s.WantedGeneration == 0 && (!s.Unchecked || a.Target.IsLeaving)) == true);
        return new IssuerRound(record, members, isSettled);
    }

    private static IEnumerable<SegmentState> SegmentsOf((StorageTarget Target, ProcessState? State)[] answers) =>
        answers.SelectMany(a => a.State?.Segments ?? []);

    /// <summary>
    /// Updates the sightings. A disk is recorded for the first time only if V - Vw other members answer too, because they may have evidence
    /// against it.
    /// </summary>
    private List<Sighting> SightingsOf(VolumeConfiguration record, List<Sighting> seen, List<SegmentState> states)
    {
        var members = states.FindAll(s => new Quorum(record, shape, (int)s.Segment.Group).SeatOf(s.Disk).InMembers);
        return Sightings.After(seen.Select(Latest), states.Where(s => seen.Exists(known => known.IsOf(s)) || HasWitnesses(s)), record);

        // Members may have seen a silent disk further. Only the same run counts: another one may be that of a disk that was put back.
        Sighting Latest(Sighting known) => states.Exists(known.IsOf) ? known : members.SelectMany(member => member.Seen)
            .Where(s => (s.Group, s.Disk, s.Run) == (known.Group, known.Disk, known.Run)).Prepend(known).MaxBy(s => s.Version)!;

        bool HasWitnesses(SegmentState state) =>
            members.Count(m => m.Segment.Group == state.Segment.Group && m.Disk != state.Disk) >= shape.Copies - shape.WriteQuorum;
    }

    /// <summary>
    /// Asks some segments to compare their disks with sightings, and updates their answers. A process that fails counts as silent from then
    /// on.
    /// </summary>
    private static Task<(StorageTarget Target, ProcessState? State)[]> CompareAsync(
        (StorageTarget Target, ProcessState? State)[] answers, Func<SegmentState, bool> isAsked, List<Sighting> sightings, bool vouches,
        CancellationToken cancellation) => Task.WhenAll(answers.Select(async answer =>
    {
        var segments = answer.State?.Segments ?? [];
        try
        {
            for (int group = 0; group < segments.Count; group++)
            {
                var state = segments[group];
                if (isAsked(state))
                {
                    var request = new CompareDisksRequest { Segment = state.Segment, Vouches = vouches };
                    request.Seen.AddRange(sightings.Where(s => s.IsOf(state)));
                    using var call = answer.Target.Client.CompareDisksAsync(request, OptionsOf(cancellation));
                    segments[group] = await call.ResponseAsync.ConfigureAwait(false);
                }
            }

            return answer;
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return (answer.Target, null);
        }
    }));

    private static CallOptions OptionsOf(CancellationToken cancellation) =>
        new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation);

    /// <summary>Whether a segment has an older configuration, or lacks a member's address that is known here.</summary>
    private static bool Lacks(SegmentState state, VolumeConfiguration located) => located.IsNewerThan(state.Configuration)
        || located.Members.Any(m => m.Address.Length > 0 && state.Configuration.Members[(int)m.Copy].Address.Length == 0);

    private async Task<VolumeConfiguration?> ReadAsync(CancellationToken cancellation)
    {
        var record = await store.ReadAsync(cancellation).ConfigureAwait(false);
        try
        {
            record?.Validate(shape);
            return record;
        }
        catch (ArgumentException e)
        {
            throw new InvalidDataException($"{e.Message}; delete the membership record, and it is rebuilt from the copies", e);
        }
    }

    /// <summary>
    /// Asks a process for its state, and sends it a configuration if one is given. The state is null if the process does not answer, or
    /// belongs to another copy or volume.
    /// </summary>
    private async Task<(StorageTarget Target, ProcessState? State)> AskAsync(
        StorageTarget target, VolumeConfiguration? configuration, CancellationToken cancellation)
    {
        try
        {
            var options = OptionsOf(cancellation);
            using var call = configuration is null
                ? target.Client.GetProcessStateAsync(new ProcessStateRequest(), options)
                : target.Client.ConfigureAsync(new ConfigureRequest { Volume = volume, Configuration = configuration }, options);
            var state = await call.ResponseAsync.ConfigureAwait(false);
            bool fits = state.Index == target.Copy && state.Segments.Count == shape.Groups && state.Segments[0].Segment.Volume == volume;
            return (target, fits ? state : null);
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return (target, null);
        }
    }
}
