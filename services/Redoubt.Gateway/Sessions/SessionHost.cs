using System.Collections.Concurrent;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>Copies bytes between each client and its backend. No session moves.</summary>
internal sealed class SessionHost : ISessions
{
    private readonly ConcurrentDictionary<CancelKey, Backend> _backends = new();

    public SessionHost(GatewayOptions options, GatewayMetrics metrics, ILogger logger) => _ = (options, metrics, logger);

    public int Count => _backends.Count;

    public void Adopt(LoggedInClient client, Backend backend) => _ = CopyAsync(client, backend);

    public void PrimaryChanged(Route route)
    {
    }

    public Task<ActivityAnswer> GetActivityAsync(Route route, ActivityQuery query) =>
        Task.FromResult(new ActivityAnswer(query.Id, [.. _backends.Values.Select(b => b.ProcessId)], Count, Count > 0 ? 0 : int.MaxValue));

    public Task<int> DrainAsync(Route route, DrainRequest request, CancellationToken cancellation) => Task.FromResult(Count);

    public async Task<bool> CancelAsync(CancelKey key)
    {
        await (_backends.TryGetValue(key, out var backend) ? backend.CancelAsync() : Task.CompletedTask);
        return backend is not null;
    }

    public Task<bool> MakeRoomAsync(Route route, CancellationToken cancellation) => Task.FromResult(false);

    public Task StopAsync(TimeSpan timeout) => Task.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task CopyAsync(LoggedInClient client, Backend backend)
    {
        _backends[client.Key] = backend;
        var (front, back) = (client.Connection.Stream, backend.Connection.Stream);
        await Task.WhenAny(front.CopyToAsync(back), back.CopyToAsync(front));
        _backends.TryRemove(client.Key, out _);
        client.Connection.Dispose();
        backend.Dispose();
    }
}
