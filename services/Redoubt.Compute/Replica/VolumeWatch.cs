using Grpc.Core;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>
/// Storage as a replica knows it: asks all copies a few times a second how far they are, and tells them from where on this replica reads, so that they keep
/// those versions. Decides where pages are read [I].
/// </summary>
/// <remarks>
/// A hole in the replica's files is the same at every LSN from the read point, or from its mark if that is later, to the replay's: redo reads every page that it
/// changes, and marks every page that it skips. Any LSN between them is right. One that was applied a moment ago is cheapest. One beyond the replay
/// would show readers a page of their future; one that is moved back, a page that storage may have collected.
/// </remarks>
public sealed class VolumeWatch : IReadTargets, IAsyncDisposable
{
    private const int MostPending = 256;
    private const int MostSkippedLooks = 3;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StragglerPatience = TimeSpan.FromMilliseconds(30);

    private readonly Lock _gate = new();
    private readonly ComputeOptions _options;
    private readonly WatchedCopy[][] _copies;
    private readonly GroupPosition[] _points;
    private readonly ulong[] _highestMarks;
    private readonly Queue<GroupPosition>[] _pending;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<string> _tooLate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _looking = Task.CompletedTask;
    private ulong _replayed;
    private ulong _replayedAtLook;
    private ulong _deliveredEpoch;
    private volatile int _skippedLooks;

    public VolumeWatch(ComputeOptions options, IReadOnlyList<StorageProcess> processes)
    {
        _options = options;
        _copies = [.. Enumerable.Range(0, options.Shape.Groups).Select(g =>
            processes.Select(p => new WatchedCopy(new GrpcSegment(p, options.Volume, g, options.Shape, options.PgVersion, options.Name))).ToArray())];
        _points = new GroupPosition[_copies.Length];
        _highestMarks = new ulong[_copies.Length];
        _pending = [.. _copies.Select(_ => new Queue<GroupPosition>())];
    }

    public int Groups => _copies.Length;

    public int Copies => _options.Shape.Copies;

    /// <inheritdoc/>
    public ulong Epoch { get; private set; }

    /// <summary>Null where every record is replayed.</summary>
    internal SkipMarks? Marks { get; set; }

    /// <summary>Null unless <see cref="KeepToOneHistory"/> was called.</summary>
    internal HistoryWatch? History { get; private set; }

    /// <summary>The highest VDL that a copy has heard of.</summary>
    public ulong Vdl { get; private set; }

    /// <summary>The oldest transaction that matters to the replica's queries, which the primary shall keep rows for; 0: none.</summary>
    public ulong Xmin
    {
        get;
        set
        {
            if (field != value)
            {
                field = value;
                _wanted.TrySetResult();
            }
        }
    }

    /// <summary>True while every copy says that it has had no writer for a while: the primary sleeps, or is down.</summary>
    public bool IsIdle => _copies.All(g => g.All(c => c.IsHeard && c.State!.Idle));

    /// <summary>Some copy of every group keeps versions from there on; or, of the snapshot that this replica shows, there.</summary>
    public ulong Horizon => _copies.SelectMany(Holders).Max(h => h.Where(c => c.IsHeard).Select(c => c.Horizon).DefaultIfEmpty().Min());

    /// <summary>Some copy of every group keeps the log from there on.</summary>
    public ulong LogStart => _copies.Max(g => g.Where(c => c.IsHeard).Select(c => c.State!.LogStart).DefaultIfEmpty().Min());

    /// <summary>Whether enough copies of every group answer for this replica to commit as the primary.</summary>
    public bool HearsWriteQuorum => _copies.All(g => g.Count(c => c.IsHeard) >= _options.Shape.WriteQuorum);

    /// <summary>No acknowledged record of group 0 ends above it, whatever the VDL says; null: too few copies can tell.</summary>
    public ulong? AcknowledgedAtMost =>
        _copies[0].Where(c => c.IsHeard && c.State!.Joined).ToArray() is var heard && heard.Length > Copies - _options.Shape.WriteQuorum
            ? heard.Max(c => c.State!.RecordEnd)
            : null;

    /// <summary>Completes, with the reason, when storage keeps no versions any more that this replica needs.</summary>
    public Task<string> TooLate => _tooLate.Task;

