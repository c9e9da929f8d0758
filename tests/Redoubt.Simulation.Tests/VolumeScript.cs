using Redoubt.Protocol;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Tests;

/// <summary>The steps of a scripted schedule without branches.</summary>
internal static class VolumeScript
{
    /// <summary>Runs a script with several seeds, each with a writer that is at work.</summary>
    public static void Run(int copies, int groups, int seeds, Action<Schedule, Writer> script)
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

    public static Writer Open(Schedule schedule)
    {
        var writer = schedule.StartWriter();
        Assert.True(schedule.RunUntil(() => writer.Serves, seconds: 20), schedule.Violation ?? "no writer opens the volume");
        return writer;
    }
}
