using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Protocol.Tests;

/// <summary>The issuer's steps between layouts of pages.</summary>
public sealed class LayoutChangeTests
{
    private const string Zones = "abcabc";
    private static readonly VolumeShape Six = VolumeShape.ForCopies(6);

    [Theory]
    [InlineData("abcabc")]
    [InlineData("aabbcc")]
    [InlineData("abccab")]
    public void Each_shard_gets_one_holder_in_each_zone(string zones)
    {
        var record = Steps(Full(zones), PageLayout.TwoShards).Single();
        Assert.All(Partitions.Shards, shard =>
            Assert.Equal(["a", "b", "c"], record.Members.Where(m => m.Assigned() == shard).Select(m => m.Zone).Order()));
        Assert.Equal(Partitions.All, Steps(Full(zones), PageLayout.ThreeCopies).Single().AssignedTo(0));
    }

    [Theory]
    [InlineData(PageLayout.TwoShards, PageLayout.Full, 6)]
    [InlineData(PageLayout.TwoShards, PageLayout.ThreeCopies, 4)]
    [InlineData(PageLayout.ThreeCopies, PageLayout.TwoShards, 4)]
    [InlineData(PageLayout.ThreeCopies, PageLayout.Full, 3)]
    public void One_copy_widens_at_a_time_and_none_narrows_before_the_end(PageLayout from, PageLayout to, int generations)
    {
        var start = Steps(Full(Zones), from).Single();
        var steps = Steps(start, to);
        Assert.Equal(generations, steps.Count);
        Assert.All(steps.Prepend(start).Zip(steps).SkipLast(1), step =>
        {
            Assert.Single(step.Second.Members.Except(step.First.Members));
            Assert.All(step.First.Members, m => Assert.True(step.Second.AssignedTo((int)m.Copy).Covers(m.Assigned())));
        });
    }

    [Fact]
    public void A_step_waits_for_every_copy_its_pages_and_its_branches()
    {
        var shards = Steps(Full(Zones), PageLayout.TwoShards).Single();
        var widened = Next(shards, PageLayout.Full)!;
        Assert.NotNull(Next(widened, PageLayout.Full));
        Assert.Null(Next(widened, PageLayout.Full, copy => copy.Segments[0].AbsentPartitions = shards.AssignedTo(0).Absent));
        Assert.Null(Next(widened, PageLayout.Full, copy => copy.IncompleteBranches = 1));
        Assert.Null(Next(Full(Zones), PageLayout.TwoShards, copy => copy.Segments[0].State = "failed"));
        Assert.Null(Next(shards, layout: null));

        // The user changes their mind: the copy that was to widen need not finish.
        var back = Next(widened, PageLayout.TwoShards, copy => copy.Segments[0].AbsentPartitions = shards.AssignedTo(0).Absent);
        Assert.Equal(shards.Members, back!.Members);
    }

    [Fact]
    public void A_new_disk_takes_over_the_partitions_of_its_copy()
    {
        var shards = Steps(Full(Zones), PageLayout.TwoShards).Single();
        var joint = Next(shards, layout: null, copy => copy.Segments[0] = new SegmentState { Segment = new SegmentId(), Disk = "new" })!;
        Assert.Equal(("new", shards.AssignedTo(0)), (joint.Next[0].Disks[0], joint.Next[0].Assigned()));
    }

    [Fact]
    public void A_configuration_with_too_few_holders_or_half_a_shard_is_refused()
    {
        foreach (var partitions in new[] { Partitions.None, new Partitions(Partitions.Shards[0].Bits | 2) })
        {
            var record = Full(Zones).InTwoShards();
            record.Members[0] = record.Members[0].With(partitions);
            Assert.Throws<ArgumentException>(() => record.Validate(Six));
        }
    }

    [Fact]
    public void A_record_has_format_3_only_while_it_is_divided()
    {
        const string Text = """
            {"format":3,"volume":"v","configuration":{"generation":4,"next":[],
            "members":[{"disks":["a"],"role":"Partial","zone":"z","partitions":6148914691236517205}]}}
            """;
        var record = IssuerRecord.Decode("v", Text)!;
        Assert.Equal(Partitions.Shards[0], record.AssignedTo(0));
        Assert.Equal(record, IssuerRecord.Decode("v", IssuerRecord.Encode("v", record)));
        Assert.Contains("\"format\": 3", IssuerRecord.Encode("v", record), StringComparison.Ordinal);
        record.Members[0] = record.Members[0].With(Partitions.All);
        Assert.DoesNotContain("partitions", IssuerRecord.Encode("v", record), StringComparison.Ordinal);
        Assert.Contains("\"format\": 1", IssuerRecord.Encode("v", record), StringComparison.Ordinal);
    }

    [Fact]
    public void The_shards_of_a_large_table_are_about_equal_and_the_same_in_a_copied_database()
    {
        var keys = Enumerable.Range(0, 4000)
            .Select(i => new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, (uint)i * 128)).ToList();
        Assert.InRange(keys.Count(key => Partitions.Shards[0].Holds(key)), 1900, 2100);
        Assert.All(keys, key => Assert.Equal(Partitions.Of(key), Partitions.Of(key with { Rel = new RelFileLocator(1, 2, 16384) })));
        Assert.True(Partitions.None.Holds(PageKey.Slru(Fork.SlruXact, 7)));
    }

    private static VolumeConfiguration Full(string zones)
    {
        var record = TestConfigurations.First(Six);
        record.Members.ToList().ForEach(m => m.Zone = zones[(int)m.Copy].ToString());
        return record;
    }

    private static List<VolumeConfiguration> Steps(VolumeConfiguration record, PageLayout layout)
    {
        var steps = new List<VolumeConfiguration>();
        while (Next(record, layout) is { } next)
        {
            next.Validate(Six);
            steps.Add(record = next);
        }

        return steps;
    }

    /// <summary>Every copy has what is assigned to it, but for what is changed in the first one's answer.</summary>
    private static VolumeConfiguration? Next(VolumeConfiguration record, PageLayout? layout, Action<ProcessState>? first = null)
    {
        var copies = record.Members.Select(m => new ProcessState
        {
            Index = m.Copy,
            Zone = m.Zone,
            Segments =
            {
                new SegmentState
                {
                    Segment = new SegmentId(),
                    Disk = m.Disks[0],
                    Epoch = 1,
                    Joined = true,
                    Configuration = record,
                    Membership = record.Generation,
                    Vote = record.VoteOf(m.Disks[0]),
                    AbsentPartitions = m.Assigned().Absent,
                },
            },
        }).ToList();
        first?.Invoke(copies[0]);
        var answers = copies.Select(copy => (new StorageTarget((int)copy.Index, Client: null!), (ProcessState?)copy));
        return new Reconfiguration(Six, [.. answers]) { Layout = layout }.Next(record, mayCreate: false);
    }
}
