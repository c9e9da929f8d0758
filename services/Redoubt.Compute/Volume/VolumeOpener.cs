using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Volume;

/// <summary>
/// Opens a volume for writing: a new epoch granted by a write quorum of every group, the VDL recovered from those who granted it, everything above cut
/// off on a write quorum, and a write quorum complete up to it. Waits, and says for what, while too few segments answer.
/// </summary>
public sealed class VolumeOpener(VolumeShape shape, PgVersion version, IReadOnlyList<ISegment> segments, IVolumeOpenerEvents events, TimeProvider time)
{
    /// <summary>How long the loser of a race waits at first: opening takes a few calls, so most races end here.</summary>
    public static readonly TimeSpan FirstRaceDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>And at most.</summary>
    public static readonly TimeSpan LongestRaceDelay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>After it it is looked whether the copies get on: the one that has what they lack may have died. Longer than a copy waits for a peer that is silent.</summary>
    private static readonly TimeSpan CatchUpRound = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan WaitDelay = TimeSpan.FromMilliseconds(60);
    private readonly HashSet<ISegment> _cutOff = [];   // have log that the others cannot get from them: left out while there is a quorum without them
    private VolumeConfiguration? _configuration;  // the newest that was heard
    private ulong? _found;      // the highest epoch at the first look
    private string? _silence;   // why the last segment that did not answer did not

    /// <summary>Chance, by which waits are spread.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>The volume is known to have had a database: empty copies are lost disks, and are not opened as a new volume.</summary>
    public bool MustExist { get; init; }

    /// <summary>Who opens; it yields to a later primary of its cluster, even if it never had the volume.</summary>
    public WriterId? Writer { get; init; }

    /// <summary>The highest epoch that was asked for.</summary>
    public ulong HighestAsked { get; private set; }

    private ulong Generation => _configuration?.Generation ?? 0;