    /// <inheritdoc/>
    public Task WhenChanged
    {
        get
        {
            lock (_gate)
            {
                return _changed.Task;
            }
        }
    }

    /// <summary>End of the group's last durable record, as far as any copy knows.</summary>
    public ulong DurableEnd(int group) => _copies[group].Max(c => c.State?.GroupVdl ?? 0);

    /// <summary>By how much <see cref="DurableEnd"/> is older than usual, in ms.</summary>
    internal long SkippedMs => _skippedLooks * (long)LookEvery.TotalMilliseconds;

    /// <inheritdoc cref="WatchedCopy.NoteAwaited"/>
    internal void NoteAwaited(GrpcSegment segment) => _copies[segment.Group][segment.Copy].NoteAwaited();

    /// <summary>True only when every copy of some group says that its log begins after a position.</summary>
    public bool HasLost(Lsn position) => _copies.Any(g => g.All(c => c.IsHeard && c.State!.LogStart > position.Value));

    /// <summary>True only when no record that ends at or after a position was acknowledged before the copies answered.</summary>
    public bool EndsBefore(Lsn position) => _copies.All(g =>
        g.Count(c => c.IsHeard && c.State!.Joined) > Copies - _options.Shape.WriteQuorum
        && !g.Any(c => c.State?.RecordEnd >= position.Value));

    /// <summary>Whether a copy had the WAL that ends at a position when it last answered, or will get it.</summary>
    internal bool Keeps(GrpcSegment segment, ulong end) => _copies[segment.Group][segment.Copy].State?.LogStart < end;

    /// <summary>Call it before the first look. A copy then counts as heard only while it has the history that was read so far.</summary>
    internal HistoryWatch KeepToOneHistory() => History = new HistoryWatch(
        _options.Shape, [.. _copies.Select(g => g.Select(c => (ILogSource)c.Segment).ToArray())], TimeProvider.System, _stop.Token);

    /// <summary>Reads begin at an LSN: the bootstrap's.</summary>
    public void Begin(IReadOnlyList<GroupPosition> points)
    {
        lock (_gate)
        {
            points.ToArray().CopyTo(_points, 0);
            _replayed = points[0].At;
        }

        History?.Begin(points[0].At);
        _looking = Task.Run(LookOnAsync, CancellationToken.None);
    }

    /// <summary>Everything up to there is replayed.</summary>
    public void Replayed(ulong lsn)
    {
        lock (_gate)
        {
            _replayed = Math.Max(_replayed, lsn);
            for (int g = 0; g < _points.Length; g++)
            {
                while (_pending[g].TryPeek(out var next) && next.At <= _replayed)
                {
                    _points[g] = _pending[g].Dequeue();
                }
            }
        }
    }

    /// <inheritdoc/>
    public GroupPosition ReadPoint(int group)
    {
        lock (_gate)
        {
            return _points[group];
        }
    }

    /// <inheritdoc/>
    public GroupPosition ReadPoint(int group, ReadOnlySpan<byte> keys, ulong atLeast)
    {
        // A page's LSN ends a record of its group. For another fork it is any record's, so that read waits for the read point.
        bool isGroupsRecord = _points.Length == 1 || PageKey.Read(keys).Fork == Fork.Main;
        ulong mark = Math.Max(Marks?.Highest(keys) ?? 0, isGroupsRecord ? atLeast : 0);
        lock (_gate)
        {
            _highestMarks[group] = Math.Max(_highestMarks[group], mark);
            return mark > _points[group].At ? new GroupPosition(mark, mark) : _points[group];
        }
    }

    /// <summary>A copy has sent its group's durable log up to there, the newest of it written in that epoch. Marks are soon beyond what the copies last said of themselves.</summary>
    public void Delivered(GrpcSegment segment, ulong end, ulong epoch)
    {
        lock (_gate)
        {
            _copies[segment.Group][segment.Copy].Delivered = end;
            _deliveredEpoch = Math.Max(_deliveredEpoch, epoch);
        }

        _wanted.TrySetResult();
    }

