using Redoubt.Cluster.Tests.Streams;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The cluster of one episode, what its clients have committed, and the journal of what was done to it.</summary>
internal sealed class Subject(StreamCluster cluster, ClusterStatus.Addresses endpoints, ITestOutputHelper journal)
{
    public StreamCluster Cluster => cluster;

    public Ledger Ledger { get; } = new(Observation.Empty(LedgerDatabase.Clients));

    public LedgerDatabase Gateway { get; } = new("the gateway", endpoints.Gateway!);

    public LedgerDatabase ReadPort { get; } = new("the read port", endpoints.Ro!);

    public void Note(string line) => journal.WriteLine($"{DateTime.UtcNow:HH:mm:ss.f} {line}");

    /// <summary>Asks the supervisor what a command would.</summary>
    /// <exception cref="CliException">It refuses.</exception>
    public async Task AskAsync(string command, string? target = null, long amount = 0)
    {
        Note($"{command} {target} {(amount > 0 ? amount : null)}".TrimEnd());
        await ControlClient.AskAsync(cluster.Paths, new ControlRequest(command, target, amount), default);
    }

    /// <summary>Runs a command. Its failure must be one line.</summary>
    /// <exception cref="CliException">It fails.</exception>
    public async Task RunAsync(params string[] arguments)
    {
        Note(string.Join(' ', arguments));
        var run = await Commands.RunAsync(arguments);
        Assert.DoesNotContain("Exception", run.Error, StringComparison.Ordinal);
        if (run.ExitCode != 0)
        {
            throw new CliException(run.Error.Trim(), run.ExitCode);
        }
    }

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
    public Task InsistAsync(string what, Func<Task> work) => Wait.ForAsync(what, () => TryAsync(work), refusal => refusal is null);
}
