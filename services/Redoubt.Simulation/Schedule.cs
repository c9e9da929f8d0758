using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;
using Redoubt.Storage;

namespace Redoubt.Simulation;

/// <summary>
/// One history of a volume, from a seed: storage processes and computes on simulated time, disks and network; a while of faults, then peace. After every
/// event what was promised must hold, and at the end every copy must be whole.
/// </summary>
public sealed partial class Schedule
{
    private static readonly TimeSpan Faults = TimeSpan.FromSeconds(15);
    private const int Operator = 91;
    private static readonly TimeSpan Peace = TimeSpan.FromSeconds(90);
    private readonly SimulatedTime _time = new();
    private readonly Random _random;
    private readonly SimulatedNetwork _network;
    private readonly VolumeShape _shape;
    private readonly StorageNodes _processes;
    private readonly StorageNode[] _nodes;      // who holds the copies
    private readonly List<Writer> _writers = [];
    private readonly Truth _truth;
    private readonly Watch _watch;
    private readonly Snapshots _snapshots;
    private readonly Archived? _archived;
    private readonly int _faultEveryMs;
    private string? _violation;
    private readonly Action<string>? _trace;
    private readonly HashSet<int> _replacing = [];
    private bool _isPeace;
    private bool _isOver;

    /// <param name="seed">Decides everything.</param>
    /// <param name="trace">Gets what happens, line by line.</param>
    /// <param name="shape">Of the volume; null: the seed decides.</param>
    public Schedule(int seed, Action<string>? trace = null, VolumeShape? shape = null)
    {
        Seed = seed;
        _random = new Random(seed);
        _shape = shape ?? VolumeShape.ForCopies(new[] { 1, 3, 3, 3, 6 }[_random.Next(5)], _random.Next(2) == 0 ? 1 : 3);
        _network = new SimulatedNetwork(_time, _random) { LossPerMille = _random.Next(3) * 2, DelayMs = _random.Next(1, 40) };
        _truth = new Truth(_shape.Groups);
        _archived = seed % 3 == 0 ? new Archived(_shape, _time, new Random(seed), _truth, () => _nodes!.SelectMany(n => n.Groups), Violated) : null;
        _nodes = new StorageNode[_shape.Copies];
        _processes = new StorageNodes(_nodes);
        for (int i = 0; i < _nodes.Length; i++)
        {
            _nodes[i] = Make(i, trace);
        }

        _trace = trace;
        _watch = new Watch(_nodes, _truth);
        _faultEveryMs = _random.Next(100, 1500);
        _snapshots = new Snapshots(_shape, _time, _network, _random, _nodes, _truth, Violated, trace);
    }

    public int Seed { get; }

    /// <summary>Copies and groups.</summary>
    public string Shape => _shape.ToString();

    /// <summary>Records acknowledged to clients.</summary>
    public int Acknowledged => _truth.Acknowledged;

    /// <summary>Writers that opened the volume.</summary>
    public int Opened => _truth.Opened;

    /// <summary>Pages read and found right.</summary>
    public int Reads => _writers.Sum(w => w.Reads);

    /// <summary>Times that a writer held its lease when it looked.</summary>
    public int Believed => _writers.Sum(w => w.Believed);

    /// <summary>Writers that lost their lease.</summary>
    public int LeasesLost => _writers.Count(w => w.HasLostLease);

    /// <summary>Snapshots that were made.</summary>
    public int SnapshotsMade => _snapshots.Made;

    /// <summary>Pages of snapshots read and found right.</summary>
    public int SnapshotReads => _snapshots.Reads;

    /// <summary>Records found in the archive, and right.</summary>
    public int Archived => _archived?.Records ?? 0;

    /// <summary>Moments restored from the archive, and right.</summary>
    public int Restored => _archived?.Restored ?? 0;

    /// <summary>Gaps in the archive.</summary>
    public int ArchiveGaps => _archived?.Gaps ?? 0;

    /// <summary>Copies that other processes took over.</summary>
    public int Replaced { get; private set; }

    /// <summary>Events that happened.</summary>
    public int Events { get; private set; }

    /// <summary>Faults that were injected.</summary>
    public int FaultCount { get; private set; }

    /// <summary>When it ended, on the simulation's clock.</summary>
    public TimeSpan Now => _time.Now;

