using Redoubt.Compute.Configuration;
using Redoubt.Compute.Volume;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Branches;

/// <summary>Notices from the answers to the agent's ordinary calls that its branch was deleted or reset, or has expired.</summary>
/// <remarks>It counts once those copies rule out a write quorum, so one copy with a wrong clock ends nothing.</remarks>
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

    /// <summary>Completes with a sentence for people.</summary>
    public Task<string> Ended => _ended.Task;
}
