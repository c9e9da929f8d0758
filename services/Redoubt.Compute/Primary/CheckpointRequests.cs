using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Primary;

/// <summary>Runs the checkpoints that storage, the cache and a stop request. Requests are dropped until PostgreSQL is ready.</summary>
internal sealed class CheckpointRequests
{
    private AgentStatement? _statement;

    public void Enable(AgentLogin login, ILogger logger) => _statement = new AgentStatement("CHECKPOINT", login, logger);

    public Task RunAsync(CancellationToken stop) => _statement?.RunAsync(stop) ?? Task.CompletedTask;
}
