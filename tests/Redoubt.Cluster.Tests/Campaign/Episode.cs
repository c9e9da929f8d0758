using Redoubt.Cluster.Tests.Shards;
using Redoubt.Cluster.Tests.StoragePools;
using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>
/// One cluster through a number of rounds. In each round a user's errand meets a fault of storage and one of another process, while
/// the clients run. An errand may fail during the faults, and must succeed after them. Between rounds an administrator renews disks,
/// or changes the layout or the version. No answer may be wrong at any time.
/// </summary>
internal sealed class Episode
{
    /// <summary>An operation may wait for the archive, so its absence ends by itself.</summary>
    private static readonly TimeSpan LongestArchiveOutage = TimeSpan.FromSeconds(45);
    private static readonly (int Copies, int Shards)[] PageLayouts = [(6, 1), (3, 1), (3, 2)];
    private readonly Subject _subject;
    private readonly Crossings _crossings;
    private readonly PoolNodes? _nodes;
    private readonly Disks _disks;
    private readonly Faults _faults;
    private readonly BranchErrands _branches;
    private readonly ClusterErrands _errands;
    private readonly SnapshotErrands _snapshots;
    private readonly VersionChanges _versions;
    private readonly List<Mark> _marks = [];

    /// <summary>The marks that were taken while the archive was away, or last on their volume.</summary>
    private readonly List<Mark> _edges = [];

    /// <summary>The kept volumes, and what has left each behind.</summary>
    private readonly Dictionary<Guid, Feature> _leftBy = [];
    private StreamConsumer? _consumer;

    /// <summary>The point in the past that this round's errand asks for.</summary>
    private Mark? _past;

    private Episode(Subject subject, Crossings crossings, PoolNodes? nodes)
    {
        (_subject, _crossings, _nodes) = (subject, crossings, nodes);
        _disks = new Disks(subject, nodes);
        _faults = new Faults(subject, _disks, () => _consumer!.Stream);
        _branches = new BranchErrands(subject);
        _errands = new ClusterErrands(subject);
        _snapshots = new SnapshotErrands(subject, _branches, _errands);
        _versions = new VersionChanges(subject, _branches, _snapshots);
    }

    private EpisodePlan Plan => _subject.Plan;

    private Step[] Errands =>
    [
        new(_branches.CreateAsync, Feature.Branch),
        new(random => _branches.CreateAtAsync(_past!, random), Feature.Branch, Feature.PastPoint),
        new(_snapshots.CreateAsync, Feature.Snapshot),
        new(_branches.VisitAsync, Feature.Branch),
        new(_branches.ResetAsync, Feature.Branch),
        new(_ => _errands.ShowAsync(_past!), Feature.PastPoint),
        new(_ => _errands.RestoreAsync(_past!), Feature.Restore),
        new(_errands.MaintainAsync, Feature.Rewrite),
    ];

    private Step[] Operations =>
    [
        new(random => _disks.RenewAsync(_disks.LoseAsync, random), Feature.LostDisk),
        new(random => _disks.RenewAsync(_disks.ReplaceAsync, random), Feature.ReplacedDisk),
        new(ChangeLayoutAsync, Feature.LayoutChange),
        new(ChangeVersionAsync, Feature.Upgrade),
        .. _nodes?.Operations ?? [],
    ];

