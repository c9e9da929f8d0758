using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Supervision;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>
/// <c>archive check --restore</c>: restores the end of an archive into a scratch cluster with one copy, and removes it.
/// The supervisor runs in this process, so the cluster's processes end with it.
/// </summary>
internal sealed class TestRestore(Func<Task<Supervisor>> create) : IPlatform<RestoreTest.View, RestoreTest.Step>, IAsyncDisposable
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>A restore may take any time, but fails when it has made no progress for this long.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(15);

    /// <summary>The shorter timeout that applies while storage reports a problem.</summary>
    private static readonly TimeSpan ProblemTimeout = TimeSpan.FromMinutes(1);
    private readonly Stopwatch _unchanged = new(), _sinceProgress = Stopwatch.StartNew();
    private readonly SeedingWatch _seeding = new();
    private Supervisor? _supervisor;
    private RestoreTest.Scratch _scratch;
    private long _mostPages;
    private string _state = "";
    private string? _failure;

    /// <param name="source">The cluster that writes the archive, whose parameters PostgreSQL gets; null if unknown.</param>
    /// <param name="cancellation">Stops and removes the scratch cluster.</param>
    public static async Task<TestRestoreResult> RunAsync(ArchiveLocator archive, ClusterSpec? source, CancellationToken cancellation)
    {
        var point = await archive.AskAsync(found => new RestorePlanner(found).EndAsync(cancellation));
        var wanted = new ClusterSpec { Name = "verify", Volume = Guid.NewGuid(), Port = FreePorts.Take(1)[0] };
        wanted = source is null ? wanted
            : wanted with
            {
                Parameters = SynchronousStandbys.Without(source.Parameters),
                CacheSizeMb = source.CacheSizeMb,
                Builds = source.Builds,
            };
        var spec = ArchiveRestore.Of(wanted, archive, point, follows: false) with { Copies = 1 };

        using var scratch = ScratchFolder.Create();
        await Prerequisites.PrepareAsync(spec, scratch.Paths, Console.Error.WriteLine, cancellation);
        var clock = Stopwatch.StartNew();
        ArchiveRestore.Write(scratch.Paths, spec, archive, point);
        await using var test = new TestRestore(() => Supervisor.StartAsync(spec, scratch.Paths, _ => { }, cancellation));
        await Workflow.RunAsync(RestoreTest.Plan, test, cancellation);
        return new TestRestoreResult(
            new Lsn(point.At).ToString(),
            point.Time == 0 ? null : ArchiveRestore.Show(point.Time),
            Math.Round(clock.Elapsed.TotalSeconds, 1),
            test._failure);
    }

    public async Task<RestoreTest.View> ObserveAsync(CancellationToken cancellation)
    {
        if (_scratch != RestoreTest.Scratch.Exists)
        {
            return new(_scratch, false, false, false, false);
        }

        var status = await _supervisor!.StatusAsync();
        var segments = status.Processes.SelectMany(process => process.Segments ?? []).ToList();
        var copying = segments.Select(segment => segment.Hydrating).OfType<HydrationReport>().ToList();
        long pages = copying.Sum(report => report.Pages);

        // _unchanged measures the time since the last progress, in seeding or in copied pages.
        if (_seeding.HasAdvanced(status) || pages > _mostPages || !_unchanged.IsRunning)
        {
            _mostPages = Math.Max(_mostPages, pages);
            _unchanged.Restart();
        }

        string? problem = copying.Select(report => report.Problem).Concat(status.Processes.Select(process => process.Seeding?.Problem))
            .FirstOrDefault(text => text is not null);
        bool isReady = status.Phase == ClusterPhases.Ready;
        bool hasFailed = status.Phase == ClusterPhases.Failed;
        _state = hasFailed ? status.Message ?? "a process of the scratch cluster cannot start"
            : problem ?? (isReady ? $"{pages} of {copying.Sum(report => report.Of)} pages copied" : status.Message ?? status.Phase);
        bool isOverdue = _unchanged.Elapsed > (problem is null ? StallTimeout : ProblemTimeout);
        return new(_scratch, isReady, segments.Count > 0 && copying.Count == 0, hasFailed, isOverdue);
    }

    public async Task DoAsync(RestoreTest.Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case RestoreTest.Step.Create:
                _supervisor = await create();
                _scratch = RestoreTest.Scratch.Exists;
                break;
            case RestoreTest.Step.Await when _sinceProgress.Elapsed > TimeSpan.FromSeconds(10):
                _sinceProgress.Restart();
                Console.Error.WriteLine($"restoring: {_state}");
                break;
            case RestoreTest.Step.Await:
                await Task.Delay(PollPeriod, cancellation);
                break;
            default:
                _failure = step switch
                {
                    RestoreTest.Step.Pass => null,
                    RestoreTest.Step.FailOverdue => $"it made no progress for {_unchanged.Elapsed.TotalMinutes:0} min: {_state}",
                    _ => _state,
                };
                _scratch = RestoreTest.Scratch.Judged;
                break;
        }
    }

    public ValueTask DisposeAsync() => _supervisor?.DisposeAsync() ?? ValueTask.CompletedTask;
}
