using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.Local.Hosting;

/// <summary>Replaces one storage process by a successor (<see cref="CopyReplacement"/>), or ends an interrupted replacement.</summary>
internal sealed class CopyReplacer(
    ManagedProcess old, CopyReplacement.Stage stage, Func<(IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor)> storage,
    LocalIssuer issuer, StatusReader status, ClusterPaths paths) : IPlatform<CopyReplacement.View, CopyReplacement.Step>
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300), StallTimeout = TimeSpan.FromMinutes(10);
    private readonly Stopwatch _stalled = new();
    private CopyReplacement.Stage _stage = stage;

    /// <summary>The first copy that lacks a branch or snapshot, and its last report. A change restarts the stall timer.</summary>
    private (string Name, string? What, BranchesReport? Progress) _lacking;

    /// <summary>The IDs of branches and snapshots that were lost before the replacement began. Keeping the old disk cannot help.</summary>
    private string[] _lostBefore = [];

    /// <summary>Stores which copy is being replaced, or that none is.</summary>
    public required Action<string?> Record { get; init; }

    public required Func<Task> StartSuccessor { get; init; }

    /// <summary>Makes the successor the cluster's process for the copy.</summary>
    public required Func<ManagedProcess, Task> Switch { get; init; }

    /// <summary>The copy's current process: the old one before the switch, and the successor after it.</summary>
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
        var holder = Holder;
        var others = storage().Copies.Where(p => p.Is.Name != old.Is.Name);
        bool isSwitched = _stage == CopyReplacement.Stage.Switched;
        bool isMember = (isSwitched || _stage == CopyReplacement.Stage.Started)
            && await issuer.IsMemberAsync(storage().Successor ?? holder, cancellation);

        // The copies are queried only in the stages that need their reports, because a copy may hang.
        bool asksOthers = _stage == CopyReplacement.Stage.Wanted, asksHolder = isSwitched && isMember;
        var reports = asksOthers || asksHolder ? await status.AskCopiesAsync(storage().Copies) : [];
        var inventory = reports.Length == 0 ? null : new Inventory(reports, VolumeShape.ForCopies(reports.Length).WriteQuorum);
        _lostBefore = asksOthers ? [.. inventory!.Incomplete.Where(holding => holding.IsLost).Select(holding => holding.Id)] : _lostBefore;
        if (asksHolder && inventory!.Incomplete.FirstOrDefault(holding => holding.IsLost && !_lostBefore.Contains(holding.Id)) is { } lost)
        {
            throw new CliException($"{old.Is.Name} keeps its old disk, because {lost.Message}.");
        }

        var views = new List<CopyView>();
        foreach (var other in others)
        {
            views.Add(await ViewAsync(other, reports, asksOthers && !views.Exists(view => view.LacksBranches) ? inventory : null));
        }

        return new(
            _stage, await ViewAsync(holder, reports, asksHolder ? inventory : null), views, WriteQuorum: 0, HasRoomBeside: true, isMember);
    }

    public async Task DoAsync(CopyReplacement.Step step, CancellationToken cancellation)
    {
        var joining = storage().Successor ?? Holder;
        switch (step)
        {
            case CopyReplacement.Step.Refuse:
                throw new CliException(
                    "The only copy cannot be replaced: there is no peer to copy from", "take a snapshot and restore it.");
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
                if (Holder != old)
                {
                    await old.StopAsync(ClusterHost.StorageStopTimeout);
                }

                foreach (string disk in VolumeFolders.OtherDisks(paths, paths.NameOf(Holder.Is.Folder)))
                {
                    VolumeFolders.DeleteData(disk, paths.VolumeFolder);
                }

                Record(null);
                _stage = CopyReplacement.Stage.None;
                break;
            case CopyReplacement.Step.AwaitMember when joining.Failure is { } failure:
                string log = paths.LogOf(paths.NameOf(joining.Is.Folder));
                throw new CliException($"The new {old.Is.Name} cannot start: {failure}", $"see {log}");
            case CopyReplacement.Step.AwaitBranches when _stalled.Elapsed > StallTimeout:
                string state = _lacking.What is { } what ? $"still lacks {what}" : "does not answer";
                throw new CliException($"{_lacking.Name} {state}, so no disk is given up", $"see ./redoubt logs {_lacking.Name}");
            default:
                await Task.Delay(PollInterval, cancellation);
                break;
        }
    }

    /// <summary>Tells whether a copy must be waited for. That is never so without an inventory, or for another copy that is down.</summary>
    private async Task<CopyView> ViewAsync(ManagedProcess copy, InventoryCopy[] reports, Inventory? inventory)
    {
        string name = copy.Is.Name;
        if (inventory is null || (name != old.Is.Name && (!await copy.IsKeptAliveAsync() || copy.Failure is not null)))
        {
            return new CopyView(name, Serves: false, IsComplete: false);
        }

        int index = Array.FindIndex(reports, report => report.Name == name);
        var report = reports[index].Report;
        var missing = inventory.Incomplete.FirstOrDefault(holding => !holding.IsLost && holding.Lacking.Contains(name));
        bool lacks = report is null
            ? name == old.Is.Name || Directory.Exists(paths.Branches)
            : inventory.Lacks(index) || missing is not null;
        var now = (Name: name, report is null ? null : missing?.Title ?? "a branch", report?.Branches);
        if (lacks && now != _lacking && (report is not null || now.Name != _lacking.Name))
        {
            _lacking = now;
            _stalled.Restart();
        }

        return new CopyView(name, Serves: true, IsComplete: false, LacksBranches: lacks);
    }
}
