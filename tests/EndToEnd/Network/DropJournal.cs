using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>
/// Tells a flow that the policies lack from one that was dropped in passing: before a new pod's address or its policy was known, while a
/// namespace was deleted, or on the way to an address that has passed to another pod. The verdict does not depend on the machine's speed:
/// a drop is excused if any policy, earlier or later, admits it between any pods that have had the two addresses.
/// </summary>
internal sealed class DropJournal
{
    /// <summary>A drop is noticed some seconds late, when its pods may be gone.</summary>
    private static readonly TimeSpan Lag = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Uid, string Address, string Labels), (Endpoint Endpoint, DateTime LastSeen)> _pods = [];
    private readonly Dictionary<(string Uid, long? Generation), V1NetworkPolicy> _policies = [];
    private readonly HashSet<(string Source, string Destination, int Port)> _known = [];
    private readonly Dictionary<(string Source, string Destination, int Port), DateTime> _unexcused = [];

    public void Observe(IEnumerable<Endpoint> endpoints, IEnumerable<V1NetworkPolicy> policies, DateTime now)
    {
        lock (_lock)
        {
            foreach (var endpoint in endpoints)
            {
                string labels = string.Join(',', endpoint.Pod.Labels()?.AsEnumerable() ?? []);
                _pods[(endpoint.Pod.Uid(), endpoint.Address, labels)] = (endpoint, now);
            }

            foreach (var policy in policies)
            {
                _policies[(policy.Uid(), policy.Generation())] = policy;
            }
        }
    }

    public void Dropped(string source, string destination, int port, DateTime now)
    {
        lock (_lock)
        {
            if (_known.Add((source, destination, port)))
            {
                _unexcused[(source, destination, port)] = now;
            }
        }
    }

    /// <summary>The dropped connections between pods that nothing has excused so far.</summary>
    public List<(Endpoint Source, Endpoint Destination, int Port)> Refused()
    {
        lock (_lock)
        {
            var holders = _pods.Values.ToLookup(p => p.Endpoint.Address);
            List<(Endpoint, Endpoint, int)> refused = [];
            foreach (var (drop, time) in _unexcused.ToList())
            {
                if (holders[drop.Source].Any(
                    s => holders[drop.Destination].Any(d => PolicyRule.Admit(_policies.Values, s.Endpoint, d.Endpoint, drop.Port))))
                {
                    _unexcused.Remove(drop);
                }
                else if (Holder(drop.Source, time) is { } source && Holder(drop.Destination, time) is { } destination)
                {
                    refused.Add((source, destination, drop.Port));
                }
            }

            return refused;

            Endpoint? Holder(string address, DateTime time) => holders[address]
                .FirstOrDefault(p => p.Endpoint.Pod.CreationTimestamp() <= time && time <= p.LastSeen + Lag).Endpoint;
        }
    }
}
