using Redoubt.Protocol;
using Redoubt.Simulation.Branches;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;
using Redoubt.Simulation.Volume.Restores;
using Redoubt.Storage;

namespace Redoubt.Simulation;

/// <summary>
/// One history of a volume, from a seed: storage processes and computes on simulated time, disks and network; a while of faults, then peace. After every
/// event what was promised must hold, and at the end every copy must be whole.
/// </summary>
public sealed partial class Schedule
{
    /// <summary>A kind of fault, for <see cref="Inject"/>.</summary>
    internal const int CleanRestart = 4;

    /// <summary>The kinds that can hit a whole machine. Losses empty its disk or put it back.</summary>
    internal static readonly int[] Outages = [0, 2, CleanRestart, 5, 6], DiskLosses = [8, 17, 18];

    private const int FaultKinds = 19, Replacement = 13;
    private static readonly TimeSpan Peace = TimeSpan.FromSeconds(90);
    private readonly SimulatedTime _time;
    private readonly Random _random;
    private readonly SimulatedNetwork _network;
    private readonly VolumeShape _shape;
    private readonly StorageNodes _processes;
    private readonly StorageNode[] _nodes;      // who holds the copies
    private readonly List<Writer> _writers = [];
    private readonly Truth _truth;
    private readonly Watch _watch;
    private readonly ShardWatch? _shardWatch;
    private readonly Snapshots _snapshots;
    private readonly Archived? _archived;
    private readonly Issuer _issuer;
    private readonly OlderDisks _olderDisks;
    private readonly Profile _profile;
    private readonly int _faultEveryMs;
    private readonly int[] _faultKinds;         // that this schedule draws from
    private readonly Dictionary<int, StorageNode> _successors = [];
    private BranchUser? _branchUser;
    private string? _violation;
    private readonly Action<string>? _trace;
    private readonly HashSet<int> _replacing = [];
    private bool _isPeace;
    private bool _isOver;
    private bool _isRestored;   // whoever did that starts the writers from then on

    /// <param name="seed">Decides everything.</param>
    /// <param name="trace">Gets what happens, line by line.</param>
    /// <param name="shape">Of the volume; null: the seed decides.</param>
    /// <param name="profile">Null: <see cref="Profile.Full"/>.</param>
    public Schedule(int seed, Action<string>? trace = null, VolumeShape? shape = null, Profile? profile = null)
        : this(seed, trace, shape, profile ?? Profile.Full, new SimulatedTime(), pool: null)
    {
    }

