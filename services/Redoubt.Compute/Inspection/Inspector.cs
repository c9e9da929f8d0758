using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Primary;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.History.Past;
using Redoubt.History.Servers;
using Redoubt.Processes;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Inspection;

/// <summary>Runs a primary's agent on a temporary branch, inside a history command's process (docs/decisions/0206).</summary>
internal sealed class Inspector : IBranchServer
{
    /// <summary>The second start leaves out the parameters that PostgreSQL has refused in the first.</summary>
    private const int MostStarts = 3;

    /// <summary>No other compute opens the branch, so a short lease could only end a command on a busy machine.</summary>
    private const int LeaseMs = 600_000;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly AgentStatus _status = new() { IsBranch = true };
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _folder;
    private readonly Task<int> _running;

    private Inspector(ComputeOptions options, OsAccount account)
    {
        _folder = options.DataDir;
        var metrics = new AgentMetrics(_status, _folder);
        _status.Changed += () =>
        {
            if (_status.State == ProcessStates.Ready
                || (_status.State == ProcessStates.Failed && (_status.LastWords.Length == 0 || metrics.Lives.Value >= MostStarts)))
            {
                _settled.TrySetResult();
            }
        };
        var agent = new PrimaryAgent(options, account, metrics, _status, NullLogger.Instance, NullLogger.Instance);
        _running = Task.Run(() => agent.RunAsync(_stop.Token));
    }

    public string ConnectionString { get; private set; } = "";

    /// <param name="root">The cluster's settings. Its certificate opens every branch.</param>
    /// <exception cref="HistoryException">PostgreSQL does not start on the branch.</exception>
    public static async Task<IBranchServer> StartAsync(
        ComputeOptions root, OsAccount account, Branch branch, CancellationToken cancellation)
    {
        string folder = PrivateFiles.CreateFolder(Path.Combine(root.DataDir, branch.Volume[..8]), account);
        var options = root with
        {
            Inspects = true,
            Name = branch.Name,
            Branch = branch.Name,
            Volume = branch.Volume,
            DataDir = folder,
            WarmsCache = false,
            LeaseMs = LeaseMs,
            Creation = new CreationRecord(isKnown: true, file: null),
        };
        var inspector = new Inspector(options, account);
        return await inspector.SetUpAsync(() => inspector.WaitUntilReadyAsync(new Lsn(branch.Lsn), cancellation)).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await ((Task)_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        try
        {
            Directory.Delete(_folder, recursive: true);
        }
        catch (IOException)
        {
            // The caller removes the scratch folder, and the command's result stands.
        }
    }

    private async Task WaitUntilReadyAsync(Lsn at, CancellationToken cancellation)
    {
        await Task.WhenAny(_settled.Task, _running, Task.Delay(StartTimeout, cancellation)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        if (_status.Login is not { } login)
        {
            string reason = _running.Exception?.InnerException?.Message ?? _status.Message;
            throw new HistoryException(
                $"PostgreSQL does not start on the state at {at} ({reason.TrimEnd('.')})", "check the status, or name another point.");
        }

        ConnectionString = login.ConnectionString(login.Role, login.Database);
    }
}
