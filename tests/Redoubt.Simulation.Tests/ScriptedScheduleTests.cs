using Redoubt.Protocol.Configurations;
using Redoubt.Simulation.Volume;
using static Redoubt.Simulation.Tests.VolumeScript;

namespace Redoubt.Simulation.Tests;

/// <summary>Sequences of faults that random schedules rarely reach. Each runs with several seeds, which vary delays and records.</summary>
public sealed class ScriptedScheduleTests
{
    private static int ManySeeds => Tier.IsQuick ? 4 : 30;

    [Fact]
    public void An_emptied_disk_acknowledges_nothing_to_a_fenced_writer() => Run(copies: 3, groups: 1, seeds: 5, (schedule, old) =>
    {
        schedule.Network.Split(old.Number, 2);
        schedule.RunFor(0.2);
        var next = Open(schedule);
        schedule.RunFor(0.2);

        // The empty disk reaches only the old writer and the copy that still obeys it.
        schedule.Nodes[1].Crash(power: false);
        schedule.Nodes[0].Wipe();
        schedule.Network.Split(next.Number);
        schedule.Nodes[0].Start();
        schedule.RunFor(10);
    });

    [Fact]
    public void An_emptied_disk_does_not_renew_a_fenced_writers_lease() => Run(copies: 6, groups: 1, seeds: 3, (schedule, old) =>
    {
        old.FallSilent();
        schedule.RunFor(0.5);
        schedule.Network.Split(old.Number, 4, 5);
        var next = Open(schedule);
        schedule.Nodes.Skip(1).Take(3).ToList().ForEach(node => node.Crash(power: false));
        schedule.Nodes[0].Wipe();
        schedule.Network.Split(next.Number);
        schedule.Nodes[0].Start();
        schedule.RunFor(10);
        Assert.False(old.HasLease);
    });

    [Fact]
    public void A_move_that_only_one_group_has_heard_of_loses_no_commit() => Run(copies: 3, groups: 2, ManySeeds, (schedule, old) =>
    {
        // The configuration that ends the move reaches one group of one copy, and with it the successor's address.
        var successor = schedule.StartSuccessor(copy: 0);
        Assert.True(schedule.RunUntil(() => schedule.Issuer.Names(successor), seconds: 10), schedule.Violation);
        schedule.Network.CutOff(Issuer.Number, true);
        schedule.Nodes[1].Groups[0].Configure(schedule.Issuer.Newest!.WithAddresses(m => m.Copy == 0 ? successor.Address : ""));
        schedule.RunFor(0.05);

        // The old writer keeps the old process and copy 2. The next writer reaches the successor and copy 1.
        schedule.Network.Sever(old.Number, 1);
        schedule.RunFor(0.2);
        old.Die();
        schedule.Nodes[2].Crash(power: false);
        var next = schedule.StartWriter();
        schedule.RunFor(8);
        schedule.Nodes[2].Start();
        Assert.True(schedule.RunUntil(() => next.Serves, seconds: 20), schedule.Violation);
    });

    [Fact]
    public void A_writer_finds_a_moved_copy_whose_address_the_others_had_lost() => Run(copies: 3, groups: 2, seeds: 3, (schedule, old) =>
    {
        var (left, moved) = (schedule.Nodes[0], schedule.StartSuccessor(copy: 0));
        Assert.True(schedule.RunUntil(() => schedule.Issuer.Names(moved) && schedule.Issuer.IsSettled, seconds: 10), schedule.Violation);
        schedule.Issuer.IsPaused = true;
        old.Die();
        left.Crash(power: false);
        List<StorageNode> members = [moved, .. schedule.Nodes.Skip(1)];
        members.ForEach(node => node.Stop());
        schedule.RunFor(3);
        members.ForEach(node => node.Start());

        // The next writer knows the configured addresses, and has greeted the others before the issuer tells them the new one.
        Open(schedule);
        schedule.RunFor(2);
        Assert.DoesNotContain(moved.Groups, group => group.Ledger.Appends.HasWriter);
        schedule.Issuer.IsPaused = false;
        Assert.True(
            schedule.RunUntil(() => moved.Groups.All(group => group.Ledger.Appends.HasWriter), seconds: 10),
            schedule.Violation ?? "the moved copy gets no WAL");
    });

    [Fact]
    public void A_successor_is_no_part_of_a_snapshots_quorum() => Run(copies: 3, groups: 1, seeds: 5, (schedule, old) =>
    {
        var successor = CopyEverything(schedule, copy: 1);

        // Log that only copy 2 has, and the successor from it: not durable, and cut off by the next writer.
        schedule.Network.Split(old.Number, 2, successor.Number);
        schedule.RunFor(0.5);
        old.Die();
        schedule.RunUntil(() => successor.Groups[0].Ledger.Scl == schedule.Nodes[2].Groups[0].Ledger.Scl, seconds: 20);
        var made = successor.Snapshots.CreateAsync("base", "", "", CancellationToken.None);
        schedule.RunUntil(() => made.IsCompleted, seconds: 20);
        Assert.True(made.IsFaulted, "the snapshot was made");
        Open(schedule).FallSilent();
        schedule.Network.Split();
        schedule.RunFor(5);
        Open(schedule);
    });

