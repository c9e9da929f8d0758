using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The cluster of one episode, its clients and what they have committed, and the journal of what was done to it.</summary>
internal sealed class Subject : IAsyncDisposable
{
    /// <summary>For a command that copies a disk or starts a cluster, and shows no progress meanwhile.</summary>
    public static readonly TimeSpan CommandPatience = 3 * Wait.Patience;

    private readonly ITestOutputHelper _journal = TestContext.Current.TestOutputHelper!;
    private readonly LedgerDatabase _readPort;

    /// <summary>Starts the clients.</summary>
    public Subject(EpisodePlan plan, StreamCluster cluster, ArchiveStore archive, ClusterStatus.Addresses endpoints)
    {
        (Plan, Cluster, Archive) = (plan, cluster, archive);
        (Gateway, _readPort) = (new("the gateway", endpoints.Gateway!), new("the read port", endpoints.Ro!));
        Clients = new LedgerClients(Ledger, Gateway, _readPort);
    }

    public EpisodePlan Plan { get; }

    public StreamCluster Cluster { get; }

    public ArchiveStore Archive { get; }

    public LedgerDatabase Gateway { get; }

    public Ledger Ledger { get; private set; } = new(Observation.Empty(LedgerDatabase.Clients));

    public LedgerClients Clients { get; private set; }

    /// <summary>What <c>cluster.json</c> says now.</summary>
    public ClusterSpec Spec => ClusterSpec.Load(Cluster.Paths.Spec)!;

    public void Note(string line) => _journal.WriteLine($"{DateTime.UtcNow:HH:mm:ss.f} {line}");

    /// <summary>The database has gone back in time: new clients begin a new ledger.</summary>
    public async Task GoOnFromAsync(Observation seen)
    {
        await Clients.DisposeAsync();
        Ledger = new Ledger(seen);
        Clients = new LedgerClients(Ledger, Gateway, _readPort);
    }

    /// <summary>Waits for the phase Ready and for nothing else: that word alone must make it safe to take a disk.</summary>
    public Task<ClusterStatus> ReadyAsync() => Wait.ForAsync(
        "the phase Ready", Cluster.StatusAsync, status => status.Phase == ClusterPhases.Ready,
        status => (status.Phase, status.Message, status.Processes.Sum(p => p.Branches?.Bytes) >> 20), describe: DescribeAsync);

    /// <summary>Asks the supervisor what a command would.</summary>
    /// <exception cref="CliException">It refuses.</exception>
    public async Task AskAsync(string command, string? target = null, long amount = 0)
    {
        Note($"{command} {target} {(amount > 0 ? amount : null)}".TrimEnd());
        await ControlClient.AskAsync(Cluster.Paths, Commands.Request(command, target, amount), default);
    }

    /// <summary>Runs a command; the result is its output. Its failure must be one line.</summary>
    /// <exception cref="CliException">It fails.</exception>
    public async Task<string> RunAsync(params string[] arguments)
    {
        string line = string.Join(' ', arguments);
        Note(line);
        var run = await Wait.ForAsync(line, Commands.RunAsync(arguments), CommandPatience, DescribeAsync);
        Assert.False(run.Error.Contains("Exception", StringComparison.Ordinal), $"{line}: {run.Error}");
        return run.ExitCode == 0 ? run.Output : throw new CliException($"{run.Error} {run.Output}".Trim(), run.ExitCode);
    }

    /// <summary>As <see cref="RunAsync"/>, on this cluster.</summary>
    public Task<string> OnAsync(params string[] arguments) => RunAsync([.. arguments, "--dir", Cluster.Paths.Folder]);

    /// <summary>Does something that a fault may keep from succeeding; the result is the error, or null.</summary>
    public async Task<string?> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (CliException e)
        {
            Note($"  refused: {e.Message}");
            return e.Message;
        }
    }

    /// <summary>Asks again, as a user would, until it is done.</summary>
    public Task InsistAsync(string what, Func<Task> work)
    {
        string? refusal = null;
        return Wait.UntilAsync(
            what, async () => (refusal = await TryAsync(work)) is null, patience: CommandPatience,
            describe: async () => $"{refusal} {await DescribeAsync()}");
    }

    public ValueTask DisposeAsync() => Clients.DisposeAsync();

    /// <summary>The phase and its reason, for the message of a failure.</summary>
    public async Task<string> DescribeAsync() =>
        await ControlClient.TryStatusAsync(Cluster.Paths, default) is { } status
            ? $"The cluster is {status.Phase}. {status.Message}"
            : "The cluster is stopped.";
}
