using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Commands;

/// <summary>Turns the statuses of a starting cluster into one line for each step.</summary>
internal sealed class StartProgress
{
    /// <summary>Replaces the primary's own message, which changes with each copy that starts and matters only in a long wait.</summary>
    private const string WaitingForStorage = "waiting for storage";

    private static readonly TimeSpan QuietStart = TimeSpan.FromSeconds(1), SeedingEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Unusual = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, TimeSpan> _printedAt = [];
    private TimeSpan _quietUntil = QuietStart;
    private bool _hasExplained;

    /// <summary>The line to print now, or null.</summary>
    /// <param name="now">The time since the start.</param>
    public string? Next(ClusterStatus status, TimeSpan now)
    {
        if (now < _quietUntil || status.Message is null)
        {
            return null;
        }

        // While the primary waits for a quorum, the storage processes' messages describe the step.
        var waiting = status.Processes.FirstOrDefault(process => process.AwaitsQuorum == true);
        string step = waiting is null ? status.Message
            : LocalHealth.Reasons(status.Processes.Where(p => p is { Role: ProcessRoles.Storage, Message: not null })) ?? WaitingForStorage;
        if (_printedAt.TryAdd(step, now))
        {
            // A restore's progress figures make every message a new step, so those lines are rate-limited.
            _quietUntil = status.Processes.Any(process => process.Seeding is not null) ? now + SeedingEvery : now;
            return step;
        }

        if (step != WaitingForStorage || _hasExplained || now - _printedAt[step] < Unusual)
        {
            return null;
        }

        _hasExplained = true;
        return $"  after {Unusual.TotalSeconds:0} s: {waiting?.Message}";
    }
}
