using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Architectures;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Every start reads the catalog of files from one copy, and that may be any.</summary>
[Full]
public sealed class BootstrapReaderTests
{
    [Fact]
    public async Task A_copy_that_takes_the_question_and_says_nothing_does_not_hold_up_a_start()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        await volume.StartAgentAsync("compute");
        var state = await volume.WhenStorageAsync(0, 0, "its log", s => s.GroupVdl > 0 && s.Applied >= s.GroupVdl);
        using var silent = new FakeSegment();
        using var process = volume.Connect(0);
        var targets = new FixedTargets(silent.Target, new ReadTarget(volume.Segment(process, 0), new SegmentLatency(), Behind: 0))
        {
            Epoch = state.Epoch, At = new GroupPosition(state.Vdl, state.GroupVdl),
        };
        var began = FairClock.Now;
        var data = await new BootstrapReader(targets, 1, fetcher: null!, NullLogger.Instance).ReadAsync(TestContext.Current.CancellationToken);
        Assert.NotEqual(0, data.Forks.Count);
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 6);
    }

    [Fact, Full]
    public async Task Packed_and_partial_answers_agree_with_the_answer_to_release_0_3_0()
    {
        var cancel = TestContext.Current.CancellationToken;
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        await volume.StartAgentAsync("compute");
        var state = await volume.WhenStorageAsync(0, 0, "its log", s => s.GroupVdl > 0 && s.Applied >= s.GroupVdl);
        using var process = volume.Connect(0);
        var segment = volume.Segment(process, 0);
        var targets = new FixedTargets(new ReadTarget(segment, new SegmentLatency(), Behind: 0))
        {
            Epoch = state.Epoch, At = new GroupPosition(state.Vdl, state.GroupVdl),
        };
        var packed = await new BootstrapReader(targets, 1, null, NullLogger.Instance).ReadAsync(cancel);

        var request = new GetBootstrapRequest
        {
            Segment = segment.Id, Epoch = state.Epoch, ReadPoint = state.Vdl, CompleteAt = state.GroupVdl,
        };
        using var call = process.Client.GetBootstrap(request, cancellationToken: cancel);
        var chunks = await call.ResponseStream.ReadAllAsync(cancel).ToListAsync(cancel);
        Assert.All(chunks, chunk => Assert.Empty(chunk.PackedForks));
        var old = new BootstrapData();
        old.Add(chunks);
        Assert.Equal(old.Forks.All.ToArray(), packed.Forks.All.ToArray());

        RelFileLocator[] named = [new(1663, 5, 1259), new(1663, 1, 1255), new(1663, 5, 1259), new(1664, 0, 1262), new(9, 9, 9)];
        var reader = new BootstrapReader(targets, 1, null, NullLogger.Instance) { OnlyRelations = named, StatisticsSince = ulong.MaxValue };
        var partial = await reader.ReadAsync(cancel);
        Assert.Equal(old.Forks.All.ToArray().Where(f => f.Rel.DbOid == 0 || named.Contains(f.Rel)), partial.Forks.All.ToArray());
        Assert.Contains(partial.Files, file => file.Path == ArchitectureRecord.Path);
        Assert.Contains(old.Files, file => file.Path == KeptStatistics.List);
        Assert.Equal(
            old.Files.Select(file => file.Path).Where(path => path != KeptStatistics.List && path != "pg_stat/pgstat.stat/0"),
            partial.Files.Select(file => file.Path));
    }
}
