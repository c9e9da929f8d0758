using k8s.Models;
using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.History;

/// <summary>
/// Keeps one <see cref="CommandPod"/> for many read-only commands. The first command starts the pod, and a command that finds it gone
/// starts another. An open session keeps the pod alive, so the pod ends by itself when the plugin is killed. Disposing deletes it.
/// </summary>
internal sealed class KeptPod(KubernetesCall call, ClusterApi api, string name, IReadOnlyDictionary<string, ResourceQuantity> sizes)
    : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);

    private readonly SemaphoreSlim _gate = new(1);

    /// <summary>The task that starts the pod. It outlives the command that began it, because the console's user may ask again.</summary>
    private Task _start = Task.CompletedTask;
    private CommandPod? _pod;
    private CommandSession? _keeper;

    /// <summary>Runs a history command, one at a time. Returns its exit status, or throws if it has not run to its end.</summary>
    public async Task<int> RunAsync(HistoryRequest request, Stream output, Stream errors, CancellationToken cancellation)
    {
        if (request.Writes)
        {
            throw new CliException("The console is read-only", "run this command in a terminal.");
        }

        using var deadline = call.Deadline.Anew(cancellation);
        var cluster = await api.Until(deadline).ClusterAsync(name);
        HistoryRun.CheckCluster(cluster, request);
        var pod = await RunningAsync(cluster, deadline, cancellation);
        using var session = await pod.OpenAsync(call.Kubectl, CommandSession.Run, deadline);
        int? status = await session.RunAsync(
            HistoryRun.WithAdvice(request, name, api), output, errors, keepPresent: null, cancellation);
        return status is 0 or CliException.Failed or CliException.WrongUsage ? status.Value
            : throw new CliException($"{await pod.CauseAsync(status)}.");
    }

    /// <summary>Returns the pod once it runs.</summary>
    /// <param name="deadline">Limits the check of a pod that has been started. A start has its own deadline.</param>
    /// <param name="cancellation">Ends only the wait; the pod's start continues.</param>
    public async Task<CommandPod> RunningAsync(DatabaseCluster cluster, Deadline deadline, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        try
        {
            if (_start.IsCompleted && !(_keeper is { HasEnded: false } && await _pod!.IsRunningAsync(deadline)))
            {
                _start = StartAsync();
            }

            await _start.WaitAsync(cancellation);
            return _pod!;
        }
        finally
        {
            _gate.Release();
        }

        async Task StartAsync()
        {
            await RemoveAsync();
            using var limit = call.Deadline.Anew(_end.Token);
            _pod = new CommandPod(api.Until(limit), cluster);
            try
            {
                await _pod.StartAsync(sizes, limit);
                _keeper = await _pod.OpenAsync(call.Kubectl, CommandSession.Keep, limit);
            }
            catch
            {
                await RemoveAsync();
                throw;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _start.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await RemoveAsync();
        _end.Dispose();
        _gate.Dispose();
    }

    private async Task RemoveAsync()
    {
        var (pod, keeper) = (_pod, _keeper);
        (_pod, _keeper) = (null, null);
        if (pod is not null)
        {
            await pod.DisposeAsync();
        }

        keeper?.Dispose();
    }
}
