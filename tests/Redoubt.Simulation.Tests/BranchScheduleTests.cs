using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Branches;
using Redoubt.Simulation.Volume;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Wal;
using static Redoubt.Simulation.Tests.BranchScript;

namespace Redoubt.Simulation.Tests;

/// <summary>The traps in joining a branch (docs/decisions/0143), each as a script.</summary>
[Full]
public sealed class BranchScheduleTests
{
    [Theory]
    [InlineData(3, 1)]
    [InlineData(6, 2)]
    public void A_branch_opens_with_a_zone_down_that_catches_up_by_itself(int copies, int groups) => Run(copies, groups, 2, script =>
    {
        var zone = script.Nodes.Take(copies / 3).ToList();
        zone.ForEach(node => node.Crash(power: true));
        var branch = script.Create();
        script.Commit(branch).Die();

        // No copy has closed the branch in order, and the zone has never heard of it.
        foreach (var node in script.Nodes.Except(zone))
        {
            node.Crash(power: true);
        }

        script.RequireAllWhole();
    });

    [Fact]
    public void A_branch_closes_although_a_copy_has_WAL_behind_a_gap_that_nobody_can_fill() => Run(copies: 3, groups: 1, seeds: 1, script =>
    {
        var branch = script.Create();
        var writer = script.Commit(branch);
        writer.FallSilent();
        script.Schedule.RunFor(1);
        writer.Die();

        // As after a power loss that keeps the later of two unsynced frames.
        var ledger = script.Nodes[0].CopiesOf(branch.Volume)[0].Ledger;
        var (frame, start) = (new LogFrameWriter(), new Lsn(branch.Truth.End + 800));
        frame.Begin(ledger.Epoch, start);
        frame.Add(LogEntryKind.WalRecord, start, new Lsn(start.Value + 40), 1, new byte[40]);
        ledger.Log.Append([PendingAppend.Parse(frame.Finish(), writer: null)]);
        Assert.Equal(PeerNeed.Log, ledger.Status.Need());
        script.UntilClosed();
        script.RequireAllWhole();
    });

    [Fact]
    public void A_copy_that_was_away_is_rebuilt_when_the_others_have_removed_the_WAL() => Run(copies: 3, groups: 1, seeds: 1, script =>
    {
        var branch = script.Create();
        script.Nodes[0].Crash(power: false);
        var writer = script.Commit(branch);
        var others = script.Nodes.Skip(1);
        script.Until(() => others.All(n => n.CopiesOf(branch.Volume)[0].Ledger.Chain.LogStart > branch.Truth.Origin), "WAL is removed");
        script.Create(branch);
        writer.Die();
        script.UntilClosed();
        script.RequireAllWhole();
        Assert.NotEqual(0, script.Schedule.Reached(Goal.BranchRebuilt));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_trim_inside_a_batch_moves_the_earliest_point_behind_that_batch(int groups) => Run(copies: 3, groups, seeds: 1, script =>
    {
        var parent = script.Create();
        script.Commit(parent);
        static bool IsCut(IReadOnlyList<GroupCopy> copies) => copies is [var first, ..]
            && first.Pages.Counters!.Earliest() > first.Ledger.Chain.LogStart
            && first.Ledger.Chain.LogStart > first.Ledger.Pins.OldestPinnable;

        script.Until(() => script.Nodes.Any(n => IsCut(n.CopiesOf(parent.Volume))), "a trim cuts a batch");
        script.Nodes.ToList().ForEach(script.Tree.Probe);
        Assert.True(script.Schedule.Reached(Goal.CountersRefused) > 0, script.Schedule.Violation);
        parent.Writers[^1].Die();
        script.Schedule.RunFor(2);
        var made = script.Tree.CreateAtEarliestAsync(parent);
        script.Until(() => made.IsCompleted, "the catalog answers");
        script.Commit(Assert.IsType<ModelBranch>(made.Result)).Die();
        script.RequireAllWhole();
    });

    [Fact]
    public void A_branch_opens_with_a_zone_down_during_a_joint_configuration() => Run(copies: 6, groups: 1, seeds: 2, script =>
    {
        var (older, issuer) = (script.Create(), script.Schedule.Issuer);
        script.Nodes[0].Wipe();
        script.Nodes[0].Start();
        script.Until(() => script.Nodes.Skip(2).All(n => n.Groups[0].Ledger.Members.Configuration!.Next.Count > 0), "the change has begun");
        issuer.IsPaused = true;
        script.Nodes[0].Crash(power: false);
        script.Nodes[1].Crash(power: false);
        script.Commit(older);
        script.Commit(script.Create());
        Assert.NotEmpty(issuer.Newest!.Next);
        issuer.IsPaused = false;
        script.RequireAllWhole();
    });

    [Fact]
    public void A_replacement_disk_is_no_founder() => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var branch = script.Create();
        script.CommitWithout(script.Nodes[2], branch);
        script.Nodes[0].Wipe();
        Start(script.Nodes[0], opensBranches: false);
        script.UntilMember(script.Nodes[0]);

        // One member that has never opened the branch proves nothing.
        script.Schedule.RunFor(3);
        Assert.Equal(1, script.Nodes[0].Branches!.Members.Incomplete);
        script.RequireNoQuorumWithout(script.Nodes[1], branch);
    });

