using Redoubt.Simulation.Volume;
using static Redoubt.Simulation.Tests.VolumeScript;

namespace Redoubt.Simulation.Tests;

/// <summary>Disks that are put back to a snapshot (docs/decisions/0155 and 0156), each fault as a script.</summary>
[Full]
public sealed class OlderDiskScheduleTests
{
    [Theory]
    [InlineData(3, 1, true)]
    [InlineData(3, 3, false)]
    [InlineData(6, 2, true)]
    [InlineData(6, 1, false)]
    public void An_older_zone_that_members_know_better_opens_nothing(int copies, int groups, bool hasIssuer) =>
        Run(copies, groups, seeds: 2, (schedule, writer) =>
        {
            schedule.Issuer.IsPaused = !hasIssuer;
            var zones = Zones(schedule);
            var disks = zones[0].ConvertAll(node => node.SnapshotDisk());
            schedule.RunFor(10);
            LoseCommitsOfFirstZone(schedule, writer, disks);
            RequireWaitForSecondZone(schedule);
        });

    [Theory]
    [InlineData(3, 2)]
    [InlineData(6, 1)]
    public void An_older_zone_that_only_the_issuer_knows_better_opens_nothing(int copies, int groups) =>
        Run(copies, groups, seeds: 2, (schedule, writer) =>
        {
            var zones = Zones(schedule);
            zones[2].ForEach(node => node.Stop());
            zones[0].ForEach(node => node.Stop());
            var disks = zones[0].ConvertAll(node => node.SnapshotDisk());
            zones[0].ForEach(node => node.Start());
            schedule.RunFor(2);
            LoseCommitsOfFirstZone(schedule, writer, disks);
            RequireWaitForSecondZone(schedule);
        });

