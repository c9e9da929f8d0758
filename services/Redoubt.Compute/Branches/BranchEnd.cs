using Redoubt.Compute.Configuration;
using Redoubt.Compute.Volume;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Branches;

/// <summary>Detects from storage's answers to ordinary calls that the agent's branch was deleted or reset, or has expired.</summary>
/// <remarks>Enough copies must report it to rule out a write quorum, so one copy with a wrong clock ends nothing.</remarks>
internal sealed class BranchEnd
{
    private readonly TaskCompletionSource<string> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public BranchEnd(ComputeOptions options, IReadOnlyList<StorageProcess> processes)
    {
        foreach (var process in processes)
        {
            process.SaidBranchGone += Look;
        }

        void Look()
        {
            if (processes.Count(process => process.SaysBranchGone) > options.Shape.Copies - options.Shape.WriteQuorum)
            {
                _ended.TrySetResult(
                    $"branch {UserText.Quote(options.Branch ?? options.Volume)} was deleted or reset, or has expired, so its compute ends");
            }
        }
    }

    /// <summary>Completes with a message for the user.</summary>
    public Task<string> Ended => _ended.Task;
}