    /// <inheritdoc/>
    public List<ReadTarget> Candidates(int group, GroupPosition readPoint)
    {
        // A primary may have woken without writing anything, and a read needs its epoch.
        _wanted.TrySetResult();
        var found = new List<ReadTarget>(Copies);
        foreach (var copy in _copies[group])
        {
            if (copy.IsHeard && Math.Max(copy.State!.Scl, copy.Delivered) >= readPoint.GroupEnd && copy.Horizon <= readPoint.At)
            {
                var target = ReadTarget.Of(copy.Segment, copy.Latency, copy.State.Applied, readPoint);
                found.Add(target with { Holds = copy.State.Pages(), IsInZone = IsInZone(copy.Segment) });
            }
        }

        ReadOrder.Sort(found);
        return found;
    }

    /// <summary>The copy from which a group's log may be followed; null: none answers.</summary>
    /// <param name="group">The group.</param>
    /// <param name="after">How many failed one after the other.</param>
    public GrpcSegment? LogSource(int group, int after)
    {
        // A stream has broken: its copy may have restarted.
        _wanted.TrySetResult();
        return LogSources(group) is { Count: > 0 } heard ? heard[(int)((uint)after % (uint)heard.Count)].Segment : null;
    }

    /// <summary>A complete copy in this zone that can go on from a position in place of one outside it; null: there is none.</summary>
    internal GrpcSegment? NearerThan(GrpcSegment source, ulong position) => IsInZone(source) ? null : LogSources(source.Group)
        .Find(c => IsInZone(c.Segment) && c.State!.State == SegmentStates.Complete && Keeps(c.Segment, position))?.Segment;

    /// <summary>Those in this zone come first. Replicas spread over equal copies by their names.</summary>
    private List<WatchedCopy> LogSources(int group)
    {
        int first = _options.Name.Sum(c => c) % Copies;
        return [.. _copies[group][first..].Concat(_copies[group][..first]).Where(c => c.IsHeard).OrderBy(c => !IsInZone(c.Segment))];
    }

    private bool IsInZone(GrpcSegment segment) => _options.Zone.Is(segment.Zone);

    /// <summary>Whether a copy does not answer while another one of its group does.</summary>
    public bool IsLost(GrpcSegment segment) => !_copies[segment.Group][segment.Copy].IsHeard && _copies[segment.Group].Any(c => c.IsHeard);

