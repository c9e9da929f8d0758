using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>
/// One cluster through a number of rounds. In each round a user's errand meets a fault of storage and one of another process, while
/// the clients run. An errand may fail during the faults, and must succeed after them. No answer may be wrong at any time.
/// </summary>
internal sealed class Episode
{
    private readonly Subject _subject;
    private readonly LedgerClients _clients;
    private readonly Faults _faults;
    private readonly BranchErrands _branches;
    private readonly ClusterErrands _errands;
    private readonly StreamConsumer _consumer;
    private readonly List<Mark> _marks = [];

    private Episode(Subject subject, LedgerClients clients, TestStream stream, ClusterStatus start)
    {
        (_subject, _clients) = (subject, clients);
        _faults = new Faults(subject, clients, stream, start);
        _branches = new BranchErrands(subject);
        _errands = new ClusterErrands(subject, start.Postgres);
        _consumer = new StreamConsumer(stream, subject.Ledger);
    }

    private delegate Task Errand(Mark mark, Random random);

    private Errand[] Errands =>
    [
        (_, random) => _branches.CreateAsync(random),
        _branches.CreateAtAsync,
        (_, random) => _branches.CreateAtSnapshotAsync(random),
        (_, random) => _branches.VisitAsync(random),
        (_, random) => _branches.ResetAsync(random),
        (mark, _) => _errands.ShowAsync(mark),
        (mark, _) => _errands.RestoreAsync(mark),
        (_, random) => _errands.MaintainAsync(random),
    ];

    /// <summary>Runs the episode of a seed, which also chooses the cluster's shape; the result is a line of figures.</summary>
    /// <param name="seed">Chooses all steps. Their timing differs from run to run.</param>
    /// <param name="rounds">Eight have each errand once.</param>
    /// <param name="longestFaultMs">Beyond the lease, a primary that is cut off ends its sessions.</param>
    public static async Task<string> RunAsync(int seed, int rounds, int longestFaultMs)
    {
        var random = new Random(seed);
        var (copies, groups, postgres) = (random.Next(3) == 0 ? 6 : 3, random.Next(1, 4), random.Next(17, 19));
        string shape = $"REDOUBT_SEED={seed}: {copies} copies, {groups} groups, PostgreSQL {postgres}";
        var journal = TestContext.Current.TestOutputHelper!;
        journal.WriteLine(shape);
        await using var cluster = new StreamCluster { Groups = groups };
        try
        {
            await cluster.UpAsync(
                postgres, "wal_level: logical", copies, "--replicas", "1", "--gateway", "on", "--archive", cluster.Clusters.Archive);
            var stream = await cluster.PrepareAsync(LedgerDatabase.Database);
            await stream.SqlAsync(LedgerDatabase.Schema);
            await Archives.BegunAsync(cluster.Paths.Folder);
            var start = await cluster.StatusAsync();
            var subject = new Subject(cluster, start.Endpoints!, journal);
            await using var clients = new LedgerClients(subject.Ledger, subject.Gateway, subject.ReadPort);
            await stream.CreateAsync();

            var episode = new Episode(subject, clients, stream, start);
            await episode.PlayAsync(random, rounds, longestFaultMs);
            await episode.FinishAsync();
            return $"{shape}; {rounds} rounds, {subject.Ledger.Acknowledged.Sum()} commits, {episode._consumer.Events} events";
        }
        catch
        {
            journal.WriteLine(cluster.LogsTail());
            throw;
        }
    }

    private async Task PlayAsync(Random random, int rounds, int longestFaultMs)
    {
        var errands = random.Deal(Errands, rounds);
        var (ofStorage, ofProcesses) = (random.Deal(_faults.OfStorage, rounds), random.Deal(_faults.OfProcesses, rounds));
        await _faults.KeepDiskAsync();
        await RecoverAsync();
        for (int round = 0; round < rounds; round++)
        {
            _subject.Note($"-- round {round}");
            int lasts = random.Next(random.Next(6) == 0 ? longestFaultMs : 2000);
            await RoundAsync(errands[round], ofStorage[round], ofProcesses[round], lasts, new Random(random.Next()));
        }
    }

    private async Task RoundAsync(Errand errand, Faults.Fault ofStorage, Faults.Fault ofProcess, int lastsMs, Random random)
    {
        // Each of the tasks that run side by side has a generator of its own.
        Random[] randoms = [.. Enumerable.Range(0, 3).Select(_ => new Random(random.Next()))];
        var mark = _marks[^random.Next(1, Math.Min(_marks.Count, 3) + 1)];
        var doing = AfterAsync(random.Next(600), () => errand(mark, randoms[0]));
        var storage = AfterAsync(random.Next(600), () => ofStorage(randoms[1]));
        var process = AfterAsync(random.Next(600 + (lastsMs / 2)), () => ofProcess(randoms[2]));
        await Wait.ForAsync("the fault of storage", storage);
        await Task.Delay(lastsMs, TestContext.Current.CancellationToken);
        await _faults.CureAsync();
        await Wait.ForAsync("the fault of a process", process);
        string? refusal = await Wait.ForAsync("the errand", doing, 3 * Wait.Patience);
        await RecoverAsync();
        if (refusal is not null)
        {
            await _subject.InsistAsync("the errand to succeed on a healthy cluster", () => errand(_marks[^1], randoms[0]));
        }

        await _subject.InsistAsync("the list of branches", _branches.CheckListAsync);
        await _faults.HealedAsync();
    }

    private async Task<string?> AfterAsync(int ms, Func<Task> work)
    {
        await Task.Delay(ms, TestContext.Current.CancellationToken);
        return await _subject.TryAsync(work);
    }

    /// <summary>Waits until all parts work again, and marks that point.</summary>
    private async Task RecoverAsync()
    {
        await _clients.ProgressAsync();
        await _faults.HealedAsync();
        _marks.Add(await Mark.TakeAsync(_subject.Gateway, _subject.Ledger));
        await _errands.ReplicasCatchUpAsync();
        await _consumer.CatchUpAsync();
        _clients.ThrowIfWrong();
    }

    /// <summary>Compares everything with the ledgers, through computes that have nothing cached.</summary>
    private async Task FinishAsync()
    {
        _subject.Note("-- the end");
        await _clients.FinishAsync();
        await _subject.AskAsync("wipe", (await _subject.Cluster.StatusAsync()).Processes.Single(p => p.Role == ProcessRoles.Primary).Name);
        long[] counts = _subject.Ledger.Acknowledged;
        _subject.Ledger.Judge(await _subject.Gateway.ObserveAsync(), counts, counts);
        await _branches.CheckAllAsync();
        await _errands.ReplicasCatchUpAsync();
        await _consumer.CatchUpAsync();
        _subject.Ledger.Close();
        await _faults.HealedAsync();
        await _subject.Cluster.OnAsync("verify", "cluster");
    }
}
