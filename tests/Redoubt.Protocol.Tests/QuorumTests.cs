using CsCheck;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Tests;

/// <summary>What counts in a quorum.</summary>
public sealed class QuorumTests
{
    private static readonly VolumeShape Three = VolumeShape.ForCopies(3);

    [Theory]
    [InlineData("d1 d2", true)]
    [InlineData("d0 new d1", true)]
    [InlineData("d0 d1", false)]
    [InlineData("new d1", false)]
    [InlineData("d0 new", false)]
    [InlineData("d1 d1", false)]
    [InlineData("d1 stranger", false)]
    public void A_joint_configuration_needs_a_quorum_in_both_sets(string disks, bool isMet)
    {
        var joint = TestConfigurations.First(Three).Joint(0, "new");
        Assert.Equal(isMet, new Quorum(joint, Three, 0).IsMet(QuorumKind.Write, disks.Split(' ').Select(joint.VoteOf)));
    }

    [Fact]
    public void Votes_of_another_generation_and_absent_ones_do_not_count()
    {
        var first = TestConfigurations.First(Three);
        var later = first.Joint(0, "new").GivenUp();
        Assert.Equal(1, new Quorum(later, Three, 0).Count([later.VoteOf("d0"), first.VoteOf("d1"), null]));
        Assert.Equal(1, new Quorum(first, Three, 0).Count([later.VoteOf("d0"), first.VoteOf("d1"), null]));
        Assert.Equal(0, new Quorum(null, Three, 0).Count([new Vote { Disk = "d0" }, first.VoteOf("d1")]));
    }

    [Fact]
    public void The_value_that_a_quorum_has_reached_is_the_highest_whose_votes_are_one() =>
        Gen.Select(Gen.ULong[1, 9].Array[6], Gen.Bool, Gen.Enum<QuorumKind>()).Sample((values, isNewDisk, kind) =>
        {
            var shape = VolumeShape.ForCopies(6);
            var joint = TestConfigurations.First(shape).Joint(0, "new");
            var quorum = new Quorum(joint, shape, 0);
            Vote[] votes = [.. values.Select((_, copy) => joint.VoteOf(copy == 0 && isNewDisk ? "new" : $"d{copy}"))];
            ulong expected = values.Where(value => quorum.IsMet(kind, votes.Where((_, copy) => values[copy] >= value))).Max();
            Assert.Equal(expected, quorum.Reached(kind, [.. votes.Select(quorum.SeatOf)], values));
        });

    [Fact]
    public void A_hello_carries_the_greeted_vote_and_one_without_is_as_in_the_release()
    {
        var plain = new StreamHello(LogStream.Magic, "v", 2, 7);
        var voting = plain with { Vote = new Vote { Disk = "d0", Generation = 9 } };
        Assert.Equal("52444C320F000000070000000000000002000000010076", Convert.ToHexString(plain.Encode()));
        Assert.All([plain, voting], hello => Assert.Equal(hello, StreamHello.Decode(hello.Magic, hello.Encode().AsSpan(8))));
        Assert.Null(StreamHello.Decode(LogStream.Magic, voting.Encode().AsSpan(8..^3)));
        Assert.Null(StreamHello.Decode(LogStream.Magic, plain.Encode().AsSpan(8..^1)));
    }
}