    [Fact]
    public void A_founder_that_has_left_and_come_back_is_no_founder() => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (branch, founder) = (script.Create(), script.Nodes[0]);
        founder.Branches!.IsPaused = true;
        var standIn = script.Schedule.StartSuccessor(copy: 0);
        script.Schedule.MoveTo(standIn);
        script.UntilMember(standIn);
        script.Until(() => standIn.Branches!.Members.Incomplete == 0, "the stand-in has joined the branch");
        script.CommitWithout(script.Nodes[2], branch);
        script.Schedule.MoveTo(founder);
        script.UntilMember(founder);
        standIn.Crash(power: false);
        script.RequireNoQuorumWithout(script.Nodes[1], branch);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_folder_does_not_look_like_one_that_never_was(bool whileDown) => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (branch, node) = (script.Create(), script.Nodes[0]);
        script.CommitWithout(script.Nodes[2], branch);
        node.BranchDisk.Lose(branch.Volume, group: 0);
        if (whileDown)
        {
            node.Crash(power: true);
        }

        Start(node, opensBranches: false);
        Assert.True(whileDown || node.Branches!.TryOpen(branch.Volume));
        script.RequireNoQuorumWithout(script.Nodes[1], branch);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_lost_folder_rejoins_only_when_no_writer_counts_its_acknowledgements() => Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (branch, node, network) = (script.Create(), script.Nodes[0], script.Schedule.Network);
        var writer = script.Commit(branch);

        // Only this copy has the last records, and the writer remembers that it has.
        network.Split(writer.Number, node.Number);
        script.Schedule.RunFor(1);
        writer.FallSilent();
        script.Schedule.Issuer.IsPaused = true;
        node.Crash(power: false);
        node.BranchDisk.Lose(branch.Volume, group: 0);
        network.Split(writer.Number);
        node.Start();
        script.Until(() => node.Groups[0].Pages.Applied >= branch.Truth.Origin, "the parent is applied up to the pin");
        Assert.True(node.Branches!.TryOpen(branch.Volume));
        script.Schedule.RunFor(3);
        Assert.Equal(1, node.Branches.Members.Incomplete);

        network.Split();
        script.Until(() => writer.IsIdle, "the last records are acknowledged");
        script.Schedule.Issuer.IsPaused = false;
        script.RequireAllWhole();
        Assert.Equal(2UL, script.Schedule.Issuer.Newest!.Generation);
    });

    [Theory]
    [InlineData(3, 2)]
    [InlineData(6, 1)]
    public void Every_branch_outlives_the_replacement_of_all_disks(int copies, int groups) => Run(copies, groups, seeds: 1, script =>
    {
        var (used, unused) = (script.Create(), script.Create());
        script.Commit(used).Die();
        var child = script.Create(used);
        script.Commit(script.Create(child)).Die();
        script.Delete(used);
        script.Nodes.ToList().ForEach(script.ReplaceDisk);
        Assert.DoesNotContain(script.Nodes, node => node.BranchDisk.Has(unused.Volume));
        script.RequireAllWhole();
    });

    [Fact]
    public void A_parent_whose_last_writer_died_before_truncating_serves_its_child_on_every_disk() => Run(3, groups: 1, seeds: 2, script =>
    {
        var (parent, late) = (script.Create(), script.Nodes[2]);
        script.Commit(parent).Die();
        late.Crash(power: false);
        script.Commit(parent).Die();
        script.Create(parent);
        Start(late, opensBranches: false);
        script.Until(() => late.Groups[0].Ledger.Members.Counts, "its disk is checked");
        foreach (var node in script.Nodes)
        {
            Assert.True(node.Branches!.TryOpen(parent.Volume));
            node.CopiesOf(parent.Volume)[0].Ledger.Epochs.Grant(epoch: 100, "a compute that dies now");
        }

        script.Delete(parent);
        Start(late);
        script.ReplaceDisk(script.Nodes[0]);
        script.ReplaceDisk(script.Nodes[1]);
        script.RequireAllWhole();
    });

    [Fact]
    public void A_branch_follows_its_roots_configuration_and_never_changes_it() => Run(copies: 3, groups: 1, seeds: 1, script =>
    {
        var (branch, node) = (script.Create(), script.Nodes[0]);
        script.Commit(branch);
        var (root, copy) = (node.Groups[0], node.CopiesOf(branch.Volume)[0]);
        var (first, second) = (root.Ledger.Members.Configuration!, root.Ledger.Members.Configuration!.Clone());
        second.Generation = 2;
        var forged = second.WithAddresses(_ => "http://nowhere");
        copy.Configure(forged);
        script.Schedule.RunFor(1);
        Assert.Equal((first, first), (root.Ledger.Members.Configuration, copy.Ledger.Members.Configuration));

        root.Configure(second);
        Assert.Equal(new Vote { Disk = root.Ledger.Members.DiskId, Generation = 2 }, copy.Ledger.Members.Vote);
        Assert.Throws<GenerationRefusedException>(() => copy.Ledger.Epochs.Grant(epoch: 100, "late", generation: 1));

        root.Ledger.Members.Quarantine("its disk lies");
        Assert.False(copy.Ledger.Members.Counts);
        Assert.Null(node.Branches!.Members.Answer(new BranchStatesRequest { Segment = new SegmentId() }).Vote);
        root.Ledger.Members.Quarantine(null);
        Assert.True(copy.Ledger.Members.Counts);
    });

    [Fact]
    public void Nobody_votes_in_a_branch_under_a_generation_before_its_own()
    {
        // A disk that joined the root under generation 2 is a founder, and would miss what was committed under generation 1.
        static bool VotesUnder(ulong generation) => BranchVoice.Of(
            new RootSeat("disk", new VolumeConfiguration { Generation = generation }, Votes: true, Since: 0, ""),
            BranchStanding.None,
            made: 2).Votes;

        Assert.False(VotesUnder(1));
        Assert.True(VotesUnder(2));
    }
}