    /// <summary>A volume of a pool shares its clock, and has each copy at a node's address. Only the pool moves them.</summary>
    internal Schedule(int seed, Action<string>? trace, VolumeShape? shape, Profile profile, SimulatedTime time, IReadOnlyList<string>? pool)
    {
        (_profile, _time) = (profile, time);
        Seed = seed;
        _random = new Random(seed);
        bool hasShards = _profile == Profile.Shards;
        _shape = shape ?? (hasShards ? VolumeShape.ForCopies(6) : _profile.IsLight
            ? VolumeShape.ForCopies(_random.Next(10) == 0 ? 6 : 3, _random.Next(4) == 0 ? 2 : 1)
            : VolumeShape.ForCopies(new[] { 1, 3, 3, 3, 6 }[_random.Next(5)], _random.Next(2) == 0 ? 1 : 3));
        _network = new SimulatedNetwork(_time, _random)
        {
            LossPerMille = _random.Next(3) * 2,
            DelayMs = _random.Next(1, _profile.IsLight ? 15 : 40),
            LongestDelayMs = _profile.IsLight ? 400 : 2000,
            Patience = TimeSpan.FromSeconds(_profile.IsLight ? 0.3 : 5),
        };
        var restored = _profile == Profile.Restores ? new BaseModel(_shape.Groups, _random) : null;
        _truth = restored?.Root ?? new Truth(_shape.Groups);
        bool strainsArchive = _profile == Profile.Archives;
        _archived = (seed % 3 == 0 || strainsArchive) && !_profile.IsLight && !hasShards ? new Archived(_shape, _time, new Random(seed), _truth, () => _nodes!.SelectMany(n => n.Groups), Violated, strainsArchive) : null;
        _nodes = new StorageNode[_shape.Copies];
        bool haveBranches = shape is null || pool is not null ? seed % _profile.BranchesEvery == 0 : _profile == Profile.Branches;
        _processes = new StorageNodes(_nodes)
        {
            HaveBranches = haveBranches,
            HaveShards = hasShards,
            AreTight = hasShards && seed % 3 == 0,
            Violated = Violated,
        };
        for (int i = 0; i < _nodes.Length; i++)
        {
            _nodes[i] = Make(i, trace, pool?[i]);
        }

        _trace = trace;
        _issuer = new Issuer(_shape, _time, _network, _random, _processes, _truth, trace);
        _olderDisks = new OlderDisks(_processes, _issuer, _random, _time);
        _watch = new Watch(_processes, new DurabilityWatch(_shape, _processes, _issuer, _truth), _truth);
        _shardWatch = hasShards ? new ShardWatch(_processes, _issuer, _truth) : null;
        _faultEveryMs = _profile.IsLight ? _random.Next(60, 400) : _random.Next(100, 1500) * (strainsArchive ? 5 : 1);
        _faultEveryMs *= pool is null ? 1 : 5;

        // Swarm testing: half of the schedules leave kinds of faults out, so that the others come in longer runs.
        bool isSwarm = _random.Next(2) == 0;
        _faultKinds = [.. Enumerable.Range(0, FaultKinds).Where(kind => pool is null || kind != Replacement)
            .Where(kind => !isSwarm || kind == 9 || _random.Next(3) == 0)];
        _snapshots = new Snapshots(_shape, _time, _network, _random, _nodes, _processes, _truth, Violated, trace);
        var world = new World(_shape, _time, _network, _random, _processes, _issuer, trace);
        Tree = _processes.HaveBranches ? new BranchTree(world, _truth) : null;
        _processes.Restore = restored is null ? null : new RootRestore(world, restored);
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

    /// <summary>Its branches; null: it has none.</summary>
    internal BranchTree? Tree { get; }

    private RootRestore? Restoring => _processes.Restore;

    /// <summary>How often a coverage goal was reached.</summary>
    public int Reached(Goal goal) => _processes.Probes[goal];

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
        BeginFaults();

        // The models of branches and of a restore cannot go back.
        var disaster = Seed % 4 == 3 && Tree is null && Restoring is null ? new Disaster(this, _time, _random, _profile.Faults) : null;
        while (_violation is null && _time.Failure is null && !IsOver() && _time.Step())
        {
            CheckEvent();
        }

        if (Violation is null && disaster?.Strike() is { } failure)
        {
            Violated(failure);
        }

        return _violation ?? _time.Failure?.ToString();
    }

    /// <summary>Starts the processes and the faults. The caller runs the events.</summary>
    internal void BeginFaults()
    {
        StartStorage();
        NewWriter();
        NextFault();
        _processes.Probes.Fault = Seed % 2 == 0 ? FaultAt : null;

        // A restore needs writers that live long enough to raise the horizon, and a pool such as outlive a move.
        if (_profile.IsLight && Restoring is null && _profile != Profile.Pools)
        {
            NextWriter();
        }

        if (_processes.HaveShards)
        {
            new ShardFaults(_processes, _issuer, _time, _random, () => !_isPeace && IsStill, StartSafely).Begin(_profile.Faults);
        }

        // An early snapshot keeps every cut from the collector.
        _snapshots.Start(Restoring is null ? TimeSpan.FromSeconds(1) : _profile.Faults);
        _branchUser = Tree is null ? null : new BranchUser(Tree, _snapshots, MayDamage, _profile.IsLight ? 250 : 700);
        _branchUser?.Start();
        _archived?.NextFault();
        _archived?.Faults?.Begin(_nodes, _processes.Probes);
        _archived?.NextRestore();
        _time.After(_profile.Faults, BeginPeace);
        if (Seed % 4 == 1 && !_profile.IsLight && _shape.Copies > 1 && !_processes.AreTight)
        {
            _time.After(TimeSpan.FromMilliseconds(_random.Next(2000, 10_000)), LeaveTheRottenBehind);
        }

        if (Seed % 5 == 2)
        {
            NextFaultyRequest();
        }
    }