    /// <summary>Runs an episode, and adds the pairs that it crosses; the result is a line of figures.</summary>
    public static async Task<string> RunAsync(EpisodePlan plan, Crossings crossings)
    {
        var journal = TestContext.Current.TestOutputHelper!;
        journal.WriteLine($"{plan}");
        await using var pool = plan.Has(Feature.StoragePool) ? new TestPool() : null;
        await using var cluster = new StreamCluster { Groups = plan.Groups, Settings = string.Join(", ", plan.Settings) };
        var archive = new ArchiveStore(cluster.Clusters.Dir("store"));
        try
        {
            string[] options = ["--replicas", "1", "--gateway", "on", "--archive", archive.Url, .. plan.Options];
            if (pool is not null)
            {
                // Each zone has a node to move to.
                await PoolNodes.UpAsync(pool, plan, "--nodes", $"{plan.Copies + 3}");
                options = [.. options, "--storage-pool", pool.Paths.Folder];
            }

            await cluster.UpAsync(plan.Postgres, $"wal_level: logical, shared_buffers: {TestBuffers.Size}", plan.Copies, options);
            await cluster.SqlAsync("postgres", $"CREATE DATABASE {LedgerDatabase.Database}");
            await cluster.SqlAsync(LedgerDatabase.Database, LedgerDatabase.Schema);
            await using var subject = new Subject(plan, cluster, archive, (await cluster.StatusAsync()).Endpoints!);
            await using var nodes = pool is null ? null : await PoolNodes.StartAsync(subject, pool);

            var (episode, random) = (new Episode(subject, crossings, nodes), new Random(plan.Seed));
            await episode.PlayAsync(random);
            await episode.FinishAsync(random);
            return $"{plan}; {plan.Rounds} rounds, {subject.Ledger.Acknowledged.Sum()} commits, {episode._consumer?.Events ?? 0} events";
        }
        catch when (Directory.Exists(cluster.Paths.Logs))
        {
            string kept = Path.Combine(RepositoryLayout.Home, "test-logs", $"campaign-{plan.Seed}-{DateTime.UtcNow:HHmmss}");
            Directory.CreateDirectory(kept);
            Array.ForEach(Directory.GetFiles(cluster.Paths.Logs), log => File.Copy(log, Path.Combine(kept, Path.GetFileName(log))));
            string[] ofPool = pool is null ? [] : Directory.GetFiles(pool.Paths.Common.Logs);
            Array.ForEach(ofPool, log => File.Copy(log, Path.Combine(kept, $"pool-{Path.GetFileName(log)}")));
            await File.WriteAllTextAsync(Path.Combine(kept, "status.json"), (await cluster.TryAsync("status", "-o", "json")).Output);
            journal.WriteLine($"{cluster.LogsTail()}\nThe whole logs and the status are in {kept}");
            throw;
        }
    }

    private async Task PlayAsync(Random random)
    {
        // Twice, so that half of the faults of storage hit whole nodes.
        Step[] faults = [.. _faults.OfStorage, .. _nodes?.Faults ?? [], .. _nodes?.Faults ?? []];
        var (errands, ofStorage, ofProcesses) = (Deal(Errands), Deal(faults), Deal(_faults.OfProcesses));
        var operations = new Queue<Step>(Deal(Operations));
        await BeginVolumeAsync();
        await RecoverAsync();
        for (int round = 0; round < Plan.Rounds; round++)
        {
            _subject.Note($"-- round {round}");
            int lasts = random.Next(random.Next(6) == 0 ? Plan.LongestFaultMs : 2000);
            await RoundAsync(errands[round], ofStorage[round], ofProcesses[round], lasts, new Random(random.Next()));

            // The last operation is followed by a round too, which puts branches on a new volume.
            if (round % Plan.OperationEvery == 0 && round + 1 < Plan.Rounds)
            {
                await OperateAsync(operations.Dequeue(), new Random(random.Next()));
            }
        }

        Step[] Deal(Step[] deck) => random.Deal([.. deck.Where(s => s.Features.All(Plan.Has)).DefaultIfEmpty(Step.None)], Plan.Rounds);
    }

