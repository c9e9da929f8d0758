using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Replica;

/// <summary>
/// Keeps a replica on one history of its volume, and detects that storage's disks were put back to an older state (docs/decisions/0157). A
/// disk can be restored only between two runs of its storage process. Each new run must therefore show that it has the replica's landmarks,
/// which are WAL entries that the replica has read, before anything is read from it. Thread-safe.
/// </summary>
/// <param name="copies">The segments, indexed by group and then by copy.</param>
internal sealed class HistoryWatch(VolumeShape shape, ILogSource[][] copies, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<string> _forked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // For each copy: the run of its storage process that has passed the check, and the run that is being checked.
    private readonly ulong?[] _trusted = new ulong?[shape.Copies];
    private readonly Doubt?[] _doubts = new Doubt?[shape.Copies];

    private volatile Landmark? _newest;

    /// <summary>
    /// The newest commit, as a second landmark. It contains a timestamp, whereas other records can be equal in two histories that did the
    /// same work.
    /// </summary>
    private Landmark? _commit;

    /// <summary>The LSN at which the replica began; <c>ulong.MaxValue</c> until <see cref="Begin"/> is called.</summary>
    private ulong _begin = ulong.MaxValue;

    private Task _renewing = Task.CompletedTask;

    /// <summary>Completes, with the reason, when the replica may show what the volume no longer has.</summary>
    public Task<string> Forked => _forked.Task;

    /// <summary>The highest entry that was read; null: none.</summary>
    public Landmark? Newest => _newest;

    /// <summary>Null while no landmark covers all that the replica has read.</summary>
    private Landmarks? Current => _newest is { } newest && newest.End >= _begin ? new Landmarks(newest, _commit) : null;

    /// <summary>Records the LSN as of which the replica has its pages.</summary>
    public void Begin(ulong lsn)
    {
        lock (_gate)
        {
            _begin = lsn;
        }
    }

    /// <summary>Records an entry from a trusted run. Call it before the entry is used.</summary>
    public void Note(Landmark landmark)
    {
        lock (_gate)
        {
            _newest = landmark.End < _newest?.End ? _newest : landmark;
            _commit = landmark.Entry.CommittedAt is null || landmark.End < _commit?.End ? _commit : landmark;
        }
    }

    /// <summary>Whether a run of a storage process may be read from. A new one is checked first.</summary>
    /// <param name="run">The run that the process has just reported.</param>
    /// <param name="isBlank">Whether the replica has read nothing yet, so that any run can be trusted.</param>
    public Task<bool> AdmitsAsync(int copy, ulong run, bool isBlank)
    {
        lock (_gate)
        {
            _trusted[copy] = isBlank ? run : _trusted[copy];
            if (Forked.IsCompleted || _trusted[copy] == run)
            {
                return Task.FromResult(!Forked.IsCompleted);
            }

            // The landmarks stay as they are now: under load, a copy that catches up would always lack the newest.
            var doubt = _doubts[copy] = _doubts[copy] is { } known && known.Run == run ? known : new Doubt(run) { Landmarks = Current };
            return doubt.Check = doubt.Check is { IsCompleted: false } running ? running : CheckAsync(copy, doubt);
        }
    }

    /// <summary>Looks for proof of a fork in one round of answers, trusted or not.</summary>
    /// <param name="newest"><see cref="Newest"/> before the copies were asked, and so on a write quorum by then.</param>
    /// <param name="answers">Of all groups; null for a copy that is silent.</param>
    public async Task JudgeAsync(Landmark? newest, Task<SegmentState?[]> answers)
    {
        await ((Task)answers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (newest is null || !answers.IsCompletedSuccessfully)
        {
            return;
        }

        var states = (await answers.ConfigureAwait(false)).OfType<SegmentState>().Where(s => s.Segment.Group == newest.Group).ToList();
        if (states.Exists(newest.IsVoidedBy) || (states.TrueForAll(s => s.RecordEnd < newest.End) && IsBlocking(states, newest.Group)))
        {
            Fork(newest);
        }
    }

    /// <summary>
    /// Reads new landmarks in the background when following the WAL brings none: at the start, and when storage has trimmed the old ones.
    /// </summary>
    /// <param name="answers">The latest states of the trusted copies.</param>
    public void KeepLandmarks(IEnumerable<(ILogSource Copy, SegmentState State)> answers)
    {
        var heard = answers.ToList();
        lock (_gate)
        {
            bool isDue = Current?.Newest is not { } newest
                || heard.Exists(h => h.Copy.Group == newest.Group && h.State.LogStart > newest.Entry.PrevEnd.Value);

            // Keeps the copies that have their group's durable end, where that is newer than the current landmark.
            heard.RemoveAll(h => h.State.RecordEnd < h.State.GroupVdl || h.State.GroupVdl <= Math.Max(h.State.LogStart, _newest?.End ?? 0));
            if (isDue && heard.Count > 0 && _renewing.IsCompleted)
            {
                var (copy, state) = heard.MaxBy(h => h.State.GroupVdl);
                _renewing = TryAsync(token => RenewAsync(copy, state, token));
            }
        }
    }

    private bool IsBlocking(List<SegmentState> states, int group) =>
        new Quorum(ConfigurationRules.Newest(states), shape, group)
            .IsMet(QuorumKind.Blocking, states.Where(s => s.Joined).Select(s => s.Vote));

    private void Fork(Landmark lost) => _forked.TrySetResult(
        $"storage no longer has the WAL that this replica has read up to {lost.Entry.End}, as after its disks were put back");

    /// <summary>Reads landmarks from a copy. They count only if its process has not restarted meanwhile.</summary>
    private async Task<bool> RenewAsync(ILogSource copy, SegmentState state, CancellationToken token)
    {
        var read = await Landmark.ReadAsync(copy, state.LogStart, state.GroupVdl, token).ConfigureAwait(false);
        bool isSameRun = (await copy.GetStateAsync(token).ConfigureAwait(false)).Run == state.Run;
        if (isSameRun)
        {
            read.ForEach(Note);
        }

        return isSameRun;
    }

    private async Task<bool> CheckAsync(int copy, Doubt doubt)
    {
        if (!await TryAsync(token => HasHistoryAsync(copy, doubt, token)).ConfigureAwait(false))
        {
            return false;
        }

        lock (_gate)
        {
            _trusted[copy] = doubt.Run;
            _doubts[copy] = null;
            return !Forked.IsCompleted;
        }
    }

    /// <summary>
    /// Whether a new run has the replica's history. It must have both landmarks, unless it has trimmed them. Without a landmark to compare,
    /// another copy that has not restarted must vouch for it.
    /// </summary>
    private async Task<bool> HasHistoryAsync(int copy, Doubt doubt, CancellationToken token)
    {
        if (doubt.Landmarks is var (newest, commit))
        {
            var match = await CompareAsync(copy, newest, token).ConfigureAwait(false);
            if (match != LandmarkMatch.Trimmed)
            {
                return match == LandmarkMatch.Same && (commit is null || commit == newest
                    || await CompareAsync(copy, commit, token).ConfigureAwait(false) is LandmarkMatch.Same or LandmarkMatch.Trimmed);
            }
        }

        return await IsVouchedForAsync(token).ConfigureAwait(false) || GiveUp(doubt);
    }

    private async Task<LandmarkMatch> CompareAsync(int copy, Landmark landmark, CancellationToken token)
    {
        var segment = copies[landmark.Group][copy];
        var state = await segment.GetStateAsync(token).ConfigureAwait(false);
        var match = await landmark.CompareAsync(segment, state, token).ConfigureAwait(false);
        if (match == LandmarkMatch.Other)
        {
            Fork(landmark);
        }

        return match;
    }

    /// <summary>
    /// Whether a trusted run still answers, which proves that not all disks were put back. This admits a copy that has no old WAL to
    /// compare, such as a rebuilt one.
    /// </summary>
    private async Task<bool> IsVouchedForAsync(CancellationToken token)
    {
        ulong?[] trusted;
        lock (_gate)
        {
            trusted = [.. _trusted];
        }

        var calls = copies[0].Where(s => trusted[s.Copy] is not null)
            .Select(s => TryAsync(async _ => (await s.GetStateAsync(token).ConfigureAwait(false)).Run == trusted[s.Copy]));
        await foreach (bool isSameRun in TimedCalls.AsTheyArrive(calls).ConfigureAwait(false))
        {
            if (isSameRun)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Marks a run whose history cannot be determined, and returns false. If the landmarks have changed since, the run is checked again
    /// with the new ones instead. Once a read quorum is marked, the replica must restart.
    /// </summary>
    private bool GiveUp(Doubt doubt)
    {
        lock (_gate)
        {
            doubt.IsUnknown = doubt.Landmarks == Current;
            doubt.Landmarks = Current;
            if (_doubts.Count(d => d is { IsUnknown: true }) >= shape.ReadQuorum)
            {
                _forked.TrySetResult("storage has restarted, and keeps no WAL that shows whether its disks were put back");
            }

            return false;
        }
    }

    /// <summary>Runs a check with a timeout. Returns false if it fails, or if a copy does not answer in time.</summary>
    private Task<bool> TryAsync(Func<CancellationToken, Task<bool>> work) => TimedCalls.TryAsync(work, CallTimeout, time, stop);

    private sealed record Landmarks(Landmark Newest, Landmark? Commit);

    /// <summary>A run that is not trusted yet.</summary>
    private sealed class Doubt(ulong run)
    {
        public ulong Run => run;

        public Landmarks? Landmarks { get; set; }

        public Task<bool>? Check { get; set; }

        public bool IsUnknown { get; set; }
    }
}
