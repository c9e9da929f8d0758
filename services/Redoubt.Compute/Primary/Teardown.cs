namespace Redoubt.Compute.Primary;

/// <summary>
/// Releases what a run has acquired, however far its start got. Actions run in the order of <see cref="TeardownStep"/>, and within a step
/// in the order of their registration. Not thread-safe.
/// </summary>
internal sealed class Teardown
{
    private readonly List<(TeardownStep Step, Func<ValueTask> Release)> _actions = [];

    public void AddAwaited(TeardownStep step, Func<ValueTask> release) => _actions.Add((step, release));

    public void Add(TeardownStep step, Action release) => AddAwaited(step, () =>
    {
        release();
        return ValueTask.CompletedTask;
    });

    /// <summary>Returns the resource, and disposes of it at that step.</summary>
    public T Own<T>(TeardownStep step, T resource)
        where T : IDisposable
    {
        Add(step, resource.Dispose);
        return resource;
    }

    public T OwnAwaited<T>(TeardownStep step, T resource)
        where T : IAsyncDisposable
    {
        AddAwaited(step, resource.DisposeAsync);
        return resource;
    }

    public async Task RunAsync()
    {
        foreach (var (_, release) in _actions.OrderBy(action => action.Step))
        {
            await release().ConfigureAwait(false);
        }
    }
}