    /// <summary>Opens the volume; returns when it may be served.</summary>
    /// <param name="mine">The highest epoch that this writer asked for in an earlier life; 0: it had none. Who had the volume does not take it back from
    /// a newer writer: that would be a duel without end.</param>
    /// <exception cref="VolumeMismatchException">The segments hold another shape or version.</exception>
    /// <exception cref="TruncationRefusedException">A copy knows log to be durable that recovery would cut off.</exception>
    /// <exception cref="VolumeLostException">See <see cref="MustExist"/>.</exception>
    /// <exception cref="FencedException">A newer writer than <paramref name="mine"/>, or a later one than <see cref="Writer"/>, has the volume.</exception>
    public async Task<OpenedVolume> OpenAsync(ulong mine, CancellationToken cancellationToken)
    {
        HighestAsked = mine;
        _found = null;
        var races = new OpenBackoff(FirstRaceDelay, LongestRaceDelay, Random);
        while (true)
        {
            TimeSpan delay;
            try
            {
                var granted = await GainEpochAsync(mine, cancellationToken).ConfigureAwait(false);
                if (await RecoverAsync(granted.Epoch, granted.Views, cancellationToken).ConfigureAwait(false) is { } opened)
                {
                    return opened with { EpochBefore = _found ?? 0, Configuration = _configuration };
                }

                delay = WaitDelay * (1 + Random.NextDouble());
            }
            catch (StaleEpochException e)
            {
                delay = races.Next();
                events.Raced(e.Message);
            }

            await Task.Delay(delay, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<(ulong Epoch, GroupView[] Views)> GainEpochAsync(ulong mine, CancellationToken cancellationToken)
    {
        while (true)
        {
            _silence = null;
            var states = await AskAllAsync(segments, (s, ct) => s.GetStateAsync(_configuration, ct), CallTimeout, cancellationToken).ConfigureAwait(false);
            if (states.FirstOrDefault(s => (mine != 0 && s.State.Epoch > HighestAsked) || IsReplacedOn(s.State)) is { Segment: not null } newer)
            {
                throw new FencedException(mine, newer.State.Epoch, newer.Segment.Name);
            }

            RequireQuorumShape(states.Select(s => (s.Segment, s.State)));
            bool isQuorum = IsQuorum(states, out string missing) && HasAllIfRestored(states, segments.Count, ref missing);
            if ((isQuorum || states.Count == segments.Count) && MustExist && states.TrueForAll(s => Math.Max(s.State.Scl, s.State.Held) < VdlRecovery.FirstRecord))
            {
                // Before any grant, so that no epoch of an empty volume meets the disks when they are put back.
                missing = states.Count < segments.Count ? "the copies that answer are empty; start the others" : throw new VolumeLostException();
            }
            else if (isQuorum)
            {
                _found ??= states.Max(s => s.State.Epoch);
                ulong epoch = Math.Max(HighestAsked, states.Max(s => s.State.Epoch)) + 1;
                HighestAsked = epoch;
                var grants = await AskAllAsync(
                    [.. states.Where(IsMember).Select(s => s.Segment)], (s, ct) => s.OpenEpochAsync(epoch, Generation, ct), CallTimeout, cancellationToken).ConfigureAwait(false);
                if (IsQuorum(grants, out missing) && HasAllIfRestored(grants, states.Count(IsMember), ref missing))
                {
                    return (epoch, [.. Enumerable.Range(0, shape.Groups).Select(g => GroupView.Of(g, grants.Where(x => x.Segment.Group == g && IsMember(x))))]);
                }
            }

            _cutOff.Clear();
            events.WaitingForQuorum(missing);
            await Task.Delay(WaitDelay * (1 + Random.NextDouble()), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<OpenedVolume?> RecoverAsync(ulong epoch, GroupView[] views, CancellationToken cancellationToken)
    {
        if (views.FirstOrDefault(v => v.LacksDurableLog) is { } lacking)
        {
            events.WaitingForQuorum(
                $"group {lacking.Group}: WAL is durable up to {new Lsn(lacking.KnownEnd)}, but no segment that answers has more than {new Lsn(lacking.HighestEnd)}; start the others, or repair their disks");
            return null;
        }

        RecoveredEnd end;
        try
        {
            end = await FindEndAsync(epoch, views, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SegmentUnavailableException or InvalidDataException)
        {
            // Logs that do not fit each other are told to one whom a newer writer has overtaken: that has cut some of them since, and written on.
            events.WaitingForQuorum(e.Message);
            return null;
        }

        if (end.Vdl < VdlRecovery.FirstRecord)
        {
            end = MustExist ? throw new VolumeLostException() : RecoveredEnd.Nothing(shape.Groups);
        }

        events.Recovered(epoch, new Lsn(end.Vdl));
        ulong generation = Generation;
        var histories = new IReadOnlyList<Truncation>[shape.Groups];
        var cut = await AskAllAsync(
            [.. views.SelectMany(v => v.Members).Select(m => m.Segment)],
            (s, ct) => s.TruncateAsync(Cut(s.Group), views[s.Group].History, generation, ct),
            CallTimeout,
            cancellationToken).ConfigureAwait(false);
        if (!IsQuorum(cut, out string missing) || Generation != generation)
        {
            events.WaitingForQuorum(missing.Length > 0 ? missing : "the configuration has changed");
            return null;
        }

        for (int g = 0; g < shape.Groups; g++)
        {
            histories[g] = [.. views[g].History, Cut(g)];
        }

        var scls = cut.ToDictionary(c => c.Segment, c => c.State.Scl);
        bool? isComplete;
        do
        {
            isComplete = await CompleteQuorumAsync(epoch, end, cut, cancellationToken).ConfigureAwait(false);
        }
        while (isComplete is null && await IsMovingAsync(end, cut, scls, cancellationToken).ConfigureAwait(false));

        ulong xmin = cut.Select(c => c.State.ReplicasXmin).Where(x => x != 0).DefaultIfEmpty().Min();

        // A disk that was replaced since may be all that had some of this log.
        return isComplete == true && Generation == generation ? new OpenedVolume(epoch, end, histories) { ReplicasXmin = xmin } : null;

        Truncation Cut(int group) => new() { Epoch = epoch, Above = end.Vdl, GroupEnd = end.GroupEnds[group] };
    }

    private async Task<RecoveredEnd> FindEndAsync(ulong epoch, GroupView[] views, CancellationToken cancellationToken)
    {
        if (shape.Groups == 1)
        {
            return new RecoveredEnd(views[0].HighestEnd, 0, [views[0].HighestEnd]);
        }

        ulong known = views.Max(v => v.KnownVdl);
        var walks = views.Select(v => WalkOf(epoch, v, known, cancellationToken)).ToArray();
        try
        {
            var end = await VdlRecovery.WalkAsync(known, walks).ConfigureAwait(false);
            var last = views.SelectMany(v => v.Members).Where(m => m.State.RecordEnd == end.Vdl).Select(m => m.State.LastStart);
            return end with { LastStart = last.Append(end.LastStart).Max() };
        }
        finally
        {
            await Task.WhenAll(walks.Select(w => w.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
    }

    private static GroupWalk WalkOf(ulong epoch, GroupView view, ulong known, CancellationToken cancellationToken)
    {
        var member = view.MostComplete;
        return new GroupWalk(
            $"{member.Segment.Name} group {view.Group}",
            known,
            member.ValidEnd,
            member.Segment.FetchPositionsAsync(epoch, known, member.ValidEnd, cancellationToken));
    }

    /// <returns>False: nobody is left who could get there; null: it takes longer.</returns>
    private async Task<bool?> CompleteQuorumAsync(
        ulong epoch, RecoveredEnd end, List<(ISegment Segment, SegmentState State)> cut, CancellationToken cancellationToken)
    {
        using var enough = new CancellationTokenSource(CatchUpRound, time);
        using var caller = cancellationToken.UnsafeRegister(static e => ((CancellationTokenSource)e!).Cancel(), enough);
        var complete = cut.Where(c => c.State.Scl >= end.GroupEnds[c.Segment.Group]).Select(c => c.State).ToList();
        var pending = new List<Task<SegmentState>>();
        foreach (var (segment, state) in cut)
        {
            ulong target = end.GroupEnds[segment.Group];
            if (state.Scl >= target || IsComplete(segment.Group))
            {
                continue;
            }

            events.CatchingUp(segment.Name, segment.Group, new Lsn(state.Scl), new Lsn(target));
            pending.Add(segment.CatchUpAsync(epoch, target, enough.Token));
        }

        while (!Enumerable.Range(0, shape.Groups).All(IsComplete))
        {
            if (pending.Count == 0)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return enough.IsCancellationRequested ? null : false;
            }

            var done = await Task.WhenAny(pending).ConfigureAwait(false);
            pending.Remove(done);
            try
            {
                var state = await done.ConfigureAwait(false);
                Learn(state);
                if (state.Scl >= end.GroupEnds[(int)state.Segment.Group])
                {
                    complete.Add(state);
                }
            }
            catch (Exception e) when (e is SegmentUnavailableException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                if (!enough.IsCancellationRequested)
                {
                    events.WaitingForQuorum(e.Message);
                }
            }
        }

        // A slow copy goes on by gossip; its call is not waited for.
        foreach (var rest in pending)
        {
            _ = rest.ContinueWith(static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }

        return true;

        bool IsComplete(int group) => QuorumOf(group).IsMet(QuorumKind.Write, complete.Where(s => s.Segment.Group == group).Select(s => s.Vote));
    }

    /// <summary>Whether a write quorum is on its way to being complete.</summary>
    /// <remarks>
    /// Log that no quorum had may be on a copy that this writer reaches and the other copies do not, or on one that was replaced meanwhile: then it must be done
    /// without. Any quorum of the others has all that was acknowledged.
    /// </remarks>
    /// <param name="end">What they shall have.</param>
    /// <param name="cut">Who was cut, as they said then.</param>
    /// <param name="scls">What each had at the last look.</param>
    /// <param name="cancellationToken">Gives up.</param>
    private async Task<bool> IsMovingAsync(
        RecoveredEnd end, List<(ISegment Segment, SegmentState State)> cut, Dictionary<ISegment, ulong> scls, CancellationToken cancellationToken)
    {
        var now = await AskAllAsync([.. cut.Select(c => c.Segment)], (s, ct) => s.GetStateAsync(ct), CallTimeout, cancellationToken).ConfigureAwait(false);
        if (!IsQuorum(cut, out _))
        {
            return false;
        }

        var behind = now.Where(n => n.State.Scl < end.GroupEnds[n.Segment.Group]).ToList();
        bool isMoving = behind.Exists(n => n.State.State == SegmentStates.Repairing || n.State.Scl > scls[n.Segment]);
        if (!isMoving)
        {
            var stuck = behind.Select(n => n.Segment.Group).ToHashSet();
            _cutOff.UnionWith(now.Except(behind).Select(n => n.Segment).Where(s => stuck.Contains(s.Group)));
        }

        now.ForEach(n => scls[n.Segment] = n.State.Scl);
        return isMoving;
    }

    /// <summary>Asks all at once. Waits for all up to the time limit, but for stragglers only briefly once every group has a write quorum.</summary>
    private async Task<List<(ISegment Segment, SegmentState State)>> AskAllAsync(
        IReadOnlyList<ISegment> whom, Func<ISegment, CancellationToken, Task<SegmentState>> ask, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var caller = cancellationToken.UnsafeRegister(static t => ((CancellationTokenSource)t!).Cancel(), timeout);
        var calls = whom.Select(async s => (Segment: s, State: await ask(s, timeout.Token).ConfigureAwait(false))).ToList();
        var answers = new List<(ISegment, SegmentState)>();
        StaleEpochException? stale = null;
        while (calls.Count > 0)
        {
            var done = await Task.WhenAny(calls).ConfigureAwait(false);
            calls.Remove(done);
            try
            {
                var answer = await done.ConfigureAwait(false);
                Learn(answer.State);
                answers.Add(answer);
                if (IsQuorum(answers, out _) && !answers.Exists(a => a.Item2.AwaitsAll))
                {
                    timeout.CancelAfter(TimeSpan.FromMilliseconds(50));
                }
            }
            catch (StaleEpochException e)
            {
                stale = e;
            }
            catch (Exception e) when (e is SegmentUnavailableException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                events.NoAnswer(e.Message);

                // That a process does not listen is part of every start, and adds nothing to its being silent.
                _silence = e is SegmentUnavailableException && !RpcErrors.IsNotListening(e.InnerException) ? e.Message : _silence;
            }
        }

        cancellationToken.ThrowIfCancellationRequested();

        // A DNS server that is down makes a lookup outlast the call, which then has no error to tell.
        if (timeout.IsCancellationRequested && whom.FirstOrDefault(s => s.HostName is not null && !answers.Exists(a => a.Item1 == s)) is { } named)
        {
            _silence ??= $"no answer from {named.HostName}; check DNS and network policies";
        }

        return stale is null || IsQuorum(answers, out _) ? answers : throw stale;
    }

    private void Learn(SegmentState state)
    {
        _configuration = state.Configuration.IsNewerThan(_configuration) ? state.Configuration : _configuration;
        foreach (var segment in segments)
        {
            segment.Follow(state.Configuration);
        }
    }

    private bool IsReplacedOn(SegmentState state) => Writer?.IsReplacedBy(WriterId.Parse(state.Writer)) == true;

    private Quorum QuorumOf(int group) => new(_configuration, shape, group);

    /// <summary>False: its vote does not count, or the others must do without it.</summary>
    private bool IsMember((ISegment Segment, SegmentState State) answer) =>
        !_cutOff.Contains(answer.Segment) && QuorumOf(answer.Segment.Group).SeatOf(answer.State.Vote).Counts;

    private bool IsQuorum(IReadOnlyList<(ISegment Segment, SegmentState State)> answers, out string missing)
    {
        for (int g = 0; g < shape.Groups; g++)
        {
            var quorum = QuorumOf(g);
            var ofGroup = answers.Where(a => a.Segment.Group == g).ToList();
            int have = quorum.Count(ofGroup.Where(IsMember).Select(a => a.State.Vote)), need = quorum.Needed(QuorumKind.Recovery);
            if (have < need)
            {
                string silent = string.Join(", ", segments.Where(s => s.Group == g && !answers.Any(a => a.Segment == s)).Select(s => s.Name));
                var learners = ofGroup.Where(a => a.State.Vote is null).OrderBy(a => a.Segment.Name, StringComparer.Ordinal)
                    .GroupBy(a => WhyNoVote(a.State), a => a.Segment.Name).Select(names => $"; {string.Join(", ", names)}: {names.Key}");
                missing = string.Create(CultureInfo.InvariantCulture, $"group {g}: {have} of {Plural.Of(shape.Copies, "segment")} available, {need} needed")
                    + (silent.Length == 0 ? "" : $"; unreachable: {silent}{(_silence is null ? "" : $" ({_silence})")}") + string.Concat(learners);
                return false;
            }
        }

        missing = string.Empty;
        return true;
    }

    /// <summary>Disks that were put back may be of different ages, and a quorum of the older ones would cut off the others' WAL.</summary>
    private bool HasAllIfRestored(List<(ISegment Segment, SegmentState State)> answers, int asked, ref string missing)
    {
        if (answers.Exists(a => a.State.AwaitsAll)
            && (answers.Count < asked || answers.Exists(a => a.State.Unchecked || a.State.Membership != Generation)))
        {
            missing = "the storage disks were put back, and every copy must answer once; start them all";
            return false;
        }

        return true;
    }

    private static string WhyNoVote(SegmentState state) =>
        state.Configuration is null ? "no configuration yet"
        : state.Abandoned ? "its disk is from before the volume was restored; to go back to it, put back or empty all the others"
        : state.FormerMember ? "its disk was put back or replaced; start the other copies, or give a lost one an empty disk"
        : state.Unchecked ? "just started, and waits for other copies to confirm that its disk is current"
        : "not a member yet";

    private void RequireQuorumShape(IEnumerable<(ISegment Segment, SegmentState State)> states)
    {
        foreach (var (segment, s) in states)
        {
            if (s.Copies != 0 && (s.Copies != shape.Copies || s.WriteQuorum != shape.WriteQuorum || s.ReadQuorum != shape.ReadQuorum || s.Groups != shape.Groups))
            {
                throw new VolumeMismatchException(
                    $"{segment.Name} holds a volume of {Plural.Of(s.Copies, "copy", "copies")} with quorums {s.WriteQuorum}/{s.ReadQuorum} in {Plural.Of(s.Groups, "group")}, but {shape} is configured; these are fixed when a volume is created.");
            }

            if (s.PgVersion != 0 && s.PgVersion != (uint)version)
            {
                throw new VolumeMismatchException(
                    $"{segment.Name} holds a volume of PostgreSQL {s.PgVersion}, but version {(int)version} is configured; the version is fixed when a volume is created.");
            }
        }
    }
}
