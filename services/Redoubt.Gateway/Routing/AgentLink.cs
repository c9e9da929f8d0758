using System.Collections.Concurrent;
using System.Net;
using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Routing;

/// <summary>The gateway's end of a link to an agent.</summary>
/// <param name="link">The caller keeps ownership of the link.</param>
internal sealed class AgentLink(GatewayLink link, IPAddress address)
{
    private readonly ConcurrentDictionary<long, TaskCompletionSource<RoleLogin?>> _queries = new();
    private readonly ConcurrentDictionary<long, TaskCompletionSource<FloorAnswer>> _floors = new();
    private long _lastId;

    public IPAddress Address => address;

    /// <summary>The volume that the agent writes. It is set before the link gets its route.</summary>
    public string? Volume { get; set; }

    /// <summary>The agent's last state. Its route's lock guards this and the next two members.</summary>
    public ComputeState? State { get; set; }

    /// <summary>The drain that the agent has asked for since it was last ready; null without one.</summary>
    public DrainRequest? Drain { get; set; }

    /// <summary>The login data of all roles, which the agent sends before it sleeps; null again once it is ready.</summary>
    public Logins? Logins { get; set; }

    /// <summary>Sends a message without waiting. The receiving side notices a broken link.</summary>
    public void Post(LinkMessage message) => _ = Task.Run(() => TrySendAsync(message));

    /// <summary>Asks how a role logs in; null when the agent cannot answer.</summary>
    public async Task<RoleLogin?> AskAsync(string role, CancellationToken cancellation)
    {
        long id = Interlocked.Increment(ref _lastId);
        var answer = _queries[id] = new TaskCompletionSource<RoleLogin?>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            return await TrySendAsync(new LoginQuery(id, role)).WaitAsync(cancellation) ? await answer.Task.WaitAsync(cancellation) : null;
        }
        finally
        {
            _queries.TryRemove(id, out _);
        }
    }

    public void Receive(LoginAnswer answer) => _queries.GetValueOrDefault(answer.Id)?.TrySetResult(answer.Login);

    /// <summary>Sends a <see cref="FloorQuery"/>; null when no answer comes in time.</summary>
    public async Task<FloorAnswer?> AskFloorAsync(bool isForVisible, TimeSpan timeout)
    {
        long id = Interlocked.Increment(ref _lastId);
        var answer = _floors[id] = new TaskCompletionSource<FloorAnswer>();
        Post(new FloorQuery(id) { IsForVisible = isForVisible });
        await ((Task)answer.Task).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _floors.TryRemove(id, out _);
        return answer.Task.IsCompleted ? await answer.Task.ConfigureAwait(false) : null;
    }

    public void Receive(FloorAnswer answer) => _floors.GetValueOrDefault(answer.Id)?.TrySetResult(answer);

    /// <summary>Not cancellable: half a message would break the link for everybody.</summary>
    private async Task<bool> TrySendAsync(LinkMessage message)
    {
        try
        {
            await link.SendAsync(message, CancellationToken.None);
            return true;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return false;
        }
    }
}