    /// <summary>Runs it to its end.</summary>
    /// <returns>What promise was broken; null: none.</returns>
    public string? Run()
    {
        foreach (var node in _nodes)
        {
            StartSafely(node);
            KeepHouse(node);
        }

        NewWriter();
        NextFault();
        _snapshots.Start();
        _archived?.NextFault();
        _archived?.NextRestore();
        _time.After(Faults, BeginPeace);
        if (Seed % 4 == 1 && _shape.Copies > 1)
        {
            _time.After(TimeSpan.FromMilliseconds(_random.Next(2000, 10_000)), LeaveTheRottenBehind);
        }

        if (Seed % 5 == 2)
        {
            NextFaultyRequest();
        }

        while (_violation is null && _time.Failure is null && !_truth.IsUnknown && !IsOver() && _time.Step())
        {
            Events++;
            Attempt(_watch.Look);
        }

        return _violation ?? _time.Failure?.ToString();
    }

    private void SilenceSoon(Writer writer) => _time.After(TimeSpan.FromSeconds(5), () =>
    {
        if (writer.Serves)
        {
            writer.FallSilent();
            _isOver = true;
        }
        else if (writer.IsDead)
        {
            // Fenced by a request that a dead writer had sent: the operator makes another compute.
            NewWriter();
            SilenceSoon(_writers[^1]);
        }
        else
        {
            SilenceSoon(writer);
        }
    });

    private bool IsOver() => _isPeace && Events % 64 == 0 && (_replacing.Count == 0 || _time.Now > Faults + Peace) && (_time.Now > Faults + Peace ? Fails(WhatIsNotWhole()) : _isOver && _writers[^1].IsIdle && WhatIsNotWhole() is null);

    private string? WhatIsNotWhole() => _watch.WhatIsNotWhole() ?? _snapshots.WhatIsWrong() ?? _archived?.WhatIsWrong();

    private bool Fails(string? notWhole)
    {
        _violation ??= notWhole is null
            ? $"the last writer has not been idle {Peace.TotalSeconds} s after faults ended (serves: {_writers[^1].Serves})"
            : $"{Peace.TotalSeconds} s after faults ended, {notWhole}";
        return true;
    }

    /// <remarks>A schedule ends when the model has lost track, but events go on while production's code waits: they are judged by nothing.</remarks>
    private void Violated(string promise) => _violation ??= _truth.IsUnknown ? null : promise;

    private void Attempt(Action action)
    {
        try
        {
            action();
        }
        catch (SimulationException e)
        {
            Violated(e.Message);
        }
    }

    private void NewWriter()
    {
        var writer = new Writer(100 + _writers.Count, _shape, _time, _network, _random, _processes, _truth, Violated, _trace);
        _writers.Add(writer);
        _ = writer.RunAsync();
    }

    private void StartSafely(StorageNode node)
    {
        try
        {
            node.Start();
        }
        catch (Exception e) when (e is CrashException or IOException)
        {
            node.Crash(power: true);
            _time.After(TimeSpan.FromMilliseconds(_random.Next(1000)), () => StartSafely(node));
        }
        catch (Exception e)
        {
            _violation ??= $"storage-{node.Index} does not start: {e}";
        }
    }

    /// <summary>What a storage process does in the background.</summary>
    private void KeepHouse(StorageNode node)
    {
        bool flush = _random.Next(4) == 0, trim = _random.Next(6) == 0, mark = _random.Next(3) == 0;
        Attempt(() => node.Do(group =>
        {
            group.Pages.Apply();
            group.Upkeep(flush, trim, mark);
            group.Scrub(8 << 10);
        }));
        if (node.Disk is { IsDead: true } && node.IsUp)
        {
            Restart(node, power: _random.Next(2) == 0);
        }
        else if (node.IsDamaged)
        {
            Attempt(() => node.Do(_ => _watch.LookWhetherWhole(node)));
        }

        if (!node.IsRetired)
        {
            _time.After(TimeSpan.FromMilliseconds(_random.Next(30, 150)), () => KeepHouse(node));
        }
    }

    private void Restart(StorageNode node, bool power)
    {
        node.Crash(power);
        _time.After(TimeSpan.FromMilliseconds(_random.Next(_random.Next(5) == 0 ? 6000 : 500)), () => StartSafely(node));
    }

    private void NextFault() => _time.After(TimeSpan.FromMilliseconds(_random.Next(2 * _faultEveryMs)), () =>
    {
        if (!_isPeace)
        {
            FaultCount++;
            Fault();
            NextFault();
        }
    });