    private async Task RoundAsync(Step errand, Step ofStorage, Step ofProcess, int lastsMs, Random random)
    {
        // Each of the tasks that run side by side has a generator of its own.
        Random[] randoms = [.. Enumerable.Range(0, 3).Select(_ => new Random(random.Next()))];
        var marks = _marks.Where(mark => mark.Volume == _marks[^1].Volume).TakeLast(Plan.Has(Feature.History) ? _marks.Count : 3);
        _past = random.GetItems(marks.ToArray(), 1)[0];
        var inUse = await InUseAsync();
        var doing = AfterAsync(random.Next(600), () => errand.RunAsync(randoms[0]));
        var storage = AfterAsync(random.Next(600), () => ofStorage.RunAsync(randoms[1]));
        var process = AfterAsync(random.Next(600 + (lastsMs / 2)), () => ofProcess.RunAsync(randoms[2]));
        inUse.AddRange(await Wait.ForAsync("the fault of storage", storage) is null ? ofStorage.Features : []);
        await Task.Delay(lastsMs, TestContext.Current.CancellationToken);
        await (_nodes?.CureAsync() ?? Task.CompletedTask);
        await _faults.CureAsync();
        inUse.AddRange(await Wait.ForAsync("the fault of a process", process) is null ? ofProcess.Features : []);
        string? refusal = await Wait.ForAsync("the errand", doing, Subject.CommandPatience);
        await RecoverAsync();
        if (refusal is not null)
        {
            await _subject.InsistAsync("the errand to succeed on a healthy cluster", async () =>
            {
                // Only the archive and the history window promise to keep a point.
                bool isKept = errand.Features.Contains(Feature.Restore)
                    || ((await _subject.Cluster.StatusAsync()).History is { Window: not HistorySpec.Off } window
                        && Lsn.TryParse(window.FromLsn, out var from) && from <= _past.Lsn);
                _past = isKept ? _past : await Mark.TakeAsync(_subject);
                await errand.RunAsync(randoms[0]);
            });
        }

        await _subject.InsistAsync("the list of branches", _branches.CheckListAsync);
        _crossings.Add([.. inUse, .. errand.Features]);
    }

    private async Task<string?> AfterAsync(int ms, Func<Task> work)
    {
        await Task.Delay(ms, TestContext.Current.CancellationToken);
        return await _subject.TryAsync(work);
    }

    private async Task OperateAsync(Step operation, Random random)
    {
        _subject.Note($"-- operation {string.Join(' ', operation.Features)}");
        var (inUse, before) = (await InUseAsync(), _subject.Spec);
        if (Plan.Has(Feature.ArchiveAway) && random.Next(3) == 0)
        {
            inUse.Add(Feature.ArchiveAway);
            await WithoutArchiveAsync(() => operation.RunAsync(random));
        }
        else
        {
            await operation.RunAsync(random);
        }

        // A change of the version counts as what it has turned out to be.
        inUse.AddRange(operation.Features.Except([Feature.Upgrade]));
        if (_leftBy.TryGetValue(before.Volume, out var change))
        {
            bool isFreed = KeptVolumes().Count() <= (before.Kept?.Count(kept => kept.Snapshots.Count > 0) ?? 0);
            inUse.AddRange(isFreed ? [change, Feature.FreedVolume] : [change]);
            _edges.Add(_marks[^1]);
            await BeginVolumeAsync();
        }

        _crossings.Add(inUse);
        await RecoverAsync();

        // The next round meets a change of the layout under way. After new disks, the branches are read before one is deleted or reset.
        await (operation.Features.Contains(Feature.LayoutChange) ? Task.CompletedTask : _branches.CheckAllAsync());
    }

    /// <summary>The WAL of the mark that it takes is only on the disks while the work begins.</summary>
    private async Task WithoutArchiveAsync(Func<Task> work)
    {
        _subject.Note("the archive goes away");
        _subject.Archive.TakeAway();
        await _subject.Clients.ProgressAsync();
        _marks.Add(await Mark.TakeAsync(_subject));
        _edges.Add(_marks[^1]);
        var working = work();
        await Task.WhenAny(working, Task.Delay(LongestArchiveOutage, TestContext.Current.CancellationToken));
        _subject.Note("the archive is back");
        _subject.Archive.BringBack();
        await working;
    }

    private Task<string> ChangeLayoutAsync(Random random)
    {
        var (copies, shards) = random.GetItems(PageLayouts.Except([WantedLayout()]).ToArray(), 1)[0];
        return _subject.OnAsync("up", "--detach", "--page-copies", $"{copies}", "--page-shards", $"{shards}");
    }

    private async Task ChangeVersionAsync(Random random)
    {
        if (!_versions.CanUpgrade && !_versions.CanRollBack)
        {
            return;
        }

        _leftBy[_subject.Spec.Volume] = _versions.CanUpgrade ? Feature.Upgrade : Feature.Rollback;
        await (_versions.CanUpgrade ? _versions.UpgradeAsync() : _versions.RollBackAsync());
        if (Plan.Has(Feature.FreedVolume) && random.Next(4) == 0)
        {
            await _snapshots.FreeVolumeAsync();
        }
    }

