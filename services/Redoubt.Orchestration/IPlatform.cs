namespace Redoubt.Orchestration;

/// <summary>Where a workflow runs. It stores what later observations depend on, so a workflow may be killed after any step.</summary>
/// <typeparam name="TView">What the workflow decides from.</typeparam>
/// <typeparam name="TStep">What it asks for. Each may be repeated without harm.</typeparam>
internal interface IPlatform<TView, in TStep>
{
    Task<TView> ObserveAsync(CancellationToken cancellation);

    /// <summary>A step that waits pauses briefly. An exception ends the workflow.</summary>
    Task DoAsync(TStep step, CancellationToken cancellation);
}
