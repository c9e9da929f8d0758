namespace Redoubt.Orchestration;

/// <summary>
/// Runs a workflow, which is a pure function from an observation to steps (docs/internals/orchestration.md). The supervisor runs it to its
/// end. The operator takes one round whenever something changes, and turns the steps into its plan.
/// </summary>
internal static class Workflow
{
    /// <summary>Returns when the plan has no step.</summary>
    public static async Task RunAsync<TView, TStep>(
        Func<TView, TStep[]> plan, IPlatform<TView, TStep> platform, CancellationToken cancellation)
    {
        while (plan(await platform.ObserveAsync(cancellation)) is [_, ..] steps)
        {
            foreach (var step in steps)
            {
                await platform.DoAsync(step, cancellation);
            }
        }
    }
}
