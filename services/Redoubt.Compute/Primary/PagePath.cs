using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Pages.Serving;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Warming;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Assembles the page path in two steps: reads from storage for the bootstrap, then the cache and the page server.</summary>
internal sealed class PagePath
{
    private readonly RunContext _run;
    private readonly RunVolume _volume;

    public PagePath(RunContext run, RunVolume volume)
    {
        (_run, _volume) = (run, volume);
        var (options, metrics) = (run.Options, run.Metrics.Pages);
        Targets = new ReadTargets(volume.Writer, options.Zone);
        var source = new PageSource(Targets, options.PageTimeoutMs, metrics, volume.Promoted?.Connections);
        run.Teardown.Own(TeardownStep.PageSource, source);
        var reads = new SegmentReads(new ReadTargets(volume.Writer, options.Zone), options.PageTimeoutMs, metrics);
        Fetcher = new PageFetcher(source, new FreeSpaceSource(reads, options.Shape.Groups), volume.Router, metrics);
    }

    public ReadTargets Targets { get; }

    public PageFetcher Fetcher { get; }

    /// <summary>Starts to answer pgshim. Unchanged pages may come from the former data directory, if one was set aside.</summary>
    public LocalPages Serve(LogFacts facts, string? formerDirectory, CancellationToken stop)
    {
        var (options, files, logger, writer) = (_run.Options, _run.Files, _run.Logger, _volume.Writer);
        var changed = facts.Changed = new ChangedPages(files.ChangedPages, _volume.Opened.Epoch);
        _run.Teardown.Own(TeardownStep.ChangedPages, changed);
        var former = formerDirectory is not null && files.Left is not null
            ? new LeftFolder(formerDirectory, _volume.Opened.End.Vdl, _run.Directory.WrittenIn(formerDirectory))
            : null;
        var left = Fetcher.Left = new LeftPages(_run.Directory.Left(former, files.Left?.Pages), options.PgVersion, changed, facts);
        _run.Teardown.Own(TeardownStep.LeftPages, left);

        var spilled = new SpilledFiles(_volume.Processes, options.Volume, "", _volume.Opened.Epoch);
        spilled.Clear();
        var cache = new LocalCache(
            files.ForCache with { IsWake = _run.IsWake && formerDirectory is null }, options, facts, left, spilled,
            group => writer.PageReadPoint(group).At, () => new Lsn(writer.Vdl), () => _run.Checkpoints.RunAsync(stop), logger);
        _run.Status.Cache = _run.Teardown.Own(TeardownStep.Cache, cache);

        var warmer = new Warmer(cache, Fetcher, _run.Metrics.Warming, logger);
        var names = new CatalogNames(options.PgData, Fetcher);
        var server = new PageServer(files.PageSocket, _run.Account, Fetcher, cache, _run.Metrics.Pages, logger);
        _run.Teardown.Own(TeardownStep.PageServer, server);
        return new LocalPages(cache, warmer, names);
    }
}
