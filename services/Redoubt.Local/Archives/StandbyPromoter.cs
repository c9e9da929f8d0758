using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Targets;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>
/// Promotes a standby cluster by <see cref="StandbyPromotion"/>. The command finds the end of the followed archive and waits until it is
/// replayed; the supervisor then records the promotion.
/// </summary>
internal sealed class StandbyPromoter(ClusterPaths paths, bool isForced) : IPlatform<StandbyPromotion.View, StandbyPromotion.Step>
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100), ProgressInterval = TimeSpan.FromSeconds(5);
    private readonly Stopwatch _sinceProgress = Stopwatch.StartNew();
    private readonly FollowedArchive? _followed = ClusterSpec.Load(paths.Spec) is { IsPaired: false } spec ? spec.Follows : null;
    private ClusterStatus? _status;
    private RestorePoint? _end;
    private Successor? _successor;
    private bool _isDone;

    public Task RunAsync(CancellationToken cancellation) => Workflow.RunAsync(StandbyPromotion.Plan, this, cancellation);

    /// <summary>The wait is skipped without a followed archive (the supervisor refuses) and with a peer (the agent reads it).</summary>
    public async Task<StandbyPromotion.View> ObserveAsync(CancellationToken cancellation)
    {
        _status = await ControlClient.StatusAsync(paths, cancellation);
        return new(
            !_isDone, isForced || _followed is null, _successor is not null, _end is null ? null : new Lsn(_end.At),
            Lsn.TryParse(_status.Vdl, out var replayed) ? replayed : null);
    }

    public async Task DoAsync(StandbyPromotion.Step step, CancellationToken cancellation)
    {
        string force = $"./redoubt promote {paths.Options(_status!.Name)} --force";
        switch (step)
        {
            case StandbyPromotion.Step.FindEnd:
                await FindEndAsync(_followed!, force, cancellation);
                break;
            case StandbyPromotion.Step.Refuse:
                throw new CliException(
                    $"{_status.Name} is not promoted: {_successor!.Warning}",
                    $"restore {_followed!.Place.TrimEnd('/')}/"
                    + $"{_successor.Volume} as a new cluster, or promote this one as it is with {force}");
            case StandbyPromotion.Step.AwaitReplay when _sinceProgress.Elapsed > ProgressInterval:
                _sinceProgress.Restart();
                Console.WriteLine($"waiting for WAL up to {new Lsn(_end!.At)}, now at {_status.Vdl}; --force skips the wait");
                break;
            case StandbyPromotion.Step.AwaitReplay:
                await Task.Delay(PollInterval, cancellation);
                break;
            case StandbyPromotion.Step.Record:
                if (_end is not null)
                {
                    string newest = _end.Time == 0 ? "" : $", newest transaction {ArchiveRestore.Show(_end.Time)}";
                    Console.WriteLine($"WAL is replayed up to {new Lsn(_end.At)}{newest}");
                }

                new ClusterLogins(paths).PreparePromotion(LocalAuth.AsStarted(ClusterSpec.Load(paths.Spec)!, paths));
                var request = new ControlRequest.Promote(isForced);
                await ControlClient.RunAsync(paths, request, cancellation);
                _isDone = true;
                break;
        }
    }

    private async Task FindEndAsync(FollowedArchive followed, string force, CancellationToken cancellation)
    {
        try
        {
            using var archive = await ArchiveLocator.OpenAsync(followed.Url, followed.KeyFile, followed.Volume, cancellation);
            _end = await archive.AskAsync(a => new RestorePlanner(a).EndAsync(cancellation));
            _successor = await archive.AskAsync(a => archive.Catalog.SuccessorAsync(a.Volume, cancellation));
            if (_successor is null && await archive.AskAsync(_ => archive.Catalog.DoubtOfEndAsync(_end, cancellation)) is { } doubt)
            {
                throw new CliException($"{_status!.Name} is not promoted: {doubt}");
            }

            ulong replayed = Lsn.TryParse(_status!.Vdl, out var vdl) ? vdl.Value : 0;
            await archive.RequireAsync(a => new TargetProof(a).RequireEndAsync(replayed, cancellation));
        }
        catch (CliException e)
        {
            throw new CliException($"{e.Message.TrimEnd('.')}; so it is unknown whether the whole archive has been replayed: "
                + $"{force} promotes without the rest.");
        }
    }
}
