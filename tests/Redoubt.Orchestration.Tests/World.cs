namespace Redoubt.Orchestration.Tests;

/// <summary>
/// A platform in memory. <see cref="Do"/> asserts what must hold whenever a step is taken, so a plan in the wrong order fails there.
/// </summary>
internal abstract class World<TView, TStep> : IPlatform<TView, TStep>
{
    private const int MostSteps = 60;
    private int[] _kills = [];

    public List<TStep> Steps { get; } = [];

    /// <summary>Runs the workflow without a kill, then killed after each step, and after each pair of steps.</summary>
    public static async Task KillEverywhereAsync(Func<World<TView, TStep>> create, Func<TView, TStep[]> plan)
    {
        int length = await create().RunAsync(plan);
        Assert.NotEqual(0, length);
        for (int first = 1; first <= length; first++)
        {
            int longer = await create().RunAsync(plan, first);
            for (int second = first + 1; second <= longer; second++)
            {
                _ = await create().RunAsync(plan, first, second);
            }
        }
    }

    /// <returns>How many steps it took.</returns>
    /// <exception cref="TimeoutException">It does not end.</exception>
    public async Task<int> RunAsync(Func<TView, TStep[]> plan, params int[] kills)
    {
        _kills = kills;
        while (true)
        {
            try
            {
                await Workflow.RunAsync(plan, this, CancellationToken.None);
                AssertEnd();
                return Steps.Count;
            }
            catch (OperationCanceledException)
            {
                Restart();
            }
        }
    }

    public Task<TView> ObserveAsync(CancellationToken cancellation) => Task.FromResult(Observe());

    public Task DoAsync(TStep step, CancellationToken cancellation)
    {
        Steps.Add(step);
        Do(step);
        return Steps.Count > MostSteps ? throw new TimeoutException(string.Join(' ', Steps))
            : _kills.Contains(Steps.Count) ? throw new OperationCanceledException() : Task.CompletedTask;
    }

    protected abstract TView Observe();

    protected abstract void Do(TStep action);

    /// <summary>Loses what the orchestrator had only in memory, and whatever dies with it.</summary>
    protected virtual void Restart()
    {
    }

    protected abstract void AssertEnd();
}