    internal void CheckEvent()
    {
        Events++;
        Attempt(Look);
    }

    private void Look()
    {
        _watch.Look();
        _shardWatch?.Look();
        Tree?.Look();
        Restoring?.Look();
    }

    private void StartStorage()
    {
        foreach (var node in _nodes)
        {
            StartSafely(node);
            KeepHouse(node);
        }

        _ = _issuer.RunAsync(copy => _successors.GetValueOrDefault(copy) ?? _nodes[copy], Violated);
    }

    private void SilenceSoon(Writer writer) => _time.After(_profile.LastWrites, () =>
    {
        if (_isRestored)
        {
            return;
        }

        // A real import ends with a checkpoint record, and no copy takes on another shard before that.
        if (writer.Serves && writer.HasRecord)
        {
            writer.FallSilent();
            _isOver = true;

            // A copy that comes back late may still fence it.
            SilenceSoon(writer);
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

    internal bool IsOver() => _isPeace && Events % (_profile.IsLight ? 16 : 64) == 0
        && (_replacing.Count == 0 || _time.Now > _profile.Faults + Peace)
        && (_time.Now > _profile.Faults + Peace ? Fails(WhatIsNotWhole()) : _isOver && _writers[^1].IsIdle && WhatIsNotWhole() is null);

    internal string? WhatIsNotWhole() =>
        Restoring?.WhatIsLeft() ?? WhatCopyIsNotWhole() ?? _snapshots.WhatIsWrong() ?? _archived?.WhatIsWrong() ?? _branchUser?.WhatIsLeft
        ?? Restoring?.WhatIsWrong();

    internal string? WhatCopyIsNotWhole() => _issuer.IsSettled ? _watch.WhatIsNotWhole() : "the issuer has not settled";

    private bool Fails(string? notWhole)
    {
        _violation ??= notWhole is null
            ? $"the last writer has not been idle {Peace.TotalSeconds} s after faults ended (serves: {_writers[^1].Serves})"
            : $"{Peace.TotalSeconds} s after faults ended, {notWhole}";
        return true;
    }

    private void Violated(string promise) => _violation ??= promise;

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
        var writer = new Writer(100 + _writers.Count, _shape, _time, _network, _random, _processes, _truth, Violated, _trace)
        {
            IsSlow = _profile.IsLight,

            // The archive's model knows no truncation.
            Truncates = (Tree is not null || Restoring is not null) && _archived is null,
        };
        _writers.ForEach(older => older.IsOvertaken = true);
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
            group.Upkeep(flush, trim, mark, waitsForArchive: !_isRestored);
            group.Scrub(8 << 10);
        }));
        Attempt(() => Tree?.KeepHouse(node, flush, trim, mark));
        Restoring?.KeepHouse(node);
        if (node.Disk is { IsDead: true } && node.IsUp)
        {
            Restart(node, power: _random.Next(2) == 0);
        }
        else if (node.IsDamaged)
        {
            Attempt(() => node.Do(_ => _watch.LookWhetherWhole(node)));
        }

        if (node.WasPutBack && _nodes[node.Index] == node && !_successors.ContainsKey(node.Index) && !_issuer.Names(node))
        {
            // As the operator, which sees a learner in the pod's status.
            _issuer.Resume();
        }