    /// <summary>Asks all copies once; slow ones are not waited for.</summary>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="wantsCheckpoint">Has the primary make a checkpoint, if there is one.</param>
    /// <param name="wantsSnapshot">Has it log a <see cref="StandbySnapshot"/>.</param>
    public async Task LookAsync(CancellationToken cancellationToken, bool wantsCheckpoint = false, bool wantsSnapshot = false)
    {
        ulong readPoint, epoch;
        ulong[] marks;
        lock (_gate)
        {
            readPoint = _points.Min(p => p.At);
            (marks, epoch) = ([.. _highestMarks], Math.Max(Epoch, _deliveredEpoch));
        }

        AttendRequest RequestTo(GrpcSegment segment) => new()
        {
            Segment = segment.Id,
            Replica = _options.Name,
            ReadPoint = readPoint,
            DurableEnd = _copies[segment.Group][segment.Copy].IsHeard ? marks[segment.Group] : 0,
            Run = segment.Run,
            DurableEpoch = epoch,
            Xmin = Xmin,
            Moment = _options.AsOf?.Lsn?.Value ?? 0,
            WantsCheckpoint = wantsCheckpoint && segment.Group == 0,
            WantsStandbySnapshot = wantsSnapshot && segment.Group == 0,
        };

        var newest = History?.Newest;
        var calls = _copies.SelectMany(g => g).Select(c => AskAsync(c, RequestTo(c.Segment), cancellationToken)).ToList();
        var all = Task.WhenAll(calls);
        _ = History?.JudgeAsync(newest, all);
        while (calls.Count > 0 && _copies.Any(g => g.Count(c => c.IsHeard) < _options.Shape.ReadQuorum))
        {
            await Task.WhenAny(calls).ConfigureAwait(false);
            calls.RemoveAll(c => c.IsCompleted);
        }

        await Task.WhenAny(all, Task.Delay(StragglerPatience, cancellationToken)).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
        {
            var states = _copies.SelectMany(g => g).Where(c => c.IsHeard).Select(c => c.State!).Where(s => s.Truncations.Any(t => t.Epoch == s.Epoch)).ToArray();
            Epoch = Math.Max(Epoch, states.Select(s => s.Epoch).DefaultIfEmpty().Max());
            Vdl = Math.Max(Vdl, states.Select(s => s.Vdl).DefaultIfEmpty().Max());
            _changed.TrySetResult();
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Asks whether a write quorum of every group answers now. <see cref="HearsWriteQuorum"/> may be seconds old.</summary>
    internal async Task<bool> ReachesWriteQuorumAsync()
    {
        var reached = await Task.WhenAll(_copies.Select(group => QuorumProbe.IsMetAsync(
            [.. group.Select(c => c.Segment)],
            ConfigurationRules.Newest(group.Select(c => c.State).OfType<SegmentState>()),
            _options.Shape,
            CallTimeout))).ConfigureAwait(false);
        return !reached.Contains(false);
    }

    /// <summary>An LSN of the volume as every group has it.</summary>
    /// <returns>Null when too few copies can tell.</returns>
    public async Task<GroupPosition[]?> LocateAsync(ulong at, CancellationToken cancellationToken)
    {
        if (Groups == 1)
        {
            return [new GroupPosition(at, at)];
        }

        var points = await Task.WhenAll(_copies.Select(async group =>
        {
            var replies = await Task.WhenAll(group.Where(c => c.IsHeard).Select(c => LocateAsync(c, at, control: false, cancellationToken))).ConfigureAwait(false);
            LocateLsnReply[] answers = [.. replies.OfType<LocateLsnReply>()];
            var configuration = ConfigurationRules.Newest(group.Select(c => c.State).OfType<SegmentState>());

            // The group's last entry there is on a write quorum, so a read quorum has a copy that knows it.
            return new Quorum(configuration, _options.Shape, group[0].Segment.Group).IsMet(QuorumKind.Read, answers.Select(r => r.Vote))
                ? new GroupPosition(at, answers.Max(r => r.GroupEnd))
                : default;
        })).ConfigureAwait(false);
        return points.Any(p => p.At == 0) ? null : points;
    }

    /// <summary>From where on every copy that answers has page versions, WAL and counters.</summary>
    internal async Task<ulong> EarliestAsync(CancellationToken cancellationToken)
    {
        var asked = _copies.SelectMany(g => g).Where(c => c.IsHeard).Select(c => LocateAsync(c, Vdl, control: false, cancellationToken));
        var replies = await Task.WhenAll(asked).ConfigureAwait(false);
        return replies.OfType<LocateLsnReply>().Select(reply => Math.Max(reply.Oldest, reply.LogStart)).Append(Horizon).Max();
    }

    /// <summary>The counters at an LSN, the last online checkpoint among them; null when no copy can tell now.</summary>
    public async Task<ControlState?> ControlAsync(ulong at, CancellationToken cancellationToken)
    {
        foreach (var copy in _copies[0].Where(c => c.IsHeard && c.State!.Vdl >= at && c.State.RecordEnd >= Math.Min(at, c.State.GroupVdl)))
        {
            if (await LocateAsync(copy, at, control: true, cancellationToken).ConfigureAwait(false) is { Control.IsEmpty: false } reply
                && !Counters.AreStale(reply.Control.Span, reply.RecordEnd))
            {
                return ControlState.Decode(reply.Control.Span);
            }
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _looking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>For each shard, the copies of a group that hold it, or that have not said otherwise.</summary>
    private static IEnumerable<WatchedCopy[]> Holders(WatchedCopy[] group) =>
        Partitions.Shards.Select(shard => Array.FindAll(group, c => c.State?.Pages().Covers(shard) != false));

    private async Task<LocateLsnReply?> LocateAsync(WatchedCopy copy, ulong at, bool control, CancellationToken cancellationToken)
    {
        try
        {
            return await copy.Segment.Process.Snapshots.LocateLsnAsync(
                new LocateLsnRequest { Segment = copy.Segment.Id, Epoch = Epoch, Lsn = at, Control = control },
                deadline: DateTime.UtcNow + CallTimeout,
                cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <returns>Its answer, whether or not that counts; null: there is none.</returns>
    private async Task<SegmentState?> AskAsync(WatchedCopy copy, AttendRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await copy.Segment.Process.Client.AttendAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
            foreach (var each in _copies[copy.Segment.Group])
            {
                each.Segment.Follow(reply.State.Configuration);
            }

            if (History is null || await History.AdmitsAsync(copy.Segment.Copy, reply.State.Run, isBlank: Vdl < VdlRecovery.FirstRecord).ConfigureAwait(false))
            {
                copy.Heard(reply);
            }
            else
            {
                copy.IsGone();
            }

            return reply.State;
        }
        catch (RpcException)
        {
            copy.IsGone();
            return null;
        }
    }

    private async Task LookOnAsync()
    {
        try
        {
            while (true)
            {
                _wanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                await LookAsync(_stop.Token).ConfigureAwait(false);
                MoveOn();
                await FollowStalledReplayAsync().ConfigureAwait(false);
                History?.KeepLandmarks(_copies.SelectMany(g => g).Where(c => c.IsHeard).Select(c => ((ILogSource)c.Segment, c.State!)));
                await Task.Delay(LookEvery, _stop.Token).ConfigureAwait(false);
                if (IsIdle)
                {
                    await _wanted.Task.WaitAsync(TimeSpan.FromMilliseconds(WatchedCopy.IdlePauseMs), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    _stop.Token.ThrowIfCancellationRequested();
                }
                else
                {
                    await SkipQuietLooksAsync().ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The replica ends.
        }
        catch (Exception e)
        {
            // Without this storage would soon keep nothing for the replica any more.
            _tooLate.TrySetResult($"an unexpected error: {e.Message}");
        }
    }

    /// <summary>While no WAL comes and no page is read, only the failure of the copy whose WAL is awaited must show as soon as ever.</summary>
    private async Task SkipQuietLooksAsync()
    {
        while (_skippedLooks < MostSkippedLooks && !_wanted.Task.IsCompleted && _copies.All(g => g.All(c => c.IsAtRest)))
        {
            _skippedLooks++;
            Array.ForEach(_copies, group => Array.ForEach(group, copy => _ = copy.ProbeIfAwaitedAsync(CallTimeout)));
            await Task.Delay(LookEvery, _stop.Token).ConfigureAwait(false);
        }

        _skippedLooks = 0;
    }

    /// <summary>
    /// Moves the read point to a replay that has stopped before the next sampled point. It may be waiting for room, and only pages at or
    /// below the read point can be evicted.
    /// </summary>
    private async Task FollowStalledReplayAsync()
    {
        lock (_gate)
        {
            bool isStalled = _replayed == _replayedAtLook;
            _replayedAtLook = _replayed;
            if (!isStalled || !Lagging().Any())
            {
                return;
            }
        }

        if (await LocateAsync(_replayedAtLook, _stop.Token).ConfigureAwait(false) is { } located)
        {
            lock (_gate)
            {
                Lagging().ToList().ForEach(g => _points[g] = located[g]);
            }
        }

        // A pending point is beyond the replay, so half of the copies have applied that far.
        IEnumerable<int> Lagging() => Enumerable.Range(0, Groups).Where(g => _pending[g].Count > 0 && _points[g].At < _replayedAtLook);
    }

    /// <summary>Where half of the copies can answer at once is the next read point, as soon as it is replayed.</summary>
    private void MoveOn()
    {
        lock (_gate)
        {
            for (int g = 0; g < _copies.Length; g++)
            {
                var halfway = Holders(_copies[g]).Where(h => h.Any(c => c.IsHeard)).Select(holders =>
                {
                    var heard = holders.Where(c => c.IsHeard).Select(c => c.State!).OrderByDescending(s => s.ReadPoint).ToArray();
                    return heard[Math.Min(heard.Length - 1, holders.Length / 2)];
                }).MinBy(s => s.ReadPoint);
                if (halfway is null)
                {
                    continue;
                }

                var next = new GroupPosition(halfway.ReadPoint, halfway.Applied);
                if (next.At > (_pending[g].Count > 0 ? _pending[g].Last().At : _points[g].At) && _pending[g].Count < MostPending)
                {
                    _pending[g].Enqueue(next);
                }

                if (Holders(_copies[g]).FirstOrDefault(h => h.Length > 0 && h.All(c => c.IsHeard && c.Horizon > _points[g].At)) is { } late)
                {
                    _tooLate.TrySetResult($"it reads at {new Lsn(_points[g].At)}, and storage keeps versions from {new Lsn(late.Min(c => c.Horizon))} on");
                }
            }
        }

        Replayed(0);
    }
}
