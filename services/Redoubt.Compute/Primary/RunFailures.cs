using Redoubt.Compute.Life;

namespace Redoubt.Compute.Primary;

/// <summary>The failures after which no commit of this run can return. Any thread may report one.</summary>
internal sealed class RunFailures
{
    private readonly TaskCompletionSource _fenced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Exception> _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _leaseLost = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised on the reporting thread, after <see cref="Fenced"/> has completed.</summary>
    public event Action? Fencing;

    /// <summary>Completes when a newer writer has the volume.</summary>
    public Task Fenced => _fenced.Task;

    public Task<Exception> Broken => _broken.Task;

    /// <summary>Completes with the reason when storage has not confirmed the epoch for too long.</summary>
    public Task<string> LeaseLost => _leaseLost.Task;

    /// <summary>How a run ends if a failure interrupts its <see cref="PendingWork"/>.</summary>
    public LifeEnd Interruption => Fenced.IsCompleted ? LifeEnd.Fenced : LifeEnd.Broken;

    public void ReportFenced()
    {
        // This comes first. A handler kills PostgreSQL, and that exit must not be taken for the cause.
        _fenced.TrySetResult();
        Fencing?.Invoke();
    }

    public void ReportBroken(Exception error) => _broken.TrySetResult(error);

    public void ReportLeaseLost(string reason) => _leaseLost.TrySetResult(reason);
}