        if (!node.IsRetired)
        {
            _time.After(TimeSpan.FromMilliseconds(_random.Next(30, _profile.IsLight ? 500 : 150)), () => KeepHouse(node));
        }
    }

    private void Restart(StorageNode node, bool power)
    {
        node.Crash(power);
        _time.After(Outage(_random.Next(5) == 0 ? 6000 : 500), () => StartSafely(node));
    }

    private TimeSpan Outage(int longestMs) => TimeSpan.FromMilliseconds(_random.Next(_profile.IsLight ? longestMs / 4 : longestMs));

    private void NextWriter() => _time.After(TimeSpan.FromMilliseconds(_random.Next(100, 700)), () =>
    {
        if (!_isPeace)
        {
            Inject(9, _nodes[_random.Next(_nodes.Length)]);
            NextWriter();
        }
    });

    /// <summary>Now and then: the process at a named point dies or is cut off, or the writer does.</summary>
    private bool FaultAt(Goal point, int process)
    {
        if (_isPeace || _random.Next(point is Goal.FaultAfterGrant or Goal.FaultAfterTruncation ? 10 * _shape.Copies * _shape.Groups : 6) != 0)
        {
            return false;
        }

        FaultCount++;
        _trace?.Invoke($"{_time.Now.TotalSeconds:00.0000} {point} at process {process}");
        var node = _processes.All.ElementAtOrDefault(process);
        switch (_random.Next(3))
        {
            case 0 when node is { IsUp: true }:
                node.Disk!.DiesAfter = 0;
                break;
            case 1:
                // Later, as an event of its own: production's code is running.
                _time.After(TimeSpan.Zero, () => Inject(_isPeace ? -1 : 9, node ?? _nodes[0]));
                break;
            default:
                CutOff(process, Outage(3000));
                break;
        }

        return true;
    }

    /// <summary>Every link between any two processes is broken by chance, in each direction by itself or in both.</summary>
    private void Partition(TimeSpan time)
    {
        int[] all = [.. _processes.All.Select(n => n.Number), .. _writers.TakeLast(2).Select(w => w.Number), 100 + _writers.Count, Issuer.Number, .. Tree?.WriterNumbers ?? []];
        int percent = _random.Next(10, 60);
        Action<int, int> cut = _random.Next(2) == 0 ? _network.Block : _network.Sever;
        foreach (var (from, to) in all.SelectMany(from => all.Select(to => (from, to))).Where(l => l.from != l.to && _random.Next(100) < percent))
        {
            cut(from, to);
        }

        _processes.Probes.Reach(Goal.Partition);
        _time.After(time, _network.Mend);
    }

    private void NextFault() => _time.After(TimeSpan.FromMilliseconds(_random.Next(2 * _faultEveryMs)), () =>
    {
        if (!_isPeace)
        {
            FaultCount++;
            Inject(_faultKinds[_random.Next(_faultKinds.Length)], _nodes[_random.Next(_nodes.Length)]);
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

    internal void Inject(int kind, StorageNode node)
    {
        var after = Outage(_random.Next(4) == 0 ? 8000 : 800);
        switch (kind)
        {
            case 0 or 1:
                Restart(node, power: _random.Next(2) == 0);
                break;
            case 2 or 3 when node.IsUp:
                node.Disk!.DiesAfter = _random.Next(12);
                break;
            case CleanRestart when node.IsUp:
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
            case 8 when MayDamage(node) && (_profile.IsLight || _random.Next(3) == 0):
                node.Wipe();
                _time.After(after, () => StartSafely(node));
                break;
            case 9:
                // The old one dies, stops, or does not know.
                if (_random.Next(3) is not 0 and var end)
                {
                    (end == 1 ? (Action)_writers[^1].Die : _writers[^1].Stop)();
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

                _time.After(Outage(500), () =>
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
            case Replacement when _shape.Copies > 1 && !_replacing.Contains(node.Index) && MayDamage(node)
                && (_profile.IsLight || _random.Next(3) == 0):
                _ = ReplaceAsync(node, after);
                break;
            case 14:
                Partition(after);
                break;
            case 15:
                CutOff(Issuer.Number, 2 * after);
                break;
            case 16:
                _issuer.LoseRecord();
                break;
            case 17 or 18 when _olderDisks.Inject(node, MayDamage(node) && _replacing.Count == 0):
                _time.After(after, () => StartSafely(node));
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
        if (_isPeace || _replacing.Count > 0 || !_nodes.All(n => n is { IsUp: true, IsDamaged: false, BranchDisk.IsDamaged: false } && _issuer.Names(n)))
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
        catch (Exception e) when (e is CrashException or IOException)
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
    internal bool MayDamage(StorageNode node) =>
        node.IsDamaged || node.BranchDisk.IsDamaged
        || _nodes.Count(IsImpaired) < (_processes.AreTight ? 1 : _shape.Copies - _shape.WriteQuorum);

    private bool IsImpaired(StorageNode node) =>
        node.IsDamaged || node.BranchDisk.IsDamaged || !_issuer.Names(node) || _replacing.Contains(node.Index);

    private StorageNode Make(int index, Action<string>? trace, string? address)
    {
        var node = new StorageNode(_processes.All.Count, index, _shape, _time, _network, _random, _processes, _truth, _archived, trace)
        {
            Address = address ?? $"http://storage-{_processes.All.Count}",
        };
        _processes.Add(node);
        return node;
    }

    /// <summary>As <c>Supervisor.ReplaceAsync</c>: a process at another address becomes the member while the one before serves, or whoever ordered that gives up, at any
    /// step. Both go on for a while; perhaps no other copy can tell the one that goes, or it loses its disk.</summary>
    internal async Task ReplaceAsync(StorageNode old, TimeSpan after, string? address = null)
    {
        int copy = old.Index;
        _replacing.Add(copy);
        var next = StartSuccessor(copy, address);

        // This fault lasts until the move ends, and a move needs a write quorum of the other members.
        if (_random.Next(2) == 0 && _nodes.Count(node => !IsImpaired(node)) >= _shape.WriteQuorum)
        {
            _network.Shun(old.Number);
        }

        bool isGivenUp = _random.Next(4) == 0 && !old.IsRetired;
        var givesUpAt = isGivenUp ? _time.Now + Outage(3000) : TimeSpan.MaxValue;
        await UntilAsync(() => _issuer.HasMadeMember(copy) || _time.Now > givesUpAt).ConfigureAwait(false);
        var (stays, goes) = isGivenUp ? (old, next) : (next, old);
        _successors.Remove(copy);
        _nodes[copy] = stays;
        stays.BranchDisk.IsDamaged = Tree is not null;
        _issuer.SetLeaving(copy, goes);
        _network.Welcome(stays.Number);
        if (_random.Next(3) == 0)
        {
            goes.Wipe();
            _time.After(Outage(500), () => StartSafely(goes));
        }

        await Pause.ForAsync(after, _time, CancellationToken.None).ConfigureAwait(false);
        goes.IsRetired = true;
        goes.Crash(power: false);
        _issuer.SetLeaving(copy, null);
        await UntilAsync(() => _issuer.HasMadeMember(copy)).ConfigureAwait(false);
        _replacing.Remove(copy);
        Replaced += isGivenUp ? 0 : 1;
    }

    private async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(_random.Next(50, 300)), _time, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private void BeginPeace()
    {
        _isPeace = true;
        _snapshots.MakeNoMore();
        _branchUser?.MakePeace();
        _network.LossPerMille = 0;
        _network.Split();
        _network.Mend();
        _network.CutOff(Issuer.Number, false);
        _archived?.MakePeace();
        Restoring?.MakePeace();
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
