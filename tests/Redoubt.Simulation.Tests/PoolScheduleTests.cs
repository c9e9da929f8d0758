using Redoubt.Protocol;
using Redoubt.Simulation.Pools;

namespace Redoubt.Simulation.Tests;

/// <summary>Scripted schedules of a volume whose copies move between the addresses of a pool's nodes.</summary>
public sealed class PoolScheduleTests
{
    [Fact]
    public void A_writer_wakes_after_all_copies_have_moved_away_and_again_after_they_are_back()
    {
        var schedule = new Schedule(1, shape: VolumeShape.ForCopies(3), profile: Profile.Light);
        var writer = schedule.Begin();
        string[] home = [.. schedule.Nodes.Select(node => node.Address)];
        foreach (string suffix in (string[])["-away", ""])
        {
            writer.Stop();
            for (int copy = 0; copy < home.Length; copy++)
            {
                Move(schedule, copy, home[copy] + suffix);
            }

            writer = schedule.StartWriter();
            Until(schedule, () => writer.Serves);
            ulong before = schedule.AcknowledgedEnd;
            Until(schedule, () => schedule.AcknowledgedEnd > before);
        }

        writer.FallSilent();
        Until(schedule, () => writer.IsIdle && schedule.WhatCopyIsNotWhole() is null);
    }

    [Fact]
    public void A_writer_that_was_cut_off_while_two_copies_swapped_their_nodes_needs_four_disks()
    {
        var schedule = new Schedule(1, shape: VolumeShape.ForCopies(6), profile: Profile.Light);
        var writer = schedule.Begin();
        var (first, second) = (schedule.Nodes[0].Address, schedule.Nodes[3].Address);
        schedule.Network.CutOff(writer.Number, true);
        Move(schedule, 0, "http://spare");
        Move(schedule, 3, first);
        Move(schedule, 0, second);

        Array.ForEach([1, 2, 4], copy => schedule.Nodes[copy].Crash(power: true));
        ulong before = schedule.AcknowledgedEnd;
        schedule.Network.CutOff(writer.Number, false);
        schedule.RunFor(seconds: 5);
        Assert.Equal(before, schedule.AcknowledgedEnd);

        schedule.Nodes[1].Start();
        Until(schedule, () => schedule.AcknowledgedEnd > before);
    }

    [Fact]
    [Full]
    public void A_seed_is_one_history_of_a_pool()
    {
        var (one, other) = (new PoolSchedule(3), new PoolSchedule(3));
        Assert.Equal(one.Run(), other.Run());
        Assert.Equal(one.Volumes.Select(v => (v.Events, v.Acknowledged)), other.Volumes.Select(v => (v.Events, v.Acknowledged)));
    }

    /// <summary>The schedule gives some moves up.</summary>
    private static void Move(Schedule schedule, int copy, string address)
    {
        while (schedule.Nodes[copy].Address != address)
        {
            _ = schedule.ReplaceAsync(schedule.Nodes[copy], TimeSpan.Zero, address);
            Until(schedule, () => schedule.IsStill);
        }
    }

    private static void Until(Schedule schedule, Func<bool> condition)
    {
        bool holds = schedule.RunUntil(condition, seconds: 60);
        Assert.Null(schedule.Violation);
        Assert.True(holds);
    }
}
