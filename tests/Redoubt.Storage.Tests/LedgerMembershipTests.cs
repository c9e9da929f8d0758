using System.Text;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>What a copy enforces of its configuration.</summary>
public sealed class LedgerMembershipTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void A_disk_joins_anew_for_each_joint_configuration_and_votes_no_more_once_it_is_left_out()
    {
        using var test = new TestLedger(isNew: false);
        test.Ledger.Epochs.Learn([new Truncation { Epoch = 1 }], "a peer");
        test.Append(null, test.Frame(1, 0, Begin + 100));
        test.Ledger.Joins.LearnedPins(2);
        Assert.True(test.Ledger.Joins.Join(2, 1, [(Begin + 100, 1)]));

        var givenUp = test.Configuration.GivenUp();
        test.Ledger.Members.Configure(givenUp);
        test.Restart();
        Assert.Equal((3UL, null), (test.Ledger.Members.Generation, test.Ledger.Members.Vote));
        Assert.Throws<SegmentNotReadyException>(() => test.Ledger.Epochs.Grant(2, "test"));
        Assert.Throws<SegmentNotReadyException>(() => test.Ledger.Appends.Enter(new TestLedger.Writer(1)));

        // What it heard under generation 2 is out of date under generation 4.
        test.Ledger.Members.Configure(givenUp.Joint(0, test.Ledger.Members.DiskId));
        test.Ledger.Joins.LearnedPins(2);
        Assert.False(test.Ledger.Joins.Join(2, 1, [(Begin + 100, 1)]));
        Assert.False(test.Ledger.Joins.Join(4, 1, [(Begin + 100, 1)]));
        test.Ledger.Joins.LearnedPins(4);
        Assert.True(test.Ledger.Joins.IsJoined());
    }

    [Fact]
    public void A_newer_configuration_ends_the_streams_and_calls_of_the_older_one()
    {
        using var test = new TestLedger();
        test.OpenWriter(1);
        var greeted = test.Ledger.Members.Vote!;
        var writer = new TestLedger.Writer(1);
        test.Ledger.Appends.Enter(writer, greeted);
        var joint = test.Configuration.Joint(1, "new");
        test.Ledger.Members.Configure(joint);
        test.Ledger.Members.Configure(test.Configuration);

        Assert.IsType<GenerationRefusedException>(writer.Failure);
        Assert.Throws<GenerationRefusedException>(() => test.Ledger.Appends.Enter(new TestLedger.Writer(1), greeted));
        Assert.Throws<GenerationRefusedException>(() => test.Ledger.Appends.Enter(new TestLedger.Writer(1), joint.VoteOf("d1")));
        Assert.Throws<GenerationRefusedException>(() => test.Ledger.Epochs.Grant(2, "test", greeted.Generation));
        Assert.Throws<GenerationRefusedException>(() => test.Ledger.Epochs.Truncate(new TruncationPoint(2, 0, 0), [], greeted.Generation));
        Assert.Equal(2UL, test.Ledger.Epochs.Grant(2, "test", joint.Generation).Epoch);
    }

    [Fact]
    public void A_copy_passes_on_where_a_member_has_moved_and_keeps_its_writer()
    {
        const string Address = "http://127.0.0.1:99";
        using var test = new TestLedger();
        test.OpenWriter(1);
        var writer = new TestLedger.Writer(1);
        test.Ledger.Appends.Enter(writer, test.Ledger.Members.Vote);
        test.Ledger.Members.Configure(test.Configuration.WithAddresses(member => member.Copy == 1 ? Address : ""));
        Assert.Equal((false, Address), (writer.HasFailed, test.Ledger.State().Configuration.Members[1].Address));
    }

    [Fact]
    public void A_configuration_that_does_not_fit_the_volume_is_refused()
    {
        using var test = new TestLedger();
        var tail = test.Configuration.Joint(1, "new");
        tail.Next[1].Role = MemberRole.LogOnly;
        Assert.Throws<ArgumentException>(() => test.Ledger.Members.Configure(tail));
        Assert.Throws<ArgumentException>(() => test.Ledger.Members.Configure(test.Configuration.Joint(1, "d2")));
        Assert.Throws<ArgumentException>(() => test.Ledger.Members.Configure(new VolumeConfiguration { Generation = 99 }));
        Assert.Equal(test.Configuration, test.Ledger.Members.Configuration);
    }

    [Theory]
    [InlineData(true, "", "", "first-0")]
    [InlineData(true, "mine", "mine", "mine")]
    [InlineData(false, "", "", null)]
    [InlineData(false, "mine", "mine", null)]
    [InlineData(true, "", "other", null)]
    [InlineData(true, "mine", "", null)]
    public void A_disk_of_format_5_stays_a_member_only_if_it_held_its_place(bool joined, string placeId, string holder, string? member)
    {
        using var test = new TestLedger();
        string members = holder.Length == 0 ? "" : $$"""{"Copy":0,"Epoch":1,"Id":"{{holder}}"}""";
        string json = $$"""
            {"Volume":"{{test.Context.Options.Volume}}","Group":0,"Writer":"","Truncations":[],"Joined":{{(joined ? "true" : "false")}},
            "Quarantine":"","Members":[{{members}}],"PlaceId":"{{placeId}}","TookOver":false,"Pins":[]}
            """;
        string file = Path.Combine(test.Folder, SegmentFile.FileName);
        test.Restart(() => File.WriteAllText(file, $"redoubt-segment 5 {Crc32C.Compute(Encoding.UTF8.GetBytes(json)):x8}\n{json}"));

        string id = test.Ledger.Members.DiskId;
        Assert.Equal(member is not null, test.Ledger.Members.Counts);
        Assert.Equal(member, id == placeId || id == ConfigurationRules.FirstDisk(0) ? id : null);
        test.Restart();
        Assert.Equal(id, test.Ledger.Members.DiskId);
    }
}
