using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>One <see cref="CopyReplacement"/> with a successor beside the old process, or the end of one that was interrupted.</summary>
internal sealed class CopyReplacer(
    ManagedProcess old, CopyReplacement.Stage stage, Func<(IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor)> storage,
    LocalIssuer issuer, StatusReader status, ClusterPaths paths) : IPlatform<CopyReplacement.View, CopyReplacement.Step>
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300), StallTimeout = TimeSpan.FromMinutes(10);
    private readonly Stopwatch _stalled = new();
    private CopyReplacement.Stage _stage = stage;

    /// <summary>The first copy that lacks branches, with its last answer.</summary>
    private (string Name, int? Incomplete, long? Bytes) _lacking;

    /// <summary>Stores which copy is being replaced, or that none is.</summary>
    public required Action<string?> Record { get; init; }

    public required Func<Task> StartSuccessor { get; init; }

    /// <summary>Makes the cluster of the successor.</summary>
    public required Func<ManagedProcess, Task> Switch { get; init; }

    /// <summary>The process that the cluster has for the copy.</summary>
    public ManagedProcess Holder => storage().Copies.Single(p => p.Is.Name == old.Is.Name);

    /// <exception cref="CliException">It cannot be done, or the cluster stops.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await Workflow.RunAsync(CopyReplacement.Plan, this, cancellation);
        }
        catch (OperationCanceledException)
        {
            throw new CliException($"The cluster stops, and {old.Is.Name} {(Holder == old ? "stays as it was" : "keeps its old disk")}.");
        }
    }

    public async Task<CopyReplacement.View> ObserveAsync(CancellationToken cancellation)
    {
        var (holder, others) = (Holder, storage().Copies.Where(p => p.Is.Name != old.Is.Name));
        bool isSwitched = _stage == CopyReplacement.Stage.Switched;
        bool isMember = (isSwitched || _stage == CopyReplacement.Stage.Started)
            && await issuer.IsMemberAsync(storage().Successor ?? holder, cancellation);

        // Only those are asked that the stage waits for: another one may hang.
        bool asksOthers = _stage == CopyReplacement.Stage.Wanted && Directory.Exists(paths.Branches);
        var views = new List<CopyView>();
        foreach (var other in others)
        {
            views.Add(await ViewAsync(other, asksOthers && !views.Exists(view => view.LacksBranches)));
        }

        return new(_stage, await ViewAsync(holder, isSwitched && isMember), views, WriteQuorum: 0, HasRoomBeside: true, isMember);
    }

    public async Task DoAsync(CopyReplacement.Step step, CancellationToken cancellation)
    {
        var joining = storage().Successor ?? Holder;
        switch (step)
        {
            case CopyReplacement.Step.Refuse:
                throw new CliException("The only copy cannot be replaced: there is no peer to copy from; take a snapshot and restore it.");
            case CopyReplacement.Step.Record:
                Record(old.Is.Name);
                break;
            case CopyReplacement.Step.StartSuccessor:
                await StartSuccessor();
                _stage = CopyReplacement.Stage.Started;
                break;
            case CopyReplacement.Step.Switch:
                await Switch(joining);
                _stage = CopyReplacement.Stage.Switched;
                break;
            case CopyReplacement.Step.Retire:
                await (Holder == old ? Task.CompletedTask : old.StopAsync(TimeSpan.FromSeconds(20)));
                Array.ForEach(OtherDisks(Holder.Is), folder => Folders.Empty(folder));
                Record(null);
                _stage = CopyReplacement.Stage.None;
                break;
            case CopyReplacement.Step.AwaitMember when joining.Failure is { } failure:
                string log = paths.LogOf(paths.NameOf(joining.Is.DataDir));
                throw new CliException($"The new {old.Is.Name} cannot start: {failure.TrimEnd('.')}; see {log}");
            case CopyReplacement.Step.AwaitBranches when _stalled.Elapsed > StallTimeout:
                string state = _lacking.Incomplete is { } n ? $"still lacks {Plural.Of(n, "branch", "branches")}" : "does not answer";
                throw new CliException($"{_lacking.Name} {state}, so no disk is given up; see ./redoubt logs {_lacking.Name}");
            default:
                await Task.Delay(PollInterval, cancellation);
                break;
        }
    }

    private string[] OtherDisks(ManagedProcess.Definition holder) =>
    [
        .. Directory.GetDirectories(paths.Folder).Select(paths.NameOf).Where(disk => disk.Split('.')[0] == holder.Name)
            .Select(paths.DataOf).Where(folder => folder != holder.DataDir && Directory.Exists(folder)),
    ];

    /// <summary>One that does not run is not waited for.</summary>
    private async Task<CopyView> ViewAsync(ManagedProcess copy, bool isAsked)
    {
        bool runs = isAsked && await copy.IsKeptAliveAsync() && copy.Failure is null;
        var report = runs ? await status.AskStorageAsync(copy) : null;
        bool lacks = runs && report is not { Branches: null or { Incomplete: 0 } };
        var now = (copy.Is.Name, report?.Branches?.Incomplete, report?.Branches?.Bytes);
        if (lacks && now != _lacking && (report is not null || now.Name != _lacking.Name))
        {
            _lacking = now;
            _stalled.Restart();
        }

        return new CopyView(copy.Is.Name, Serves: runs, IsComplete: false, LacksBranches: lacks);
    }
}
