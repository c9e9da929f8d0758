using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Snapshots;

/// <summary>Asks all copies of all groups at once, and counts their votes under the newest configuration that it has heard.</summary>
/// <param name="copies">All copies, this process among them.</param>
internal sealed class CopyPoll(string volume, VolumeShape shape, IReadOnlyList<Peer> copies, TimeProvider time)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>A quorum decides. A copy that answers right behind it still counts as a holder of the snapshot.</summary>
    private static readonly TimeSpan StragglerWait = TimeSpan.FromMilliseconds(5);

    private readonly Lock _gate = new();
    private volatile VolumeConfiguration? _configuration;
    private volatile int _answered;

    /// <param name="generation">The generation under which the votes are counted.</param>
    public delegate Task<T> Call<T>(Peer peer, SegmentId id, ulong generation);

    public ulong Generation => _configuration?.Generation ?? 0;

    /// <summary>The newest configuration that was heard, or null.</summary>
    public VolumeConfiguration? Configuration => _configuration;

    /// <summary>All copies, those that answered the last poll first. A call to one that is away may take its whole timeout.</summary>
    public IEnumerable<Peer> Copies => copies.OrderBy(p => (_answered & (1 << p.Index)) == 0);

    public void Learn(VolumeConfiguration? configuration)
    {
        lock (_gate)
        {
            _configuration = configuration.IsNewerThan(_configuration) ? configuration : _configuration;
        }

        foreach (var peer in copies)
        {
            peer.Follow(configuration);
        }
    }

    /// <summary>Asks for the copies' states, and learns the configuration from them. The other calls need one of these first.</summary>
    public Task<Answers<SegmentState>> StatesAsync(QuorumKind kind, CancellationToken cancellation) => PollAsync(
        async (peer, id, _) =>
            Learn(await peer.Client.GetStateAsync(id, null, DateTime.UtcNow + CallTimeout, cancellation).ConfigureAwait(false)),
        state => state.Vote,
        kind,
        null,
        StragglerWait,
        null,
        cancellation);

    /// <summary>Waits for all copies; once every group has the quorum, only for <paramref name="stragglerWait"/>.</summary>
    public Task<Answers<T>> AskAsync<T>(
        Call<T> call, Func<T, Vote?> voteOf, QuorumKind kind, CancellationToken cancellation, TimeSpan? stragglerWait = null,
        ShardQuorum<T>? shards = null) =>
        PollAsync(call, voteOf, kind, null, stragglerWait ?? StragglerWait, shards, cancellation);

    /// <summary>Stores something on a write quorum. The call is repeated when the configuration changes under it.</summary>
    public async Task<Answers<T>> WriteAsync<T>(
        Call<T> call, Func<T, Vote?> voteOf, Action<RpcException>? failed, CancellationToken cancellation, ShardQuorum<T>? shards = null)
    {
        for (long begun = time.GetTimestamp(); ;)
        {
            var answers = await PollAsync(call, voteOf, QuorumKind.Write, failed, StragglerWait, shards, cancellation)
                .ConfigureAwait(false);
            if (answers.IsQuorum || !answers.MetOtherGeneration || time.GetElapsedTime(begun) > CallTimeout)
            {
                return answers;
            }

            await Pause.ForAsync(RetryDelay, time, cancellation).ConfigureAwait(false);
            _ = await StatesAsync(QuorumKind.Write, cancellation).ConfigureAwait(false);
        }
    }

    private SegmentState Learn(SegmentState state)
    {
        Learn(state.Configuration);
        return state;
    }

    private async Task<Answers<T>> PollAsync<T>(
        Call<T> call, Func<T, Vote?> voteOf, QuorumKind kind, Action<RpcException>? failed, TimeSpan stragglerWait, ShardQuorum<T>? shards,
        CancellationToken cancellation)
    {
        using var soon = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ulong generation = _configuration?.Generation ?? 0;
        var calls = (from g in Enumerable.Range(0, shape.Groups) from peer in copies select OneAsync(peer, (uint)g)).ToList();
        var answers = new List<(int Copy, uint Group, T Value)>();
        var tally = Count(answers, voteOf, kind, shards);
        string? problem = null;
        bool wasRefused = false;
        Task? over = null;
        while (calls.Count > 0)
        {
            var done = await Task.WhenAny(over is null ? calls : calls.Append(over)).ConfigureAwait(false);
            if (done == over)
            {
                break;
            }

            var one = (Task<(int Copy, uint Group, T Value)>)done;
            calls.Remove(one);
            try
            {
                answers.Add(await one.ConfigureAwait(false));
                tally = Count(answers, voteOf, kind, shards);
                over ??= tally.IsQuorum ? Pause.ForAsync(stragglerWait, time, soon.Token) : null;
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                problem = e.Reason();
                wasRefused |= e.Refusal() == Refusal.Generation;
                failed?.Invoke(e);
            }
        }

        foreach (var rest in calls)
        {
            // The remaining calls are not cancelled, so that a slow copy still takes a pin. Their errors are only observed.
            _ = rest.ContinueWith(
                static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }

        soon.Cancel();
        _answered = answers.Aggregate(0, (bits, a) => bits | (1 << a.Copy));
        return tally with { Problem = tally.Problem ?? problem, MetOtherGeneration = tally.MetOtherGeneration || wasRefused };

        async Task<(int, uint, T)> OneAsync(Peer peer, uint group) =>
            (peer.Index, group, await call(peer, new SegmentId { Volume = volume, Group = group }, generation).ConfigureAwait(false));
    }

    private Answers<T> Count<T>(
        List<(int Copy, uint Group, T Value)> answers, Func<T, Vote?> voteOf, QuorumKind kind, ShardQuorum<T>? shards)
    {
        var configuration = _configuration;
        Quorum[] quorums = [.. Enumerable.Range(0, shape.Groups).Select(g => new Quorum(configuration, shape, g))];
        var counted = answers.FindAll(a => quorums[a.Group].SeatOf(voteOf(a.Value)).Counts);
        int fewest = quorums.Select((quorum, g) => quorum.Count(counted.Where(a => a.Group == g).Select(a => voteOf(a.Value)))).Min();
        bool metOther = answers.Exists(a => voteOf(a.Value) is { } vote && vote.Generation != quorums[0].Generation);
        bool hasVotes = fewest >= quorums[0].Needed(kind);
        string? shortage = hasVotes ? shards?.Shortage(configuration, counted.Select(a => (a.Copy, a.Value))) : null;
        return new Answers<T>(counted, hasVotes && shortage is null, fewest, shortage, metOther);
    }
}
