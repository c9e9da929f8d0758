using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>What an opener waits for, and whom it gives way to. That nothing acknowledged is lost by opening is shown by the simulation.</summary>
public class VolumeOpenerTests
{
    [Fact]
    public async Task Opening_waits_while_no_write_quorum_answers_and_then_goes_on()
    {
        var segments = Segments(6);
        segments[..3].ToList().ForEach(s => s.IsAway = true);
        var events = new Silent();
        var opening = OpenAsync(Opener(segments, events), 0);
        await Wait.ForAsync("the opener to wait", events.Waiting);
        Assert.False(opening.IsCompleted);
        segments[0].IsAway = false;
        Assert.True((await opening).IsNew);
    }

    [Fact]
    public async Task A_volume_waits_for_a_copy_with_the_log_that_others_know_to_be_durable()
    {
        const ulong Durable = VdlRecovery.FirstRecord + 100;
        var segments = Segments(3);
        foreach (var segment in segments)
        {
            (segment.State.Vdl, segment.State.GroupVdl) = (Durable, Durable);
        }

        (segments[2].State.Scl, segments[2].State.RecordEnd, segments[2].IsAway) = (Durable, Durable, true);
        var events = new Silent();
        var opening = OpenAsync(Opener(segments, events), 0);
        await Wait.ForAsync("the opener to wait", events.Waiting);
        Assert.False(opening.IsCompleted);
        segments[2].IsAway = false;
        segments[0].State = segments[2].State.Clone(); // as gossip would
        Assert.Equal(Durable, (await opening).End.Vdl);
    }

    [Fact]
    public async Task Log_that_one_copy_alone_had_is_soon_done_without_when_that_copy_dies()
    {
        const ulong Unacknowledged = VdlRecovery.FirstRecord + 100;
        ScriptedSegment[] segments = [new(0) { DiesWhenCut = true }, new(1), new(2)];
        (segments[0].State.Scl, segments[0].State.RecordEnd) = (Unacknowledged, Unacknowledged);
        var (events, began) = (new Silent(), FairClock.Now);
        var opened = await OpenAsync(Opener(segments, events), 0);
        Assert.True(opened.IsNew);
        Assert.InRange(events.CatchUps.Count(segment => segment == segments[1].Name), 1, 2);
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 8);
    }

    [Fact]
    public async Task Who_had_the_volume_takes_it_back_after_a_life_of_its_own_but_not_from_a_newer_writer()
    {
        var segments = Segments(6);
        var old = Opener(segments, new Silent());
        ulong first = (await OpenAsync(old, 0)).Epoch;
        ulong second = (await OpenAsync(old, old.HighestAsked)).Epoch;
        Assert.True(second > first);
        var next = await OpenAsync(Opener(segments, new Silent()), 0);
        var fenced = await Assert.ThrowsAsync<FencedException>(() => OpenAsync(old, old.HighestAsked));
        Assert.Equal(next.Epoch, fenced.Newer);
        Assert.All(segments, s => Assert.Equal(next.Epoch, s.State.Epoch));
    }

    [Fact]
    public async Task Empty_copies_of_a_volume_that_had_a_database_are_refused_before_any_grant()
    {
        var segments = Segments(3);
        var events = new Silent();
        segments[2].IsAway = true;
        var opening = OpenAsync(new VolumeOpener(VolumeShape.ForCopies(3), PgVersion.Pg17, segments, events, TimeProvider.System) { MustExist = true }, 0);
        await Wait.ForAsync("the opener to wait", events.Waiting);
        Assert.False(opening.IsCompleted);
        segments[2].IsAway = false;
        await Assert.ThrowsAsync<VolumeLostException>(() => opening);
        Assert.All(segments, s => Assert.Equal(0UL, s.State.Epoch));
    }

    [Fact]
    public async Task A_real_copy_that_contradicts_a_truncation_is_not_taken_for_a_silent_one()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await volume.WhenStorageAsync(0, 0, "a VDL", s => s.Vdl > VdlRecovery.FirstRecord);
        agent.Kill();
        using var process = volume.Connect(0);
        var segment = volume.Segment(process, 0);
        var granted = await segment.OpenEpochAsync(100, 1, TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<TruncationRefusedException>(
            () => segment.TruncateAsync(new Protocol.V1.Truncation { Epoch = 100 }, granted.Truncations, 1, TestContext.Current.CancellationToken));
    }

    private static ScriptedSegment[] Segments(int copies) => [.. Enumerable.Range(0, copies).Select(c => new ScriptedSegment(c, copies))];

    private static VolumeOpener Opener(ScriptedSegment[] segments, Silent events) =>
        new(VolumeShape.ForCopies(segments.Length), PgVersion.Pg17, segments, events, TimeProvider.System);

    private static Task<OpenedVolume> OpenAsync(VolumeOpener opener, ulong mine) =>
        Wait.ForAsync("the volume to open", opener.OpenAsync(mine, TestContext.Current.CancellationToken));

    private sealed class Silent : IVolumeOpenerEvents
    {
        private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Waiting => _waiting.Task;

        /// <summary>A segment for each round in which it was asked to catch up.</summary>
        public List<string> CatchUps { get; } = [];

        public void WaitingForQuorum(string missing) => _waiting.TrySetResult();

        public void NoAnswer(string detail)
        {
        }

        public void Raced(string detail)
        {
        }

        public void Recovered(ulong epoch, Lsn vdl)
        {
        }

        public void CatchingUp(string segment, int group, Lsn scl, Lsn target) => CatchUps.Add(segment);
    }
}