    /// <summary>A new volume needs a base backup before its first mark, a stream of its own, and an older disk.</summary>
    private async Task BeginVolumeAsync()
    {
        await Archives.BegunAsync(_subject.Cluster.Paths.Folder);
        if (_consumer is not null)
        {
            await _subject.InsistAsync("the old stream to be deleted", () => _consumer.Stream.DisposeAsync().AsTask());
        }

        if (Plan.Has(Feature.Stream))
        {
            var stream = new TestStream(_subject.Cluster, $"events{_leftBy.Count}", LedgerDatabase.Database);
            await stream.CreateAsync();
            _consumer = new StreamConsumer(stream, _subject.Ledger);
        }

        await _disks.KeepOlderAsync();
    }

    /// <summary>Waits until all parts work again, and marks that point.</summary>
    private async Task RecoverAsync()
    {
        await _subject.Clients.ProgressAsync();
        await (_nodes?.RecoverAsync() ?? Task.CompletedTask);
        await _subject.ReadyAsync();
        _marks.Add(await Mark.TakeAsync(_subject));
        await _errands.ReplicasCatchUpAsync();
        await (_consumer?.CatchUpAsync() ?? Task.CompletedTask);
        _subject.Clients.ThrowIfWrong();
    }

    /// <summary>Waits for the phase Ready; the result is the features that the cluster has then.</summary>
    private async Task<List<Feature>> InUseAsync()
    {
        var status = await _subject.ReadyAsync();
        (Feature Feature, bool IsInUse)[] all =
        [
            (Feature.Groups, status.Groups > 1),
            (Feature.Shards, status.PageLayout is not null),
            (Feature.LayoutChange, status.PageLayout?.Change is not null),
            (Feature.History, status.History is { Window: not HistorySpec.Off }),
            (Feature.Pool, status is { Pooling: not null, Reads: not null }),
            (Feature.Stream, status.Streams is not null),
            (Feature.Branch, status.Branches is not null),
            (Feature.LargeBranch, _branches.HasLarge),
            (Feature.Snapshot, _snapshots.Exist),
            (Feature.StoragePool, status.StoragePool is not null),
        ];
        return [.. all.Where(f => f.IsInUse).Select(f => f.Feature), .. KeptVolumes().Select(volume => _leftBy[volume])];
    }

    private IEnumerable<Guid> KeptVolumes() => _subject.Spec.Kept?.Where(k => k.Snapshots.Count > 0).Select(k => k.Volume) ?? [];

    private (int Copies, int Shards) WantedLayout() => (_subject.Spec.PageCopies ?? Plan.Copies, Math.Max(1, _subject.Spec.PageShards));

    /// <summary>Compares everything with the ledgers, through computes that have nothing cached.</summary>
    private async Task FinishAsync(Random random)
    {
        _subject.Note("-- the end");
        await _subject.Clients.FinishAsync();
        var last = await Mark.TakeAsync(_subject);
        var status = await _subject.ReadyAsync();
        await _subject.AskAsync("wipe", status.Processes.Single(p => p.Role == ProcessRoles.Primary).Name);
        long[] counts = _subject.Ledger.Acknowledged;
        _subject.Ledger.Judge(await new LedgerDatabase("the primary", status.Endpoints!.Primary!).ObserveAsync(), counts, counts);
        await _branches.CheckAllAsync();
        await _errands.ReplicasCatchUpAsync();
        await (_consumer?.CatchUpAsync() ?? Task.CompletedTask);
        await _snapshots.CheckAllAsync();
        foreach (var mark in _edges.Concat(random.Deal([.. _marks], count: 2)).Append(last).Distinct())
        {
            await _subject.InsistAsync($"a restore to {mark.Lsn}", () => _errands.RestoreAsync(mark));
        }

        _subject.Ledger.Close();
        var (copies, shards) = WantedLayout();
        bool isDivided = Plan.Has(Feature.Shards) || Plan.Has(Feature.LayoutChange);
        await (isDivided ? Layouts.ReachedAsync(_subject.Cluster.Paths.Folder, copies, shards) : _subject.ReadyAsync());
        await _subject.OnAsync("verify", "cluster");
        await _subject.InsistAsync("the archive to pass its check", () => _subject.OnAsync("archive", "check"));
        await (_nodes?.FinishAsync() ?? Task.CompletedTask);
    }
}
