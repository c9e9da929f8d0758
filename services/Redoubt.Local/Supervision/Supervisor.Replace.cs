using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Supervision;

/// <content>A storage process gives its place to a new one at another address, with another folder (docs/decisions/0115).</content>
internal sealed partial class Supervisor
{
    /// <summary>A sleeping agent has polled storage within this time, even if a copy is silent.</summary>
    private const int SleepingPollMs = 15_000;

    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(300);
    private readonly SemaphoreSlim _replacing = new(1);
    private volatile ManagedProcess? _successor;
    private long _addressKnownAtMs;

    /// <summary>Starts a new process for a copy, waits until it has copied everything while the old one serves, and lets it take over.</summary>
    /// <param name="target">storage-N.</param>
    /// <param name="node">Of its pool; null: the one with the most room.</param>
    /// <exception cref="CliException">No such process, another one is being replaced, or the new one fails: then nothing has changed.</exception>
    public async Task<string> ReplaceAsync(string target, string? node = null)
    {
        var old = Only(Find(target), ProcessRoles.Storage, "replace");
        if (!await _replacing.WaitAsync(0))
        {
            throw new CliException(Upgrades.IsUnderWay
                ? $"{_spec.Name} is being upgraded; wait until that is done."
                : "Another storage process is being replaced; wait until that is done.");
        }

        var replacer = Replacer(old, CopyReplacement.Stage.Wanted, node);
        try
        {
            await RequireNextDiskIsSpareAsync(old);
            await replacer.RunAsync(_stop.Token);
            await _kept.DrillAsync("start", old.Is.Name); // its new disk is there, whatever a drill did to the old one
            await _kept.Reports.AwaitMovedAsync(old.Is.Name);
            Change(now => ClusterPlacement.Prune(now, _paths));
            var next = replacer.Holder.Is;
            return next.Claim is { } claim
                ? $"{target} is on {claim.Placement.Node} of the storage pool {claim.Pool().Title} now"
                : $"{target} is a new process at {next.Endpoint} now, with its disk in {next.DataDir}; the old one has ended and its disk is empty";
        }
        finally
        {
            if (_successor is { } failed)
            {
                // In this order: the issuer takes the disk of a process that it is not told of for lost.
                await failed.StopAsync(StoragePatience);
                _successor = null;
            }

            await (replacer.Holder != old ? old.StopAsync(StoragePatience) : Task.CompletedTask);
            _ = SettleAsync();
        }
    }

    /// <summary>Ends what a replacement began that was given up, or whose supervisor died; nothing else is replaced before.</summary>
    private async Task SettleAsync()
    {
        string said = "";
        try
        {
            while (_spec.Replacing is { } name && !_stop.IsCancellationRequested)
            {
                var holder = _processes.Single(p => p.Is.Name == name);
                try
                {
                    if (await AwaitsNewMoveAsync(holder))
                    {
                        Change(now => now with { Replacing = null });
                        break;
                    }

                    await Replacer(holder, CopyReplacement.Stage.Switched).RunAsync(_stop.Token);
                }
                catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException or OperationCanceledException)
                {
                    if (e.Message != said)
                    {
                        holder.Note($"it is not a member yet: {said = e.Message}");
                    }

                    await Task.Delay(AskAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        finally
        {
            ApplyQuota();
            _replacing.Release();
        }
    }

    private CopyReplacer Replacer(ManagedProcess holder, CopyReplacement.Stage stage, string? node = null) => new(
        holder, stage, StorageProcesses, _volume.Issuer, _status, _paths.For(_spec))
    {
        Record = name => Change(now => ClusterPlacement.Prune(now, _paths) with { Replacing = name }),
        StartSuccessor = () => StartSuccessorAsync(holder, node),
        Switch = successor => SwitchAsync(holder, successor),
    };

    /// <summary>What lies there is left from an interrupted move, or it is the real copy and <c>cluster.json</c> is outdated.</summary>
    private async Task RequireNextDiskIsSpareAsync(ManagedProcess old)
    {
        string folder = _paths.For(_spec).DataOf(NextDisk(old.Is));
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any(entry => Path.GetFileName(entry) != "lost+found")
            && (await KeptStorage.AskAsync(_status, StorageProcesses().Copies)).Count(IsMember) < _spec.WriteQuorum)
        {
            throw new CliException(
                $"{folder} holds a copy that may be needed, because no write quorum serves without it", $"check that {_paths.Spec} is the newest.");
        }

        static bool IsMember(InventoryCopy copy) =>
            copy.Report?.Segments is [_, ..] segments && segments.All(s => s.State is SegmentStates.Complete or SegmentStates.Behind);
    }

    private async Task StartSuccessorAsync(ManagedProcess old, string? node)
    {
        string disk = NextDisk(old.Is), folder = _paths.For(_spec).DataOf(disk);
        TenantClaims.Release(_paths, folder);
        Directory.CreateDirectory(folder);
        Folders.Empty(folder);
        Change(now => ClusterPlacement.Prune(now, _paths));
        if (await ClusterPlacement.ChooseAsync(_spec, [_processes.IndexOf(old)], _stop.Token, node) is [var placement])
        {
            Change(now => now with { Placements = new Dictionary<string, DiskPlacement>(now.Placements?.AsEnumerable() ?? []) { [disk] = placement } });
        }

        var next = StorageSuccessor.Of(old.Is, CopyAddress.Of(_spec, _paths, disk));
        var log = new LogFile(_paths.LogOf(disk));
        _logs.Add(log);
        await (_successor = PooledCopy.OrProcess(next, _spawner, log)).StartAsync();
    }

    private async Task SwitchAsync(ManagedProcess old, ManagedProcess successor)
    {
        var next = successor.Is;
        Change(now => now with { Folders = new Dictionary<string, string>(now.Folders ?? new Dictionary<string, string>()) { [next.Name] = _paths.NameOf(next.Folder) } });
        lock (_places)
        {
            _processes = [.. _processes.Select(p => p == old ? successor : p)];
        }

        _successor = null;
        StorageSuccessor.Announce(successor, ProcessesAndReplicas());

        // A sleeping agent learns the new address from the copies that it knows. Moves in quick succession could leave it none.
        bool wakes = Environment.TickCount64 < _addressKnownAtMs;
        _addressKnownAtMs = Environment.TickCount64 + SleepingPollMs;
        await (wakes ? WakeAsync() : Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Branches.Computes.MoveAsync(next.Environment[Variables.Segments], wakes);
        await Streams.FollowClusterAsync();
    }

    private string NextDisk(ManagedProcess.Definition old)
    {
        string[] parts = _paths.NameOf(old.Folder).Split('.');
        return $"{parts[0]}.{(parts.Length > 1 ? int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture) : 0) + 1}";
    }

    private (IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor) StorageProcesses()
    {
        // In this order: a successor is among the processes before it stops being one.
        var successor = _successor;
        return (_processes.FindAll(p => p.Is.Role == ProcessRoles.Storage), successor);
    }
}
