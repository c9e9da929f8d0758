using System.Net;
using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>Polls an object until the operator is done, and prints its progress. It outlasts an outage of the API server.</summary>
/// <param name="Awaited">The words that follow "waiting for" in a message.</param>
/// <param name="Aftermath">Cleans up after a timeout or a signal, and says in a sentence what became of the request.</param>
internal sealed record Wait(Deadline Deadline, string Awaited, Func<Task<string>> Aftermath)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WithdrawalLimit = TimeSpan.FromSeconds(10);

    public Wait(Deadline deadline, string awaited, string aftermath)
        : this(deadline, awaited, () => Task.FromResult(aftermath))
    {
    }

    /// <summary>Where progress is printed. Empty messages are skipped.</summary>
    public TextWriter Progress { get; init; } = Console.Out;

    /// <summary>Withdraws a request that the operator has not begun, so that it cannot take effect later. Has its own deadline.</summary>
    /// <param name="isPending">Whether the request is still in the cluster's object, and not begun.</param>
    /// <param name="removal">The merge patch that removes it.</param>
    /// <returns>What became of the request, as a sentence.</returns>
    public static async Task<string> WithdrawAsync(ClusterApi api, string name, Func<DatabaseCluster, bool> isPending, JsonObject removal)
    {
        using var deadline = new Deadline(WithdrawalLimit, CancellationToken.None);
        api = api.Until(deadline);
        while (true)
        {
            try
            {
                var cluster = await api.ClusterAsync(name);
                if (!isPending(cluster))
                {
                    return $"The operator has begun and continues; see {Advice.Of($"status {name}")}";
                }

                (removal["metadata"] ??= new JsonObject())["resourceVersion"] = cluster.Metadata.ResourceVersion;
                await api.PatchAsync(name, removal);
                return $"The request is withdrawn, and {name} stays as it is.";
            }
            catch (ApiException e) when (e.Status == HttpStatusCode.Conflict)
            {
                // The cluster has changed since it was read, so it is read and checked again.
            }
            catch (CliException)
            {
                return $"The request could not be withdrawn and may still take effect; see {Advice.Of($"status {name}")}";
            }
        }
    }

    public Task<DatabaseCluster> ForClusterAsync(ClusterApi api, string name, Func<DatabaseCluster, bool> isDone) =>
        ForAsync(() => api.ClusterAsync(name), isDone, ClusterState.Progress);

    /// <exception cref="CliException">The deadline has passed, or the object cannot be read for good.</exception>
    public async Task<T> ForAsync<T>(Func<Task<T>> read, Func<T, bool> isDone, Func<T, string> progress)
    {
        string? last = null;
        try
        {
            while (true)
            {
                string message;
                try
                {
                    var value = await read();
                    if (isDone(value))
                    {
                        return value;
                    }

                    message = progress(value);
                }
                catch (ApiException e) when (e.IsTransient)
                {
                    Deadline.Token.ThrowIfCancellationRequested();
                    message = e.Message;
                }

                // "Ready" is not printed: before the operator has seen the request, it would read like success.
                if (message != last && message is not ("Ready" or ""))
                {
                    await Progress.WriteLineAsync(message);
                }

                last = message == "" ? null : message;
                await Task.Delay(Interval, Deadline.Token);
            }
        }
        catch (OperationCanceledException) when (Deadline.HasPassed)
        {
            throw Deadline.Missed(Awaited, $"last status: {last?.TrimEnd('.') ?? "none"}. {await Aftermath()}");
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"Interrupted while waiting for {Awaited}. {await Aftermath()}");
            throw;
        }
    }
}
