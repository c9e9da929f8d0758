namespace Redoubt.Orchestration;

/// <summary>Observes and acts for a workflow. After a crash it observes what it has stored, and the plan goes on from there.</summary>
/// <typeparam name="TView">What the workflow decides from.</typeparam>
/// <typeparam name="TStep">What it asks for, again and again until an observation shows the effect.</typeparam>
internal interface IPlatform<TView, in TStep>
{
    Task<TView> ObserveAsync(CancellationToken cancellation);

    /// <summary>A step that waits pauses briefly. An exception ends the workflow.</summary>
    Task DoAsync(TStep step, CancellationToken cancellation);
}
