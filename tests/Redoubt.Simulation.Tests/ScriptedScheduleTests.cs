using Redoubt.Protocol;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Tests;

/// <summary>Sequences of faults that random schedules rarely reach. Each runs with several seeds, which vary delays and records.</summary>
public sealed class ScriptedScheduleTests
{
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
    public void A_successor_counts_only_in_the_groups_that_it_has_taken_over() => Run(copies: 3, groups: 2, seeds: 30, (schedule, old) =>
    {
        var successor = CopyEverything(schedule, copy: 0);
        var taken = successor.Groups[0].TakePlaceAsync(CancellationToken.None);
        schedule.RunUntil(() => taken.IsCompleted, seconds: 5);
        schedule.RunFor(1);

        // Group 1 still commits on the old process and copy 2. The next writer reaches the successor and copy 1.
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
    public void A_successor_is_no_first_holder_of_a_volume_that_is_still_empty()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        var schedule = new Schedule(seed: 1, shape: VolumeShape.ForCopies(3));
        var successor = schedule.StartSuccessor(copy: 0);
        schedule.Nodes.ToList().ForEach(node => node.Start());
        Assert.True(schedule.RunUntil(() => schedule.Nodes.All(node => node.HasJoined), seconds: 20), schedule.Violation);
        schedule.RunFor(10);
        Assert.False(successor.HasJoined);
    }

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

    private static void Run(int copies, int groups, int seeds, Action<Schedule, Writer> script)
    {
        // Seeds that 3 divides have an archive, which these scripts do not need.
        foreach (int seed in Enumerable.Range(1, 2 * seeds).Where(seed => seed % 3 != 0).Take(seeds))
        {
            // Continuations must run on the simulation's thread, not in xUnit's context.
            SynchronizationContext.SetSynchronizationContext(null);
            var schedule = new Schedule(seed, shape: VolumeShape.ForCopies(copies, groups));
            script(schedule, schedule.Begin());
            Assert.True(schedule.Violation is null, $"seed {seed}: {schedule.Violation}");
        }
    }

    private static Writer Open(Schedule schedule)
    {
        var writer = schedule.StartWriter();
        Assert.True(schedule.RunUntil(() => writer.Serves, seconds: 20), schedule.Violation ?? "no writer opens the volume");
        return writer;
    }

    private static StorageNode CopyEverything(Schedule schedule, int copy)
    {
        var successor = schedule.StartSuccessor(copy);
        Assert.True(schedule.RunUntil(() => successor.Groups.All(group => group.Ledger.HasCopied), seconds: 10), schedule.Violation);
        return successor;
    }
}
