using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Tests;

/// <summary>The issuer's decisions. The simulator runs them under faults.</summary>
public sealed class ReconfigurationTests
{
    private static readonly VolumeShape Three = VolumeShape.ForCopies(3);
    private static readonly VolumeConfiguration First = TestConfigurations.First(Three);

    [Fact]
    public void A_volume_is_created_from_all_its_disks_and_only_when_it_never_had_a_database()
    {
        Assert.Equal(First, Next(null, mayCreate: true, Empty("d0"), Empty("d1"), Empty("d2")));
        Assert.Null(Next(null, mayCreate: true, Empty("d0"), Empty("d1"), null));
        Assert.Null(Next(null, mayCreate: false, Empty("d0"), Empty("d1"), Empty("d2")));
        Assert.Null(Next(First, mayCreate: false, Empty("a"), Empty("b"), Empty("c")));
        Assert.Equal(2UL, Next(First, mayCreate: true, Empty("a"), Empty("b"), Empty("c"))?.Generation);
    }

    [Fact]
    public void A_lost_disk_is_replaced_in_two_generations_and_only_from_a_blocking_set()
    {
        var joint = First.Joint(0, "new");
        Assert.Null(Next(First, false, Empty("new"), Voter("d1", First), null));
        Assert.Equal(joint, Next(First, false, Empty("new"), Voter("d1", First), Voter("d2", First)));
        Assert.Null(Next(joint, false, Empty("new"), Voter("d1", joint), Voter("d2", joint)));
        Assert.Equal(joint.Finished(), Next(joint, false, Voter("new", joint), Voter("d1", joint), Voter("d2", joint)));
    }

    [Fact]
    public void A_change_waits_for_a_silent_new_disk_and_is_given_up_when_that_is_lost_again()
    {
        var joint = First.Joint(0, "new");
        Assert.Null(Next(joint, false, null, Voter("d1", joint), Voter("d2", joint)));
        Assert.Equal(joint.GivenUp(), Next(joint, false, Empty("newer"), Voter("d1", joint), Voter("d2", joint)));
    }

    [Fact]
    public void A_lost_record_is_rebuilt_from_a_write_quorum_and_not_from_one_copy()
    {
        var later = First.Joint(0, "new").Finished();
        Assert.Null(Next(null, true, null, Voter("d1", First), null));
        Assert.Equal(later, Next(null, true, null, Voter("d1", later), Voter("d2", later)));
        Assert.Equal(later, Next(First, false, Voter("new", later), Voter("d1", First), Voter("d2", First)));
    }

    [Fact]
    public void A_volume_that_33c64ee_stored_keeps_its_members()
    {
        var moved = Released("first-1");
        moved.Members.Add(new Member { Copy = 2, Epoch = 1, Id = "moved" });
        moved.Members.Add(new Member { Copy = 0, Epoch = 9, Id = "none" });
        Assert.Null(Next(null, false, Released("first-0"), null, null));
        var adopted = Next(null, true, Released("first-0"), moved, null);
        Assert.Equal(["first-0", "first-1", "moved"], adopted!.Members.Select(m => m.Disks.Single()));
    }

    [Theory]
    [InlineData("{", "damaged")]
    [InlineData("""{"format":1,"volume":"v"}""", "damaged")]
    [InlineData("""{"format":99,"volume":"v","configuration":{"generation":1,"members":[],"next":[]}}""", "newer release")]
    public void A_record_that_cannot_be_read_is_refused_with_a_sentence(string text, string words) =>
        Assert.Contains(words, Assert.Throws<InvalidDataException>(() => IssuerRecord.Decode("v", text)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_record_of_format_1_is_read()
    {
        const string Text = """
            {"format":1,"volume":"v","configuration":{"generation":4,"members":[{"disks":["a","b"],"role":"Full","zone":"z"}],"next":[]}}
            """;
        var member = new ConfigurationMember { Disks = { "a", "b" }, Zone = "z" };
        var expected = new VolumeConfiguration { Generation = 4, Members = { member } };
        Assert.Equal(expected, IssuerRecord.Decode("v", Text));
        Assert.Equal(expected, IssuerRecord.Decode("v", IssuerRecord.Encode("v", expected)));
        Assert.Null(IssuerRecord.Decode("another", Text));
    }

    [Fact]
    public void A_record_has_format_2_only_after_a_restore()
    {
        const string Text = """
            {"format":2,"volume":"v","configuration":{"generation":4,"members":[{"disks":["a"],"role":"Full","zone":"z"}],"next":[],
            "restored":3},"seen":[{"group":0,"disk":"a","run":77,"version":9}]}
            """;
        var expected = new VolumeConfiguration
        {
            Generation = 4,
            Restored = 3,
            Members = { new ConfigurationMember { Disks = { "a" }, Zone = "z" } },
            Seen = { new Sighting { Disk = "a", Run = 77, Version = 9 } },
        };
        Assert.Equal(expected, IssuerRecord.Decode("v", Text));
        Assert.Equal(expected, IssuerRecord.Decode("v", IssuerRecord.Encode("v", expected)));
        Assert.Contains("\"format\": 2", IssuerRecord.Encode("v", expected), StringComparison.Ordinal);
        expected.Restored = 0;
        Assert.Contains("\"format\": 1", IssuerRecord.Encode("v", expected), StringComparison.Ordinal);
    }

    private static SegmentState Empty(string disk) => new() { Segment = new SegmentId(), Disk = disk };

    private static SegmentState Released(string disk) => new() { Segment = new SegmentId(), Disk = disk, Epoch = 1, Joined = true };

    private static SegmentState Voter(string disk, VolumeConfiguration under) =>
        new(Released(disk)) { Configuration = under, Vote = under.VoteOf(disk) };

    private static VolumeConfiguration? Next(VolumeConfiguration? record, bool mayCreate, params SegmentState?[] copies)
    {
        var answers = copies.Select((state, copy) =>
            (new StorageTarget(copy, Client: null!), state is null ? null : new ProcessState { Index = (uint)copy, Segments = { state } }));
        return new Reconfiguration(Three, [.. answers]).Next(record, mayCreate);
    }
}
