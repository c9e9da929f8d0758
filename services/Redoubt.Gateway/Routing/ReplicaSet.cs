namespace Redoubt.Gateway.Routing;

/// <summary>The replicas that are linked for a route. Thread-safe.</summary>
internal sealed class ReplicaSet
{
    private readonly Lock _lock = new();
    private volatile Replica[] _all = [];

    public IReadOnlyList<Replica> All => _all;

    public void Add(Replica replica)
    {
        lock (_lock)
        {
            _all = [.. _all, replica];
        }
    }

    public void Remove(Replica replica)
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, other => other != replica);
        }
    }
}