    private void NextFaultyRequest() => _time.After(TimeSpan.FromMilliseconds(_random.Next(1000)), () =>
    {
        if (!_isPeace)
        {
            FaultCount++;
            Attempt(() => _nodes[_random.Next(_nodes.Length)].Do(_random.Next(4) == 0 ? FaultyClient.Contradict : FaultyClient.ReadAhead));
            NextFaultyRequest();
        }
    });

    private void Fault()
    {
        var node = _nodes[_random.Next(_nodes.Length)];
        var after = TimeSpan.FromMilliseconds(_random.Next(_random.Next(4) == 0 ? 8000 : 800));
        switch (_random.Next(14))
        {
            case 0 or 1:
                Restart(node, power: _random.Next(2) == 0);
                break;
            case 2 or 3 when node.IsUp:
                node.Disk!.DiesAfter = _random.Next(12);
                break;
            case 4 when node.IsUp:
                Attempt(() => StopSafely(node));
                _time.After(after, () => StartSafely(node));
                break;
            case 5 when node.IsUp:
                node.Disk!.IsFull = true;
                _time.After(after, () => node.Disk?.IsFull = false);
                break;
            case 6:
                CutOff(_random.Next(3) == 0 ? _writers[^1].Number : node.Number, after);
                break;
            case 7 when MayDamage(node) && node.IsUp:
                node.FlipBit(behindMark: false);
                break;
            case 8 when MayDamage(node) && _random.Next(3) == 0:
                node.Wipe();
                _time.After(after, () => StartSafely(node));
                break;
            case 9:
                // The old one dies, or does not know.
                if (_random.Next(3) != 0)
                {
                    _writers[^1].Die();
                }
                else if (_random.Next(3) == 0)
                {
                    // One copy goes with it, and tells it nothing of what the others do.
                    _network.Split(_writers[^1].Number, node.Number);
                    _time.After(2 * after, () => _network.Split());
                }
                else if (_random.Next(2) == 0)
                {
                    CutOff(_writers[^1].Number, _random.Next(2) == 0 ? after : TimeSpan.FromMinutes(1));
                }

                _time.After(TimeSpan.FromMilliseconds(_random.Next(500)), () =>
                {
                    if (!_isPeace)
                    {
                        NewWriter();
                    }
                });
                break;
            case 10 when _random.Next(4) == 0:
                foreach (var each in _nodes)
                {
                    Restart(each, power: true);
                }

                break;
            case 11 when MayDamage(node) && node.IsUp:
                // Rot behind a mark, found at the next start.
                node.Do(group => group.Ledger.MarkLog(TimeSpan.Zero));
                if (node.IsUp && !node.Disk!.IsDead && node.FlipBit(behindMark: true))
                {
                    Restart(node, power: _random.Next(2) == 0);
                }

                break;
            case 12:
                node.Clock.Error = TimeSpan.FromSeconds(_random.Next(-100_000, 100_000));
                break;
            case 13 when _shape.Copies > 1 && !_replacing.Contains(node.Index) && MayDamage(node) && _random.Next(3) == 0:
                _ = ReplaceAsync(node, after);
                break;
            default:
                break;
        }
    }

    /// <summary>The worst that disks may do: the last batch rots on as many copies as may be damaged, as many others have not got it, and the rest is down when a new writer asks.
    /// Who has rotten log must know that it lacks some.</summary>
    private void LeaveTheRottenBehind()
    {
        int few = _shape.Copies - _shape.WriteQuorum;
        if (_isPeace || _replacing.Count > 0 || !_nodes.All(n => n is { IsUp: true, IsDamaged: false, HasJoined: true }))
        {
            if (!_isPeace)
            {
                _time.After(TimeSpan.FromMilliseconds(100), LeaveTheRottenBehind);
            }

            return;
        }

        StorageNode[] nodes = [.. _nodes.OrderBy(_ => _random.Next())];
        foreach (var late in nodes[..few])
        {
            _network.CutOff(late.Number, true);
        }

        _time.After(TimeSpan.FromMilliseconds(_random.Next(200, 1500)), () =>
        {
            if (_isPeace)
            {
                // The last writer is at work, and nobody comes after it.
                return;
            }

            _writers[^1].Die();
            foreach (var rotten in nodes[few..(2 * few)].Where(MayDamage))
            {
                rotten.SpoilLastBatch();
                Restart(rotten, power: true);
            }

            foreach (var down in nodes[(2 * few)..])
            {
                down.Crash(power: true);
                _time.After(TimeSpan.FromSeconds(4), () => StartSafely(down));
            }

            foreach (var late in nodes[..few])
            {
                _network.CutOff(late.Number, false);
            }

            NewWriter();
        });
    }