    [Fact]
    public void A_move_does_not_end_while_old_members_can_renew_a_fenced_lease() => Run(copies: 6, groups: 1, seeds: 3, (schedule, old) =>
    {
        old.FallSilent();
        var successor = schedule.StartSuccessor(copy: 0);
        Assert.True(schedule.RunUntil(() => schedule.Issuer.Newest!.Next.Count > 0, seconds: 10), schedule.Violation);

        // Three members store the joint configuration, which is enough for the successor to join. The other three keep the writer.
        schedule.Network.Split(old.Number, 0, 4, 5);
        schedule.RunFor(8);
        schedule.StartWriter();
        schedule.RunFor(12);
        Assert.False(schedule.Issuer.Names(successor));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Three_members_of_six_rebuild_lost_disks(int wiped) => Run(copies: 6, groups: 2, seeds: 2, (schedule, _) =>
    {
        schedule.Nodes.Take(3).ToList().ForEach(node => node.Crash(power: true));
        foreach (var node in schedule.Nodes.Take(wiped))
        {
            node.Wipe();
            node.Start();
        }

        schedule.RunFor(0.5);
        var writer = Open(schedule);
        ulong before = schedule.AcknowledgedEnd;
        Assert.True(schedule.RunUntil(() => writer.Serves && schedule.AcknowledgedEnd > before, seconds: 10), schedule.Violation);
    });

    [Fact]
    public void A_new_disk_that_stays_away_does_not_hold_up_the_next_one() => Run(copies: 6, groups: 1, seeds: 2, (schedule, _) =>
    {
        schedule.Nodes[0].Wipe();
        schedule.Nodes[0].Start();
        Assert.True(schedule.RunUntil(() => schedule.Issuer.Newest!.Next.Count > 0, seconds: 10), schedule.Violation);
        schedule.Nodes[0].Crash(power: true);
        schedule.Nodes[1].Wipe();
        schedule.Nodes[1].Start();
        Assert.True(schedule.RunUntil(() => schedule.Issuer.Names(schedule.Nodes[1]), seconds: 10), schedule.Violation);
    });

    [Fact]
    public void Commits_and_recoveries_need_no_issuer_during_a_change() => Run(copies: 3, groups: 2, seeds: 3, (schedule, old) =>
    {
        schedule.StartSuccessor(copy: 0);
        Assert.True(schedule.RunUntil(() => schedule.Nodes[1].Groups[0].Ledger.Members.Generation == 2, seconds: 10), schedule.Violation);
        schedule.Network.CutOff(Issuer.Number, true);
        schedule.Issuer.IsPaused = true;
        old.Die();
        Open(schedule);
        ulong before = schedule.AcknowledgedEnd;
        Assert.True(schedule.RunUntil(() => schedule.AcknowledgedEnd > before, seconds: 5), schedule.Violation);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_of_several_groups_without_a_writer_has_every_acknowledged_commit(bool storageRestarts) =>
        Run(copies: 3, groups: 3, seeds: 8, (schedule, writer) =>
        {
            writer.Die();
            schedule.RunFor(1);
            foreach (var node in storageRestarts ? schedule.Nodes : [])
            {
                node.Stop();
                node.Start();
            }

            var made = schedule.Nodes[0].Snapshots.CreateAsync("before", "", "", CancellationToken.None);
            schedule.RunUntil(() => made.IsCompleted, seconds: 20);
            Assert.True(made.IsCompletedSuccessfully, made.Exception?.Message ?? schedule.Violation);
            ulong at = made.Result.Lsn;
            Assert.InRange(at, schedule.AcknowledgedEnd, ulong.MaxValue);

            // No recovery cuts it off, whichever copy is missing.
            schedule.Nodes[schedule.Seed % 3].Crash(power: true);
            Open(schedule);
            Assert.InRange(schedule.AcknowledgedEnd, at, ulong.MaxValue);
        });

    private static StorageNode CopyEverything(Schedule schedule, int copy)
    {
        schedule.Issuer.IsPaused = true;
        var successor = schedule.StartSuccessor(copy);
        ulong end = schedule.AcknowledgedEnd;
        Assert.True(schedule.RunUntil(() => successor.Groups[0].Ledger.Scl >= end, seconds: 10), schedule.Violation);
        return successor;
    }
}