    [Fact]
    public void The_issuer_records_what_members_know_of_a_silent_disk() => Run(copies: 3, groups: 2, seeds: 2, (schedule, writer) =>
    {
        var (older, witness, late) = (schedule.Nodes[0], schedule.Nodes[1], schedule.Nodes[2]);
        schedule.Network.CutOff(late.Number, true);
        var disk = older.SnapshotDisk();
        schedule.RunFor(10);
        writer.Die();
        older.Crash(power: false);
        schedule.Issuer.Resume();
        schedule.RunFor(5);
        witness.Crash(power: false);
        late.Crash(power: false);
        schedule.Network.CutOff(late.Number, false);
        older.PutBack(disk);
        older.Start();
        late.Start();
        RequireWaitForSecondZone(schedule);
    });

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(3, 3, false)]
    [InlineData(3, 1, true)]
    [InlineData(6, 2, true)]
    public void A_replica_drops_undone_records_when_all_disks_are_put_back(int copies, int groups, bool isCutOff) =>
        Run(copies, groups, seeds: 2, (schedule, writer) =>
        {
            var (backup, replica) = (schedule.BackUp(), schedule.StartReplica());
            schedule.RunFor(1);
            writer.FallSilent();
            Until(schedule, () => writer.IsIdle && replica.WhatDiffers is null, "the replica has all commits");
            ulong undone = schedule.AcknowledgedEnd;
            schedule.Network.CutOff(Replica.Number, isCutOff);
            schedule.Restore(backup);
            Assert.Contains("undone", replica.WhatDiffers, StringComparison.Ordinal);

            StartAll(schedule);
            writer = Open(schedule);
            Until(schedule, () => !isCutOff || schedule.AcknowledgedEnd > undone, "other WAL grows past the replica's");
            schedule.Network.CutOff(Replica.Number, false);
            RequireWhole(schedule, writer);
            Until(schedule, () => replica.WhatDiffers is null, "the replica shows the history that is left");
        });

    [Theory]
    [InlineData(1, 2, 0, false)]
    [InlineData(1, 1, 0, true)]
    [InlineData(3, 1, 0, false)]
    [InlineData(3, 2, 2, false)]
    [InlineData(3, 1, 2, true)]
    [InlineData(6, 2, 4, false)]
    public void A_volume_opens_when_all_disks_are_put_back(int copies, int groups, int replaced, bool losesRecord) =>
        Run(copies, groups, seeds: 2, (schedule, _) =>
        {
            var backup = schedule.BackUp();
            schedule.RunFor(3);
            foreach (var node in schedule.Nodes.Take(replaced))
            {
                node.Wipe();
                node.Start();
                Until(schedule, () => schedule.Issuer.Names(node) && schedule.Issuer.IsSettled, "the disk is replaced");
            }

            schedule.Restore(backup);
            if (losesRecord)
            {
                schedule.Issuer.Forget(backup.Configuration);
            }

            StartAll(schedule);
            RequireWhole(schedule, Open(schedule));
        });

    [Theory]
    [InlineData(3, 2)]
    [InlineData(6, 3)]
    public void A_volume_opens_when_a_read_quorum_is_put_back_and_the_other_disks_are_empty(int copies, int kept) =>
        Run(copies, groups: 1, seeds: 2, (schedule, writer) =>
        {
            writer.FallSilent();
            schedule.RunFor(2);
            var backup = schedule.BackUp();
            RestartAll(schedule);
            schedule.Restore(backup);
            schedule.Nodes.Skip(kept).ToList().ForEach(node => node.Wipe());
            StartAll(schedule);
            RequireWhole(schedule, Open(schedule));
            Assert.Equal(1, schedule.Reached(Goal.VolumeRestored));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_same_backup_can_be_put_back_twice(int copies) => Run(copies, groups: 2, seeds: 2, (schedule, _) =>
    {
        var backup = schedule.BackUp();
        RestartAll(schedule);
        for (int time = 1; time <= 2; time++)
        {
            schedule.Restore(backup);
            StartAll(schedule);
            RequireWhole(schedule, Open(schedule));
            Assert.Equal(time, schedule.Reached(Goal.VolumeRestored));
        }
    });

    [Fact]
    public void Most_disks_put_back_lose_nothing_that_another_still_has() => Run(copies: 3, groups: 2, seeds: 3, (schedule, writer) =>
    {
        var disks = schedule.BackUp().Disks;
        RestartAll(schedule);
        writer.FallSilent();
        Until(schedule, () => writer.IsIdle && schedule.WhatIsNotWhole() is null, "all copies have all commits");
        writer.Die();
        schedule.Nodes.Take(2).ToList().ForEach(node => node.PutBack(disks[node.Index]));
        StartAll(schedule);
        RequireWhole(schedule, Open(schedule));
    });

    [Fact]
    public void All_disks_can_be_put_back_after_most_were() => Run(copies: 3, groups: 1, seeds: 6, (schedule, writer) =>
    {
        writer.FallSilent();
        Until(schedule, () => writer.IsIdle && schedule.WhatIsNotWhole() is null, "all copies have all commits");
        writer.Die();
        var backup = schedule.BackUp();
        RestartAll(schedule);
        schedule.Nodes.Take(2).ToList().ForEach(node => node.PutBack(backup.Disks[node.Index]));
        StartAll(schedule);
        RequireWhole(schedule, Open(schedule));

        // The third disk has kept its id, and hears from its peers that it is still a member before the issuer can contradict it.
        schedule.Restore(backup);
        schedule.Issuer.IsPaused = true;
        StartAll(schedule);
        schedule.Nodes[2].Configure(schedule.Issuer.Newest!, StorageNodes.Root);
        schedule.Issuer.IsPaused = false;
        writer = Open(schedule);
        schedule.Nodes[2].Wipe();
        schedule.Nodes[2].Start();
        RequireWhole(schedule, writer);
    });

    [Fact]
    public void A_disk_from_before_a_restore_takes_no_part_until_it_is_emptied() => Run(copies: 3, groups: 1, seeds: 2, (schedule, _) =>
    {
        var (backup, node) = (schedule.BackUp(), schedule.Nodes[0]);
        RestartAll(schedule);
        var undone = node.SnapshotDisk();
        schedule.Restore(backup);
        StartAll(schedule);
        Until(schedule, () => schedule.Reached(Goal.VolumeRestored) > 0 && schedule.Issuer.IsSettled, "the volume is restored");
        var writer = Open(schedule);
        node.PutBack(undone);
        node.Start();
        schedule.RunFor(10);
        var state = node.Groups[0].State();
        Assert.Equal((null, true), (state.Vote, state.Rollback.EndsWith("empty it", StringComparison.Ordinal)));

        node.Wipe();
        node.Start();
        RequireWhole(schedule, writer);
    });

    [Fact]
    public void An_older_disk_does_not_vote_in_a_branch() => BranchScript.Run(copies: 3, groups: 1, seeds: 2, script =>
    {
        var (branch, node) = (script.Create(), script.Nodes[0]);
        script.Commit(branch).Die();
        script.UntilClosed();
        var disk = node.SnapshotDisk();
        script.Schedule.RunFor(5);
        script.CommitWithout(script.Nodes[2], branch);
        node.PutBack(disk);
        BranchScript.Start(node, opensBranches: false);
        script.UntilMember(node);
        script.RequireNoQuorumWithout(script.Nodes[1], branch);
        script.RequireAllWhole();
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_branch_opens_when_all_disks_are_put_back(int copies) => BranchScript.Run(copies, groups: 2, seeds: 2, script =>
    {
        var (schedule, branch) = (script.Schedule, script.Create());
        script.Commit(branch).Die();
        var (backup, undoBranch) = (schedule.BackUp(), branch.Truth.Save());
        script.Commit(branch).Die();
        RestartAll(schedule);
        schedule.Restore(backup);
        undoBranch();
        StartAll(schedule);
        Open(schedule);
        script.Commit(branch);
        script.RequireAllWhole();
        Assert.Equal(1, schedule.Reached(Goal.VolumeRestored));
    });

    /// <summary>Afterwards all copies and the issuer know better than any earlier snapshot.</summary>
    private static void RestartAll(Schedule schedule)
    {
        schedule.Nodes.ToList().ForEach(node => node.Stop());
        StartAll(schedule);
        schedule.RunFor(3);
    }

    private static List<StorageNode>[] Zones(Schedule schedule) =>
        [.. schedule.Nodes.Chunk(schedule.Nodes.Count / 3).Select(zone => zone.ToList())];

    private static void StartAll(Schedule schedule) => schedule.Nodes.ToList().ForEach(node => node.Start());

    private static void Until(Schedule schedule, Func<bool> condition, string what) =>
        Assert.True(schedule.RunUntil(condition, seconds: 30), $"seed {schedule.Seed}: {schedule.Violation ?? "in vain: " + what}");

    /// <summary>Commits reach two zones, the power fails, and the first zone is put back. The second, which has them, stays down.</summary>
    private static void LoseCommitsOfFirstZone(Schedule schedule, Writer writer, List<DiskSnapshot> disks)
    {
        var zones = Zones(schedule);
        zones[2].ForEach(node => node.Crash(power: true));
        ulong before = schedule.AcknowledgedEnd;
        Until(schedule, () => schedule.AcknowledgedEnd > before, "two zones commit");
        schedule.RunFor(3);
        writer.Die();
        zones[1].ForEach(node => node.Crash(power: true));
        zones[0].ForEach(node => node.PutBack(disks[node.Index]));
        zones[0].Concat(zones[2]).ToList().ForEach(node => node.Start());
    }

    private static void RequireWaitForSecondZone(Schedule schedule)
    {
        var writer = schedule.StartWriter();
        schedule.RunFor(15);
        Assert.False(writer.Serves || schedule.Violation is not null, schedule.Violation);
        StartAll(schedule);
        Until(schedule, () => writer.Serves, "the volume opens");
        schedule.Issuer.IsPaused = false;
        RequireWhole(schedule, writer);
    }

    private static void RequireWhole(Schedule schedule, Writer writer)
    {
        ulong before = schedule.AcknowledgedEnd;
        Until(schedule, () => schedule.AcknowledgedEnd > before, "the writer commits");
        writer.FallSilent();
        schedule.RunUntil(() => writer.IsIdle && schedule.WhatIsNotWhole() is null, seconds: 30);
        Assert.Null(schedule.Violation ?? schedule.WhatIsNotWhole());
    }
}
