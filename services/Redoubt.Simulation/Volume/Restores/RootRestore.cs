using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Simulation.Branches;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation.Volume.Restores;

/// <summary>
/// Simulates the restore of the root: it seeds each copy, copies its remote base in small steps, and releases the source.
/// </summary>
internal sealed class RootRestore(World world, BaseModel model)
{
    /// <summary>Enough for the base to end, the horizon to rise and the collector to remove cuts.</summary>
    private static readonly TimeSpan LastAnswerDelay = TimeSpan.FromSeconds(4);

    private readonly SimulatedSource[] _sources =
        [.. Enumerable.Range(0, world.Shape.Groups).Select(group => new SimulatedSource(world, model, group))];

    private readonly BaseReads _reads = new(world, model);
    private readonly HashSet<(int Disk, int Group)> _whole = [];

    /// <summary>Some restores end within a second, and some outlast the faults.</summary>
    private readonly int _copiesEvery = 1 << world.Random.Next(4);
    private bool _areFaultsOver;
    private TimeSpan _lastAnswerAt;

    private Probes Probes => world.Processes.Probes;

    public IPageSource SourceOf(int group) => _sources[group];

    /// <summary>As <see cref="Seeding.PrepareAsync"/>.</summary>
    /// <exception cref="IOException">The process has to wait for the source.</exception>
    public void Seed(VolumeOptions options, SimulatedDisk disk)
    {
        foreach (var (group, source) in _sources.Index())
        {
            string folder = $"{options.DataDir}/group-{group}", path = StoreFolders.Of(folder, Seeding.FirstGeneration);
            if (disk.FileExists(Path.Combine(folder, SegmentFile.FileName)))
            {
                continue;
            }

            disk.CreateFolder(folder);
            disk.RemoveFolder(path);
            if (source.Answers)
            {
                Probes.Reach(Goal.SeededAgain, model.Root.Acknowledged > 0);
                using var store = PageStore.Open(path, new MemoryRows(disk, path));
                WriteBaseAsync(store, group).GetAwaiter().GetResult();
                Seeding.FileAt(model.Pin, options, group).Write(disk, folder);
            }
            else if (world.Processes.Configured.Any(node => IsWhole(node, group)))
            {
                Probes.Reach(Goal.StartedWithoutSource);
            }
            else
            {
                throw new IOException("neither the source nor a whole copy answers");
            }
        }
    }

    /// <summary>One turn of a process's copying and of its readers.</summary>
    public void KeepHouse(StorageNode node)
    {
        if (!_areFaultsOver && world.Random.Next(15 * world.Shape.Copies) == 0)
        {
            _sources[world.Random.Next(_sources.Length)].AwayUntil = world.Time.Now + TimeSpan.FromMilliseconds(world.Random.Next(2500));
        }

        node.Do(copy =>
        {
            _reads.Begin(node, copy.Group);
            if (copy.Pages.Slot.Base is RemoteBase remote && (_areFaultsOver || world.Random.Next(_copiesEvery) == 0))
            {
                CopySome(node, copy, remote);
            }
        });
        foreach (var (group, source) in _sources.Index())
        {
            source.IsReleased |= world.Processes.Configured.All(each => IsWhole(each, group));
        }
    }

    /// <summary>Fails if a disk that has reported all pages needs the source again.</summary>
    public void Look()
    {
        foreach (var node in world.Processes.All)
        {
            foreach (var copy in node.Groups)
            {
                if (copy.Pages.Slot.IsWhole)
                {
                    _whole.Add((node.Disks, copy.Group));
                }
                else if (_whole.Contains((node.Disks, copy.Group)))
                {
                    throw new SimulationException($"{copy.Context.Name} had all pages, and needs the source again");
                }
            }
        }
    }

    public void MakePeace()
    {
        _areFaultsOver = true;
        Array.ForEach(_sources, source => source.HasFaults = false);

        // Start a fetch whose answer comes after the base has ended. During the faults, few processes live long enough for that.
        foreach (var copy in world.Processes.Configured.SelectMany(node => node.Groups))
        {
            if (copy.Pages.Slot.Base is RemoteBase remote && remote.Store.Cuts != CutTable.Empty)
            {
                _sources[copy.Group].Delay = LastAnswerDelay;
                _lastAnswerAt = world.Time.Now + LastAnswerDelay;
                _ = remote.FetchAsync(model.Keys(copy.Group), new FetchedPages(), CancellationToken.None);
                _sources[copy.Group].Delay = null;
            }
        }
    }

    /// <summary>What the restore still waits for; null: nothing.</summary>
    public string? WhatIsLeft() =>
        world.Processes.Configured.SelectMany(node => node.Groups).FirstOrDefault(copy => !copy.Pages.Slot.IsWhole) is { } copy
            ? $"{copy.Context.Name} has not copied its base"
            : null;

    public string? WhatIsWrong() => world.Time.Now <= _lastAnswerAt ? "the source has not answered" : _reads.WhatIsWrong();

    private static bool IsWhole(StorageNode node, int group) =>
        node is { IsUp: true, Disk.IsDead: false } && node.Groups[group].State() is { Joined: true, Hydrating: false };

    private async Task WriteBaseAsync(PageStore store, int group)
    {
        using var batch = new WriteBatch();
        await using var chunks = AsyncEnumerable.Repeat(model.Rows(group), 1).GetAsyncEnumerator();
        await chunks.MoveNextAsync().ConfigureAwait(false);
        await Seeding.WriteBaseAsync(store, batch, chunks).ConfigureAwait(false);
        store.Flush();
    }

    /// <summary>As <see cref="RestoreJob"/>, but an attempt ends after a chunk or two.</summary>
    private void CopySome(StorageNode node, GroupCopy copy, RemoteBase remote)
    {
        if (!_areFaultsOver && world.Random.Next(10) == 0)
        {
            node.Disk!.DiesAfter = world.Random.Next(12);
        }

        int chunks = world.Random.Next(1, 3);
        try
        {
            _sources[copy.Group].AskAsync(Copy, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (RpcException e) when (e.Refusal() == Refusal.NoSnapshot)
        {
            copy.Ledger.Store.SuspectStore();
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or CrashException)
        {
            Probes.Reach(Goal.CrashWhileCopying, e is CrashException);
        }

        Task<bool> Copy(IRemotePages pages)
        {
            remote.Copy(
                pages, fileBytes: 0, _ => chunks = chunks > 0 ? chunks - 1 : throw new OperationCanceledException(), () => false, default);
            return Task.FromResult(true);
        }
    }
}