    private static void StopSafely(StorageNode node)
    {
        try
        {
            node.Stop();
        }
        catch (CrashException)
        {
            node.Crash(power: false);
        }
    }

    private void CutOff(int process, TimeSpan time)
    {
        _network.CutOff(process, true);
        _time.After(time, () => _network.CutOff(process, false));
    }

    /// <summary>Of what a write quorum has, one copy must stay: so many copies may be damaged at once as need not be in a quorum. One that has not joined yet
    /// has nothing.</summary>
    private bool MayDamage(StorageNode node) =>
        node.IsDamaged || _nodes.Count(n => n.IsDamaged || !n.HasJoined || _replacing.Contains(n.Index)) < _shape.Copies - _shape.WriteQuorum;

    private StorageNode Make(int index, Action<string>? trace)
    {
        var node = new StorageNode(_processes.All.Count, index, _shape, _time, _network, _random, _processes, _truth, _archived, trace);
        _processes.Add(node);
        return node;
    }

    /// <summary>A process at another address copies everything while the one before serves, then takes its place, or whoever orders that gives up, and the one before is to have it
    /// again. Both go on for a while; perhaps no other copy can tell the one that goes, or it loses its disk and begins anew.</summary>
    private async Task ReplaceAsync(StorageNode old, TimeSpan after)
    {
        _replacing.Add(old.Index);
        var next = Make(old.Index, _trace);
        StartSafely(next);
        KeepHouse(next);
        if (_random.Next(2) == 0)
        {
            _network.Shun(old.Number);
        }

        await TakePlaceAsync(next).ConfigureAwait(false);
        bool isGivenUp = _random.Next(4) == 0;
        var (stays, goes) = isGivenUp ? (old, next) : (next, old);
        _nodes[old.Index] = stays;
        stays.IsSuccessor = false;
        _network.Welcome(stays.Number);
        if (_random.Next(3) == 0)
        {
            goes.Wipe();
            _time.After(TimeSpan.FromMilliseconds(_random.Next(500)), () => StartSafely(goes));
        }

        await Pause.ForAsync(after, _time, CancellationToken.None).ConfigureAwait(false);
        goes.IsRetired = true;
        goes.Crash(power: false);

        // As Supervisor.ReplaceAsync: with an empty disk it may have taken the place again.
        await TakePlaceAsync(stays).ConfigureAwait(false);
        _replacing.Remove(old.Index);
        Replaced += isGivenUp ? 0 : 1;
    }

    private async Task TakePlaceAsync(StorageNode node)
    {
        for (int group = 0; group < _shape.Groups;)
        {
            try
            {
                int g = group;
                await _network.Call(Operator, node.Number, () => node.Handler(g, async (copy, ct) =>
                {
                    foreach (var each in g == 0 ? node.Groups : [])
                    {
                        each.RequireCopied();
                    }

                    await copy.TakePlaceAsync(ct).ConfigureAwait(false);
                    return true;
                }), null, CancellationToken.None).ConfigureAwait(false);

                // As SegmentGrpcService.TakePlace: all at the same time.
                group = ++group == _shape.Groups && !(node.IsUp && node.Groups.All(c => c.Ledger.HoldsPlace)) ? 0 : group;
            }
            catch (RpcException)
            {
                await Pause.ForAsync(TimeSpan.FromMilliseconds(_random.Next(50, 500)), _time, CancellationToken.None).ConfigureAwait(false);
                StartSafely(node);
            }
        }
    }

    private void BeginPeace()
    {
        _isPeace = true;
        _snapshots.MakeNoMore();
        _network.LossPerMille = 0;
        _network.Split();
        _archived?.MakePeace();
        foreach (var node in _processes.All)
        {
            _network.CutOff(node.Number, false);
            if (node.Disk is { } disk)
            {
                (disk.IsFull, disk.DiesAfter) = (false, -1);
            }

            StartSafely(node);
        }

        foreach (var writer in _writers)
        {
            _network.CutOff(writer.Number, false);
            writer.Die();
        }

        NewWriter();
        var last = _writers[^1];
        SilenceSoon(last);
    }
}
