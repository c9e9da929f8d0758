using System.Buffers.Binary;
using System.Diagnostics;
using Redoubt.Compute.Shipping;
using Redoubt.Protocol;
using Redoubt.Protocol.Tracing;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Traces;

public sealed class CommitSamplerTests
{
    [Theory]
    [InlineData(null, null, 10_000)]
    [InlineData("parentbased_always_off", "1", 0)]
    [InlineData("always_on", "0.01", 10_000)]
    [InlineData("parentbased_traceidratio", "0.01", 100)]
    [InlineData("traceidratio", "0", 0)]
    [InlineData("traceidratio", "often", 10_000)]
    public void The_standard_variables_choose_the_share_of_commits(string? name, string? ratio, int expected)
    {
        var variables = new Dictionary<string, string?> { ["OTEL_TRACES_SAMPLER"] = name, ["OTEL_TRACES_SAMPLER_ARG"] = ratio };
        var sampler = CommitSampler.Read(variables.GetValueOrDefault);
        int sampled = Enumerable.Range(3, 10_000).Count(xid => sampler.Samples(LogEntryKind.WalRecord, Record((uint)xid), out _));
        Assert.InRange(sampled, expected * 0.98, expected * 1.02);
    }

    [Fact]
    public void Only_a_whole_commit_record_is_sampled()
    {
        const byte HasInfo = 0x80, Abort = 0x20, CommitPrepared = 0x30;
        var all = new CommitSampler(CommitSampler.Ranks);
        Assert.True(all.Samples(LogEntryKind.WalRecord, Record(7, HasInfo), out uint xid));
        Assert.Equal(7u, xid);
        Assert.False(all.Samples(LogEntryKind.WalRecord, Record(7, Abort), out _));
        Assert.False(all.Samples(LogEntryKind.WalRecord, Record(7, CommitPrepared), out _));
        Assert.False(all.Samples(LogEntryKind.RecordEnd, Record(7), out _));
        Assert.False(all.Samples(LogEntryKind.WalRecord, Record(7).AsSpan(0, 20), out _));
    }

    [Fact]
    public void A_commit_that_is_not_sampled_allocates_nothing()
    {
        var spans = new CommitSpans(new CommitSampler(Threshold: 1), writer: 1);
        byte[] record = Record(7);
        long before = 0;
        for (ulong end = 1; end <= 1000; end++)
        {
            before = end == 2 ? GC.GetAllocatedBytesForCurrentThread() : before;
            spans.Add(LogEntryKind.WalRecord, new Lsn(end), record, receivedAt: 0);
            spans.Reach(end, reachedAt: 0);
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void A_span_has_the_ids_of_its_commit_and_of_no_other()
    {
        using var source = new ActivitySource(nameof(CommitSamplerTests));
        using var listener = new ActivityListener
        {
            ShouldListenTo = other => other == source,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        (string Volume, ulong Epoch, ulong End)[] commits = [("a", 1, 8), ("a", 1, 8), ("b", 1, 8), ("a", 2, 8), ("a", 1, 16)];
        var ids = commits.Select(commit =>
        {
            var trace = new CommitTrace(CommitTrace.WriterOf(commit.Volume, commit.Epoch), new Lsn(commit.End), xid: 7);
            long now = Stopwatch.GetTimestamp();
            using var span = trace.Span(source, "commit", (now, now), trace.GatewaySpan, trace.ComputeSpan)!;
            Assert.Equal((trace.GatewaySpan, trace.ComputeSpan), (span.ParentSpanId, span.SpanId));
            return span.TraceId;
        }).ToList();
        Assert.Equal(ids[0], ids[1]);
        Assert.Equal(4, ids.Distinct().Count());
    }

    private static byte[] Record(uint xid, byte info = 0)
    {
        byte[] header = new byte[WalRecord.HeaderLength];
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(4), xid);
        header[16] = info;
        header[17] = RmgrId.Transaction;
        return header;
    }
}
