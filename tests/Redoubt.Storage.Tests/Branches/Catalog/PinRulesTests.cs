using Redoubt.Protocol;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class PinRulesTests
{
    private const long Now = 1_800_000_000_000;

    [Fact]
    public void An_older_program_strips_no_branch_and_deletes_none()
    {
        var branch = Entry("a", "dev", 1, BranchStage.Confirmed);
        var stripped = branch with { Branch = null };
        Assert.Equal(branch.Branch, Assert.Single(Merged([branch], stripped, stripped.Deleted(Now))).Branch);

        // What it stored before its upgrade gives way to the data.
        foreach (var stored in new[] { stripped, stripped.Deleted(Now) })
        {
            Assert.Equal(branch.Branch, Assert.Single(Merged([stored], branch), p => p.Holds()).Branch);
        }

        // Until the data comes, the versions are kept.
        Assert.True(Assert.Single(Merged([], stripped)).Holds());
    }

    [Fact]
    public void A_temporary_branch_s_tombstone_is_kept_for_a_day_and_a_user_s_for_longer()
    {
        const long Day = 24 * 3600 * 1000;
        string id = Guid.NewGuid().ToString("D");
        var temporary = Entry(id, TemporaryBranch.NameOf(id), 1, BranchStage.Confirmed);
        Assert.False(PinMerge.IsStale(temporary, Now + Day));
        Assert.False(PinMerge.IsStale(temporary.Deleted(Now), Now + Day - 1));
        Assert.True(PinMerge.IsStale(temporary.Deleted(Now), Now + Day));
        Assert.False(PinMerge.IsStale(Entry("a", TemporaryBranch.NameOf(id), 2, BranchStage.Confirmed).Deleted(Now), Now + Day));
    }

    [Fact]
    public void Copies_agree_in_whatever_order_they_hear()
    {
        var old = Entry("a", "dev", 1, BranchStage.Confirmed);
        var other = Entry("d", "other", 4, BranchStage.Confirmed);
        SnapshotPin[] news =
        [
            old,
            old with { Branch = old.Branch! with { Version = 1, MaxBytes = 7 } },
            old with { Branch = old.Branch! with { Version = 1, MaxBytes = 8 } },
            Entry("b", "dev", 2, BranchStage.Proposed),
            Entry("b", "dev", 2, BranchStage.Confirmed),
            Entry("b", "dev", 9, BranchStage.Proposed) with { At = 16 },
            Entry("c", "dev", 3, BranchStage.Proposed),
            other,
            other.Deleted(Now),
        ];
        var random = new Random(1);
        var digests = new HashSet<ulong>();
        for (int round = 0; round < 300; round++)
        {
            random.Shuffle(news);
            var index = new PinIndex(news.Aggregate(new List<SnapshotPin>(), (pins, pin) => Merged(pins, pin)));
            Assert.Equal(["b"], index.All.Where(p => p.Branch!.IsVisible).Select(p => p.Id));
            Assert.Equal((8UL, 8L, false), (index.Find("b")!.At, index.Find("a")!.Branch!.MaxBytes, index.Find("d")!.IsInForce()));
            digests.Add(index.Digest.Sum);
        }

        Assert.Single(digests);
    }

    [Fact]
    public void A_copy_votes_for_one_point_of_a_volume_and_for_no_child_of_a_hidden_branch()
    {
        var proposed = Entry("a", "dev", 1, BranchStage.Proposed);
        var hidden = Entry("p", "parent", 2, BranchStage.Confirmed);
        var pins = new PinIndex([proposed, hidden with { Branch = hidden.Branch! with { IsHidden = true } }]);
        BranchVotes.RequireProposable(pins, proposed);
        Assert.Equal(Refusal.Contradiction, Against(pins, proposed with { Branch = proposed.Branch! with { At = 16 } }));
        var child = Entry("c", "child", 3, BranchStage.Proposed);
        Assert.Equal(Refusal.NoSnapshot, Against(pins, child with { Branch = child.Branch! with { Parent = "p" } }));
    }

    [Fact]
    public void A_copy_confirms_a_proposal_or_abandons_it_or_votes_for_a_later_one_but_never_two_of_those()
    {
        var (proposed, confirmed) = (Entry("a", "dev", 1, BranchStage.Proposed), Entry("a", "dev", 1, BranchStage.Confirmed));
        var givenUp = Ballot(proposed, 1, BranchVerdict.GiveUp);
        var abandon = givenUp with { Branch = givenUp.Branch! with { IsAbandoned = true } };
        var later = Entry("b", "dev", 2, BranchStage.Proposed);
        Assert.Equal(Refusal.Contradiction, Against(Voted([proposed], confirmed), abandon));
        Assert.Equal(Refusal.Contradiction, Against(Voted([proposed], abandon), confirmed));
        Assert.Equal(Refusal.Taken, Against(Voted([proposed], confirmed), later));
        Assert.Equal(Refusal.Taken, Against(Voted([proposed], later), confirmed));
    }

    [Fact]
    public void A_copy_votes_in_no_ballot_below_its_promise_and_passes_the_promise_on()
    {
        var proposed = Entry("a", "dev", 1, BranchStage.Proposed);
        var promised = Merged([], proposed with { Branch = proposed.Branch! with { Ballot = new BranchBallot(5, 0, BranchVerdict.None) } });
        Assert.NotEqual(new PinIndex([proposed]).Digest.Sum, new PinIndex(promised).Digest.Sum);
        Assert.Equal(Refusal.Contradiction, Against(new PinIndex(promised), Ballot(proposed, 0, BranchVerdict.Keep)));
        Assert.Equal(Refusal.Contradiction, Against(new PinIndex(promised), Ballot(proposed, 4, BranchVerdict.GiveUp)));

        // The vote of an earlier ballot that turns up later changes no verdict.
        var givenUp = Voted(promised, Ballot(proposed, 5, BranchVerdict.GiveUp));
        var late = Merged([.. givenUp.All], Ballot(proposed, 0, BranchVerdict.Keep));
        Assert.Equal(BranchBallot.For(5, BranchVerdict.GiveUp), Assert.Single(late).Branch!.Ballot);
    }

    [Fact]
    public void A_vote_to_keep_a_reset_hides_nothing_and_holds_off_later_proposals_and_a_reaper_without_ballots()
    {
        var (old, reset) = (Entry("a", "dev", 1, BranchStage.Confirmed), Entry("b", "dev", 2, BranchStage.Proposed));
        var voted = Voted([old, reset], Ballot(reset, 0, BranchVerdict.Keep));
        Assert.Equal(["a"], voted.All.Where(p => p.Branch!.IsVisible).Select(p => p.Id));
        var later = Entry("c", "dev", 3, BranchStage.Proposed);
        Assert.Equal(Refusal.Taken, Against(voted, later with { Branch = later.Branch! with { Replaces = "a" } }));
        Assert.Equal(Refusal.Contradiction, Against(voted, reset with { Branch = reset.Branch! with { IsAbandoned = true } }));

        // A decided entry has the digest that release 0.2.0 computes.
        var confirmed = Entry("b", "dev", 2, BranchStage.Confirmed);
        Assert.Equal(new PinIndex(Merged([old], confirmed)).Digest.Sum, new PinIndex(Merged([.. voted.All], confirmed)).Digest.Sum);
    }

    [Fact]
    public void A_digest_leaves_out_the_buckets_that_are_equal()
    {
        List<SnapshotPin> pins = [.. Enumerable.Range(1, 1000).Select(i => Entry($"id{i}", $"b{i}", i, BranchStage.Confirmed))];
        var (before, after) = (new PinIndex(pins), new PinIndex(Merged(pins, pins[500].Deleted(Now))));
        Assert.Empty(new PinIndex([.. pins.Select(p => p with { IsHeld = false }).Reverse()]).Differing(before.Digest.Bytes));
        var sent = after.Differing(before.Digest.Bytes).ToArray();
        Assert.Contains(after.Find("id501"), sent);
        Assert.InRange(sent.Length, 1, 40);
        Assert.Equal(1000, after.Differing(Google.Protobuf.ByteString.Empty).Count());
    }

    internal static SnapshotPin Entry(string id, string name, long serial, BranchStage stage) => new()
    {
        Id = id,
        Name = SnapshotPin.BranchPrefix + name,
        At = 8,
        GroupEnd = 8,
        CreatedUnixMs = Now,
        IsHeld = true,
        Branch = new BranchData { Parent = "root", At = 8, PinnedAt = 8, Serial = serial, Stage = stage },
    };

    private static SnapshotPin Ballot(SnapshotPin pin, ulong number, BranchVerdict verdict) => pin with
    {
        Branch = pin.Branch! with { Stage = BranchStage.Chosen, Ballot = BranchBallot.For(number, verdict) },
    };

    private static List<SnapshotPin> Merged(List<SnapshotPin> mine, params SnapshotPin[] theirs)
    {
        var merge = new PinMerge(new PinIndex(mine), horizon: 0, Now);
        Array.ForEach(theirs, merge.Learn);
        return merge.Finish() ?? mine;
    }

    private static PinIndex Voted(IReadOnlyList<SnapshotPin> mine, SnapshotPin request)
    {
        var merge = new PinMerge(new PinIndex(mine), horizon: 0, Now);
        BranchVotes.Vote(new PinIndex(mine), request, merge);
        return new PinIndex(merge.Finish() ?? mine);
    }

    private static Refusal Against(PinIndex pins, SnapshotPin request) =>
        Assert.Throws<SnapshotException>(() => Voted(pins.All, request)).Refusal;
}
