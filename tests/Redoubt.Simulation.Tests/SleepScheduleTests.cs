using Redoubt.Protocol;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Tests;

/// <summary>Scripted schedules of a database that sleeps and wakes. A seed that 3 divides has an archive.</summary>
public sealed class SleepScheduleTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    public void Many_wakes_leave_a_short_history_that_still_cuts_a_copy_that_was_away(int seed, int groups)
    {
        // The writer stops with WAL that only copy 2 has. The next one cuts it off while that copy is down.
        var (schedule, old) = Begin(seed, groups);
        var away = schedule.Nodes[2];
        schedule.Network.Split(old.Number, away.Number);
        schedule.RunFor(0.1);
        ulong cutOff = away.Groups.Max(g => g.Ledger.Scl);
        Until(schedule, () => away.Groups.Any(g => g.Ledger.Scl > cutOff + 8192));
        away.Crash(power: false);
        old.Die();
        schedule.Network.Split();
        old.Stop();
        schedule.RunFor(0.1);
        for (int wake = 0; wake < 40; wake++)
        {
            Sleep(schedule, Wake(schedule), after: 0.1);
        }

        // The first epoch, the one that cut WAL off, and the last.
        Assert.All(schedule.Nodes.Take(2).SelectMany(n => n.Groups), g => Assert.Equal(3, g.Ledger.State().Truncations.Count));
        away.Start();
        Until(schedule, () => schedule.WhatIsNotWhole() is null);
        schedule.Nodes[0].Crash(power: true);
        Wake(schedule);
    }

    [Fact]
    public void A_copy_that_misses_the_end_of_every_epoch_does_not_make_the_history_grow()
    {
        var (schedule, writer) = Begin(seed: 1);
        for (int wake = 0; wake < 25; wake++)
        {
            Sleep(schedule, writer, after: 0.1);
            schedule.Nodes[0].Stop();
            schedule.Nodes[0].Start();
            writer = Wake(schedule);
        }

        Assert.All(schedule.Nodes, n => Assert.InRange(n.Groups[0].Ledger.State().Truncations.Count, 2, 3));
    }

    [Fact]
    public void The_horizon_passes_what_a_short_wake_wrote()
    {
        var (schedule, writer) = Begin(seed: 1);
        Sleep(schedule, writer, after: 0);
        ulong before = schedule.AcknowledgedEnd;
        Sleep(schedule, Wake(schedule), after: 0.5);
        Assert.True(schedule.AcknowledgedEnd > before);
        Until(schedule, () => schedule.Nodes.All(n => n.Groups[0].Ledger.Positions().Horizon == schedule.AcknowledgedEnd));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Idle_copies_make_a_tenth_of_the_calls_and_repair_a_lost_disk(int seed)
    {
        var (schedule, writer) = Begin(seed);
        writer.FallSilent();
        int awake = 10 * CallsIn(schedule, seconds: 6);
        schedule.RunFor(15);
        Assert.InRange(CallsIn(schedule, seconds: 60), 1, awake / 5);
        Sleep(schedule, writer, after: 0);
        schedule.RunFor(60);
        Assert.All(schedule.Nodes, n => Assert.True(n.Groups[0].Budget.IsIdle));
        Assert.InRange(CallsIn(schedule, seconds: 300) / 5, 1, awake / 10);

        schedule.Nodes[1].Wipe();
        schedule.Nodes[1].Start();
        Until(schedule, () => schedule.Issuer.Names(schedule.Nodes[1]) && schedule.WhatIsNotWhole() is null);
    }

    [Fact]
    public void An_idle_copy_that_was_cut_off_during_a_wake_catches_up_while_the_database_sleeps()
    {
        var (schedule, writer) = Begin(seed: 1);
        Sleep(schedule, writer, after: 0);
        Until(schedule, () => schedule.Nodes.All(n => n.Groups[0].Budget.IsIdle));
        schedule.Network.CutOff(2, true);
        Sleep(schedule, Wake(schedule), after: 0.5);
        schedule.Network.CutOff(2, false);
        Assert.NotNull(schedule.WhatIsNotWhole());
        Until(schedule, () => schedule.WhatIsNotWhole() is null);
    }

    private static (Schedule Schedule, Writer Writer) Begin(int seed, int groups = 1)
    {
        // Continuations must run on the simulation's thread, not in xUnit's context.
        SynchronizationContext.SetSynchronizationContext(null);
        var schedule = new Schedule(seed, shape: VolumeShape.ForCopies(3, groups));
        return (schedule, schedule.Begin());
    }

    private static Writer Wake(Schedule schedule)
    {
        var writer = schedule.StartWriter();
        Until(schedule, () => writer.Serves);
        return writer;
    }

    private static void Sleep(Schedule schedule, Writer writer, double after)
    {
        schedule.RunFor(after);
        writer.FallSilent();
        Until(schedule, () => writer.IsIdle);
        writer.Announce();
        schedule.RunFor(0.02);
        writer.Stop();
        schedule.RunFor(0.05);
    }

    private static int CallsIn(Schedule schedule, double seconds)
    {
        int before = schedule.Nodes.Sum(n => n.Calls);
        schedule.RunFor(seconds);
        return schedule.Nodes.Sum(n => n.Calls) - before;
    }

    private static void Until(Schedule schedule, Func<bool> condition)
    {
        bool holds = schedule.RunUntil(condition, seconds: 200);
        Assert.Null(schedule.Violation);
        Assert.True(holds, schedule.WhatIsNotWhole());
    }
}
