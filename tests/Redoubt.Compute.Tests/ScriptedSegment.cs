using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests;

/// <summary>A segment that answers with the state it is given, and obeys epochs. How real ones behave under faults is the simulation's matter.</summary>
internal sealed class ScriptedSegment(int copy, int copies = 3) : ISegment
{
    public string Name => $"storage-{copy}";

    public int Copy => copy;

    public int Group => 0;

    public bool IsAway { get; set; }

    /// <summary>It goes as soon as it has been cut.</summary>
    public bool DiesWhenCut { get; init; }

    /// <summary>The configuration that it has stored.</summary>
    public VolumeConfiguration Configuration { get; init; } = TestConfigurations.First(VolumeShape.ForCopies(copies));

    public SegmentState State { get; set; } = new() { Segment = new SegmentId() };

    public void Follow(VolumeConfiguration? configuration)
    {
    }

    public Task<SegmentState> ConfigureAsync(VolumeConfiguration configuration, CancellationToken cancellationToken) =>
        throw new NotSupportedException("all have the one configuration");

    public Task<SegmentState> GetStateAsync(CancellationToken cancellationToken) => Answer(State.Epoch);

    public Task<SegmentState> OpenEpochAsync(ulong epoch, ulong generation, CancellationToken cancellationToken) =>
        epoch > State.Epoch ? Answer(epoch) : Task.FromException<SegmentState>(new StaleEpochException(Name, epoch, $"has {State.Epoch}"));

    public Task<SegmentState> TruncateAsync(Truncation truncation, IReadOnlyList<Truncation> history, ulong generation, CancellationToken cancellationToken)
    {
        var answer = Answer(truncation.Epoch);
        IsAway |= DiesWhenCut;
        return answer;
    }

    public async Task<SegmentState> CatchUpAsync(ulong epoch, ulong target, CancellationToken cancellationToken)
    {
        if (State.Scl < target)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        return await Answer(epoch);
    }

    public IAsyncEnumerable<LogPosition> FetchPositionsAsync(ulong epoch, ulong from, ulong to, CancellationToken cancellationToken) =>
        throw new NotSupportedException("one group needs no walk");

    private Task<SegmentState> Answer(ulong epoch)
    {
        if (IsAway)
        {
            return Task.FromException<SegmentState>(new SegmentUnavailableException(Name, "away"));
        }

        State.Epoch = epoch;
        State.Configuration = Configuration;
        State.Vote = State.Configuration.VoteOf($"d{copy}");
        return Task.FromResult(State.Clone());
    }
}
