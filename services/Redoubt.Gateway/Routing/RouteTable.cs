using System.Security.Cryptography;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol;

namespace Redoubt.Gateway.Routing;

/// <summary>The cluster's route, and those of the last <see cref="RouteList"/>. Neither clients nor agents add any.</summary>
internal sealed class RouteTable
{
    private readonly Lock _lock = new();
    private readonly GatewayMetrics _metrics;
    private readonly HashSet<Route> _wanted = [];
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _instance = RandomNumberGenerator.GetHexString(16, lowercase: true);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Dictionary<string, Route> _branches = [];
    private string _nonce = NewNonce();
    private string? _hash;
    private long _changes;

    public RouteTable(string volume, GatewayMetrics metrics)
    {
        _metrics = metrics;
        Cluster = new Route("", volume, metrics, UpdateWanted);
    }

    public Route Cluster { get; }

    public IReadOnlyCollection<Route> Branches => _branches.Values;

    /// <summary>Whether a list has arrived.</summary>
    public bool IsListed => _listed.Task.IsCompleted;

    /// <summary>The table's part of the status, as of one instant.</summary>
    public RoutesState State
    {
        get
        {
            lock (_lock)
            {
                return new RoutesState(Version, [.. _wanted.Select(route => route.Name).Order(StringComparer.Ordinal)], _hash, _nonce);
            }
        }
    }

    private string Version => FormattableString.Invariant($"{_instance}-{_changes}");

    public Route? Find(string name) => name.Length == 0 ? Cluster : _branches.GetValueOrDefault(name);

    /// <summary>The route that a client names; null when there is none. A branch's client waits for the first list.</summary>
    /// <exception cref="RefusedException">57P03: no list has arrived within the timeout.</exception>
    public async ValueTask<Route?> FindAsync(string name, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            if (!IsListed && BranchName.IsValid(name))
            {
                await _listed.Task.WaitAsync(timeout, cancellation);
            }

            return Find(name);
        }
        catch (TimeoutException)
        {
            throw new RefusedException(
                SqlStates.CannotConnectNow,
                $"branch {UserText.Quote(name)} cannot be looked up: the gateway has no list of branches yet; check the cluster's status");
        }
    }

    /// <summary>Applies a valid list of routes. A known name with another volume becomes a new route.</summary>
    /// <param name="hash">The hash of the list's text.</param>
    /// <param name="nonce">The nonce that the list's signature covers.</param>
    /// <returns>The routes that were removed; null when another list has used the nonce.</returns>
    public IReadOnlyList<Route>? Replace(RouteList list, string hash, string? nonce)
    {
        lock (_lock)
        {
            if (nonce is not null && nonce != _nonce)
            {
                return null;
            }

            var before = _branches;
            var after = new Dictionary<string, Route>(list.Routes.Count, StringComparer.Ordinal);
            foreach (var listed in list.Routes)
            {
                var route = after[listed.Name] = before.TryGetValue(listed.Name, out var known) && known.IsOf(listed.Volume)
                    ? known
                    : new Route(listed.Name, listed.Volume, _metrics, UpdateWanted);
                route.Refuse(string.IsNullOrEmpty(listed.Refusal) ? null : listed.Refusal);
            }

            _branches = after;
            _hash = hash;
            _nonce = NewNonce();
            var removed = before.Values.Where(route => after.GetValueOrDefault(route.Name) != route).ToList();
            removed.ForEach(route => route.Close(
                $"branch {UserText.Quote(route.Name)} {(after.ContainsKey(route.Name) ? "was reset" : "was deleted or has expired")}"));
            _listed.TrySetResult();
            Signal();
            return removed;
        }
    }

    /// <summary>Completes when a route is wanted.</summary>
    public Task WhenWantedAsync(CancellationToken cancellation) => WhenAsync(() => _wanted.Count > 0, cancellation);

    /// <summary>Completes when <see cref="State"/> has another version.</summary>
    public Task WhenChangedAsync(string seen, CancellationToken cancellation) => WhenAsync(() => Version != seen, cancellation);

    private static string NewNonce() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private async Task WhenAsync(Func<bool> condition, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (condition())
                {
                    return;
                }

                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    private void UpdateWanted(Route route)
    {
        lock (_lock)
        {
            if (route.IsWanted ? _wanted.Add(route) : _wanted.Remove(route))
            {
                Signal();
            }
        }
    }

    private void Signal()
    {
        _changes++;
        _changed.SetResult();
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
