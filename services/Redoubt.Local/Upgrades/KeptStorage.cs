using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Upgrades;

/// <summary>The storage processes of a volume without a primary, from one start to the stop. One caller at a time changes them.</summary>
/// <param name="processes">In index order.</param>
/// <param name="membership">Gets each configuration.</param>
internal sealed class KeptStorage(ClusterSpec spec, ClusterPaths paths, IReadOnlyList<ManagedProcess> processes, LogFile membership)
    : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20), RetryInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long storage keeps running after <see cref="Renew"/>. A cluster that copies from it renews every second.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);
    private readonly CancellationTokenSource _stop = new();
    private readonly long _createdAt = Stopwatch.GetTimestamp();
    private volatile IReadOnlyList<ManagedProcess> _processes = processes;
    private volatile ManagedProcess? _successor;
    private VolumeStorage? _running;
    private long _askedAt, _triedAt;

    public IReadOnlyList<ManagedProcess> Processes => _processes;

    public StorageClient Client => _running!.Client;

    public bool IsLeased => _askedAt != 0 && Stopwatch.GetElapsedTime(_askedAt) < Lease;

    public TimeSpan Age => Stopwatch.GetElapsedTime(_createdAt);

    public bool IsStopping => _stop.IsCancellationRequested;

    /// <summary>The task of the last <see cref="BeginMove"/>.</summary>
    public Task Move { get; private set; } = Task.CompletedTask;

    /// <summary>Why the last move that has ended has failed; null: it has not.</summary>
    public string? MoveFailure { get; private set; }

    /// <summary>The name of a kept volume's process and log, which differs from the present volume's.</summary>
    public static string NameOf(string process, Guid volume) => $"{process}.{volume.ToString("N")[..8]}";

    /// <summary>How the processes are started, in index order.</summary>
    public static IEnumerable<ManagedProcess.Definition> Define(ClusterSpec spec, ClusterPaths paths) =>
        ClusterDefinition.Define(spec, paths, pgBin: "", shim: "", port: 0).SkipLast(1)
            .Select(process => process with
            {
                Environment = ClusterDefinition.Merge(process.Environment, [new(Variables.ScrubAtStart, "1")]),
                QuotaBytes = 0, // nothing writes to it, and it may be larger than the present volume
            });

    /// <summary>Keeps the storage running for another <see cref="Lease"/>.</summary>
    public void Renew() => _askedAt = Stopwatch.GetTimestamp();

    /// <summary>Starts the processes. A later call retries those that could not start, or have lost their folders.</summary>
    /// <param name="held">The copies that must stay down.</param>
    public async Task StartAsync(StatusReader status, IReadOnlySet<string> held)
    {
        if (_running is not null && Stopwatch.GetElapsedTime(_triedAt) < RetryInterval)
        {
            return;
        }

        _triedAt = Stopwatch.GetTimestamp();
        VolumeSwitch.Prepare(paths, spec);
        foreach (var process in _processes.Where(process => !held.Contains(process.Is.Name)))
        {
            try
            {
                bool isOrphaned = !StatusReader.HasFolder(process)
                    && await status.AskStorageAsync(process) is { Segments.Count: > 0 } && !StatusReader.HasFolder(process);
                if (isOrphaned)
                {
                    await process.KillAsync(stay: false, wipe: false);
                }
                else
                {
                    await process.StartAsync();
                }
            }
            catch (Exception e) when (LocalUpgrades.IsFailure(e))
            {
                process.Note($"could not be started: {e.Message}");
            }
        }

        _running ??= new VolumeStorage(spec, paths, Places, membership);
    }

    /// <summary>Has the issuer look at the processes again.</summary>
    public void Resume() => _running?.Issuer.Resume();

    /// <summary>The process of a copy, and its successor.</summary>
    public IEnumerable<ManagedProcess> Of(string copy) =>
        _processes.Append(_successor).OfType<ManagedProcess>().Where(p => p.Is.Name == copy);

    /// <summary>Takes a copy to the disk that the present volume has for it, in the background, and empties its other disks.</summary>
    /// <param name="record">Stores the copy's new disk, with the processes that the volume has from then on.</param>
    public void BeginMove(SupervisedCluster host, string copy, Action<string, IReadOnlyList<ManagedProcess>> record)
    {
        var old = _processes.Single(process => process.Is.Name == copy);
        string disk = KeptDisks.DiskOf(host.Spec, copy), folder = paths.For(spec).DataOf(disk);
        var placed = spec with { Placements = host.Spec.Placements };
        var stage = old.Is.Folder == folder ? CopyReplacement.Stage.Switched : CopyReplacement.Stage.Wanted;
        var replacer = new CopyReplacer(old, stage, Places, _running!.Issuer, host.Status, paths.For(spec))
        {
            // Nothing is recorded, because the folders show the next supervisor what is left to do.
            Record = _ => { },
            StartSuccessor = () => (_successor = host.NewProcess(
                StorageSuccessor.Of(old.Is, CopyAddress.Of(placed, paths, disk)), NameOf(copy, spec.Volume))).StartAsync(),
            Switch = successor =>
            {
                List<ManagedProcess> next = [.. _processes.Select(process => process == old ? successor : process)];
                record(disk, next);
                _processes = next;
                _successor = null;
                StorageSuccessor.Announce(successor, next);
                return Task.CompletedTask;
            },
        };
        Move = Task.Run(() => MoveAsync(replacer, old));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Move;
        await (_running?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_processes.Select(process => process.StopAsync(StopTimeout)));
        _stop.Dispose();
    }

    private async Task MoveAsync(CopyReplacer replacer, ManagedProcess old)
    {
        try
        {
            await replacer.RunAsync(_stop.Token);
            MoveFailure = null;
        }
        catch (Exception e) when (LocalUpgrades.IsFailure(e))
        {
            MoveFailure = e.Message;
            old.Note(e.Message);
            await Task.Delay(RetryInterval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            // The successor stops before it is forgotten, because the issuer takes the disk of an unknown process for lost.
            await (_successor?.StopAsync(StopTimeout) ?? Task.CompletedTask);
            _successor = null;
            if (replacer.Holder != old)
            {
                await old.StopAsync(StopTimeout);
            }
        }
    }

    private (IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor) Places()
    {
        // _successor is read first. A switch adds it to _processes before clearing it, so it is never missing from both.
        var successor = _successor;
        return (_processes, successor);
    }
}
