using Redoubt.Compute.Shipping;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Assembles and starts the commit path, from pgshim's shared page to the volume's writer.</summary>
internal sealed class CommitPath : IDisposable
{
    private readonly RunFailures _failures;
    private readonly VolumeWriter _writer;
    private readonly LogFollower _follower;
    private readonly Lsn _checkpointEnd;

    public CommitPath(RunContext run, RunVolume volume, BootstrapResult start)
    {
        var log = start.Log;
        _failures = run.Failures;
        _writer = volume.Writer;
        _checkpointEnd = log.End;

        // The volume gets the page before the first values are written, so that no later change is missed.
        Page = volume.Page = run.Status.LogPage = run.Teardown.Own(TeardownStep.LogPage, new LogPage(run.Files.LogPage));
        Page.SetLease(Math.Max(1, _writer.LeaseUntilMs));
        Page.SetFirst(log.First);
        log.Earlier?.Keep(log.NeededBySlots, Page);
        Page.SetRoom(_writer.MayGrow);
        _writer.Spans?.Share(Page);

        var gate = run.Status.Gate = new FlushGate(Page, run.Metrics.Commit);
        var files = new LogFiles(Path.Combine(run.Options.PgData, "pg_wal"), start.Control.Timeline);
        var reader = new WalStreamReader(run.Options.PgVersion, log.End, log.Last) { PartLength = LogFollower.PartLength };
        _follower = new LogFollower(Page, files, _writer, start.Router, gate, reader);
        run.Teardown.Add(TeardownStep.LogFollower, Dispose);
        _follower.Start();
    }

    public LogPage Page { get; }

    /// <summary>Completes when PostgreSQL's WAL is no longer shipped.</summary>
    public Task<(LogEnd End, Exception? Error)> Ended => _follower.Ended;

    public bool IsDisposed { get; private set; }

    /// <summary>Waits until the checkpoint that PostgreSQL starts from is on a write quorum.</summary>
    public Task WhenStartIsDurableAsync(CancellationToken stop) => _writer.WhenDurableAsync(_checkpointEnd).WaitAsync(stop);

    /// <summary>Waits for work that commits. Returns false if commits become impossible first, because the work would then hang.</summary>
    public async Task<bool> OutlastsAsync(Task work) =>
        await Task.WhenAny(work, _failures.Fenced, Ended, _failures.Broken, _failures.LeaseLost).ConfigureAwait(false) == work;

    /// <summary>Stops following PostgreSQL's WAL, so that the agent can append its own records.</summary>
    public void Dispose()
    {
        if (!IsDisposed)
        {
            _follower.Dispose();
            IsDisposed = true;
        }
    }
}
