using Redoubt.Simulation.Pools;

namespace Redoubt.Simulation;

/// <summary>Many schedules, on all processors.</summary>
public static class Campaign
{
    /// <summary>Runs schedules of consecutive seeds.</summary>
    /// <param name="firstSeed">Of the first.</param>
    /// <param name="schedules">How many.</param>
    /// <param name="say">Gets a line for each that fails.</param>
    /// <param name="profile">Null: <see cref="Profile.Full"/>.</param>
    public static CampaignResult Run(int firstSeed, int schedules, Action<string> say, Profile? profile = null)
    {
        var result = new CampaignResult();
        Parallel.For(firstSeed, firstSeed + schedules, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, seed =>
        {
            var pool = profile == Profile.Pools ? new PoolSchedule(seed) : null;
            var volumes = pool?.Volumes ?? [new Schedule(seed, profile: profile)];
            var schedule = volumes[0];
            string? violation;
            try
            {
                violation = pool is null ? schedule.Run() : pool.Run();
            }
            catch (Exception e)
            {
                violation = $"the simulation failed: {e}";
            }

            lock (result)
            {
                result.Count(seed, volumes, violation);
                if (violation is not null)
                {
                    say($"seed {seed} ({schedule.Shape}), after {schedule.Now.TotalSeconds:0.000} s: {violation}");
                }
            }
        });
        return result;
    }
}
