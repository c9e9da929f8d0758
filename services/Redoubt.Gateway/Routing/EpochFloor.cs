using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Routing;

/// <summary>
/// Elects a route's primary: the linked agent with the highest epoch. The floor is the epoch of the last primary, and agents below it count
/// as fenced even when that primary is gone. But storage that was restored from older disks has lower epochs again. So the floor is lowered
/// to an agent that still serves after the length of its lease (docs/decisions/0157). Not thread-safe.
/// </summary>
internal sealed class EpochFloor
{
    private long? _unlinkedAt;

    /// <summary>Links above the floor when it was lowered. Their epochs are of the history that has ended.</summary>
    private List<(AgentLink, long)> _passedOver = [];

    /// <summary>The volumes whose agents have linked, the present one last. A major upgrade adds one, and its epochs begin anew.</summary>
    private readonly List<string?> _volumes = [];

    /// <summary>The volume of <see cref="Newest"/>.</summary>
    private string? _newestVolume;

    /// <summary>The last state of the agent that was elected last.</summary>
    public ComputeState? Newest { get; private set; }

    /// <summary>Returns the primary among the links, in any state. If epochs are equal, the latest link wins.</summary>
    /// <param name="links">The links in the order of their arrival.</param>
    /// <param name="again">The delay after which to elect again even if no link changes; null if that is not needed.</param>
    public AgentLink? Elect(List<AgentLink> links, out TimeSpan? again)
    {
        again = null;

        // Only the agents of the newest volume count.
        _volumes.AddRange([.. links.Select(link => link.Volume).Except(_volumes, StringComparer.OrdinalIgnoreCase)]);
        links = links.FindAll(link => IsPresent(link.Volume));
        long floor = Newest is not null && IsPresent(_newestVolume) ? Newest.Epoch : 0;
        var elected = Highest(links.Where(link => link.State!.Epoch >= floor && !_passedOver.Contains((link, link.State!.Epoch))));
        if (elected is null)
        {
            _unlinkedAt ??= Stopwatch.GetTimestamp();
            elected = Highest(links.Where(link => HasVolume(link.State!)));
            if (elected?.State is not { } lower)
            {
                return null;
            }

            // A fenced agent would have noticed by the end of its lease. One that still has the volume then is the primary.
            var left = TimeSpan.FromMilliseconds(lower.LeaseMs) - Stopwatch.GetElapsedTime(_unlinkedAt.Value);
            if (left > TimeSpan.Zero)
            {
                again = left;
                return null;
            }

            _passedOver = [.. links.Where(link => link.State!.Epoch > lower.Epoch).Select(link => (link, link.State!.Epoch))];
        }

        _unlinkedAt = null;
        Newest = elected.State;
        _newestVolume = elected.Volume;
        return elected;
    }

    private bool IsPresent(string? volume) => string.Equals(volume, _volumes[^1], StringComparison.OrdinalIgnoreCase);

    private static AgentLink? Highest(IEnumerable<AgentLink> links) => links.OrderBy(link => link.State!.Epoch).LastOrDefault();

    /// <summary>An agent leaves these states when it finds itself fenced or isolated.</summary>
    private static bool HasVolume(ComputeState state) =>
        state is { Epoch: > 0, LeaseMs: > 0 }
        && (state.State is ProcessStates.Ready or ProcessStates.Sleeping || state.Refusal is not null);
}
