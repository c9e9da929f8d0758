using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// A replica from one start to the next. The production's <see cref="HistoryWatch"/> decides which copies it reads from and when it must
/// restart. The looks of <c>VolumeWatch</c> and the tails are modelled, and instead of replaying records it keeps their rows.
/// </summary>
/// <param name="copies">The connections to storage, by group and then by copy.</param>
internal sealed class ReplicaRun(VolumeShape shape, SimulatedSegment[][] copies, TimeProvider time, Random random)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
    private readonly HistoryWatch _history =
        new(shape, [.. copies.Select(group => group.ToArray<ILogSource>())], time, CancellationToken.None);
    private readonly Dictionary<SimulatedSegment, SegmentState> _heard = [];

    // By group: how far the WAL is read (null before the first read), the task that reads on, and the rows so far.
    private readonly ulong?[] _ends = new ulong?[shape.Groups];
    private readonly Task[] _tails = [.. copies.Select(_ => Task.CompletedTask)];
    private readonly List<Row>[] _rows = [.. copies.Select(_ => new List<Row>())];
    private bool _isBlank = true;
    private bool _isTooLate;

    /// <summary>Whether the replica must restart, because storage has another history or has removed the WAL that it needs next.</summary>
    public bool HasEnded => _history.Forked.IsCompleted || _isTooLate;

    /// <summary>What it has read that clients were not told, or what it lacks; null: nothing.</summary>
    public string? WhatDiffers(Truth truth) => Enumerable.Range(0, _rows.Length).Select(group =>
        _rows[group].Except(truth.Records(group).Select(record => record.Row)).Select(row => $"shows {row}, which was undone")
            .FirstOrDefault()
        ?? ((_ends[group] ?? 0) < truth.GroupEnd(group) ? $"has group {group} only up to {_ends[group]:X}" : null))
        .FirstOrDefault(difference => difference is not null);

    /// <summary>Asks all copies once, and lets the idle tails read on.</summary>
    public async Task LookAsync()
    {
        var newest = _history.Newest;
        var answers = Task.WhenAll(copies.SelectMany(group => group).Select(AskAsync));
        await _history.JudgeAsync(newest, answers).ConfigureAwait(false);
        await answers.ConfigureAwait(false);
        if (_isBlank && _heard.Values.Select(state => state.Vdl).DefaultIfEmpty().Max() is >= VdlRecovery.FirstRecord and var vdl)
        {
            _isBlank = false;
            _history.Begin(vdl);
        }

        if (_isBlank || HasEnded)
        {
            return;
        }

        _history.KeepLandmarks(_heard.Select(heard => ((ILogSource)heard.Key, heard.Value)));
        for (int group = 0; group < _tails.Length; group++)
        {
            _tails[group] = _tails[group].IsCompletedSuccessfully ? FollowAsync(group) : _tails[group];
            if (_tails[group].IsFaulted)
            {
                await _tails[group].ConfigureAwait(false);
            }
        }
    }

    private async Task<SegmentState?> AskAsync(SimulatedSegment copy)
    {
        var state = await TimedCalls.TryAsync(copy.GetStateAsync, CallTimeout, time, CancellationToken.None).ConfigureAwait(false);
        Array.ForEach(copies[copy.Group], each => each.Follow(state?.Configuration));

        // The groups of a process share one check, and a task continues only one of its awaiters on this thread.
        if (state is not null && (await Task.WhenAny(_history.AdmitsAsync(copy.Copy, state.Run, _isBlank)).ConfigureAwait(false)).Result)
        {
            _heard[copy] = state;
        }
        else
        {
            _heard.Remove(copy);
        }

        return state;
    }

    private async Task FollowAsync(int group)
    {
        var ahead = copies[group].Where(c => _heard.TryGetValue(c, out var s) && s.GroupVdl > _ends[group].GetValueOrDefault()).ToList();
        if (ahead.Count == 0)
        {
            return;
        }

        var copy = ahead[random.Next(ahead.Count)];
        var state = _heard[copy];
        _ends[group] ??= state.LogStart;
        _isTooLate |= ahead.TrueForAll(each => _heard[each].LogStart > _ends[group]);
        var request = new FetchLogRequest { From = _ends[group]!.Value, To = state.GroupVdl };
        await TimedCalls.TryAsync(
            async token =>
            {
                await copy.FetchAsync(request, state.Run, Take, token).ConfigureAwait(false);
                return true;
            },
            CallTimeout,
            time,
            CancellationToken.None).ConfigureAwait(false);

        void Take(in LogEntry entry)
        {
            if (entry.PrevEnd.Value != _ends[group] || entry.End.Value > state.GroupVdl)
            {
                return;
            }

            _ends[group] = entry.End.Value;
            if (entry.Kind.EndsRecord() && entry.End.Value >= VdlRecovery.FirstRecord)
            {
                _history.Note(new Landmark(group, entry.Epoch, TailEntry.Of(entry)));
                _rows[group].Add(Cells.RowOf(entry));
            }
        }
    }
}
