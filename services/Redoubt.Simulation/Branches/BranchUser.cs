using Redoubt.Protocol.Recovery;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Branches;

/// <summary>Grows and prunes a random tree of branches, runs and kills their computes, and damages their folders.</summary>
/// <param name="mayDamage">Tells whether the volume can spare a process's disk now.</param>
/// <param name="everyMs">The longest pause between two actions.</param>
internal sealed class BranchUser(BranchTree tree, Snapshots snapshots, Func<StorageNode, bool> mayDamage, int everyMs)
{
    private const int MostLive = 5;

    /// <summary>The limit on concurrent requests. Two let a deletion or a reset race with a creation.</summary>
    private const int MostRequests = 2;
    private readonly World _world = tree.World;
    private readonly Random _random = tree.World.Random;
    private readonly List<Task> _requests = [];
    private BranchEnding? _ending;

    /// <summary>What still has to happen after the faults; null once the final checks have passed.</summary>
    public string? WhatIsLeft => _ending is null ? "branches are in use" : _ending.WhatIsLeft;

    public void Start() => _world.Time.After(TimeSpan.FromMilliseconds(_random.Next(everyMs)), () =>
    {
        if (_ending is null)
        {
            Act();
            Start();
        }
    });

    /// <summary>Ends the faults, and begins the final checks.</summary>
    public void MakePeace()
    {
        tree.Ambush.Disarm();
        _ending = new BranchEnding(tree);
        _ = _ending.RunAsync(_requests);
    }

    private void Act()
    {
        _requests.RemoveAll(r => r.IsCompletedSuccessfully);
        foreach (var writer in tree.All.Where(b => b.Fate == BranchFate.Deleted).SelectMany(b => b.Writers).Where(w => !w.IsDead))
        {
            writer.Die();
        }

        var live = tree.All.Where(b => b.Fate == BranchFate.Live).ToList();
        var branch = live.Count > 0 ? live[_random.Next(live.Count)] : null;
        bool mayAsk = _requests.Count < MostRequests && tree.Root.End > VdlRecovery.FirstRecord;
        tree.Probe(_world.Processes.Configured[_random.Next(_world.Shape.Copies)]);
        if (mayAsk && tree.Open.Count > 0 && _random.Next(4) == 0)
        {
            _requests.Add(tree.ListAsync());
            return;
        }

        switch (branch is null ? 0 : _random.Next(18))
        {
            case < 4 when mayAsk && live.Count < MostLive:
                _requests.Add(CreateAsync(_random.Next(2) == 0 ? branch : null, null));
                break;
            case 4 or 16 when mayAsk:
                var reset = Racing() ?? branch!;
                _requests.Add(CreateAsync(live.Find(b => b.Volume == reset.Parent), reset));
                break;
            case 5 when mayAsk:
                _requests.Add(tree.DeleteAsync(Racing() ?? branch!, Attempts()));
                break;
            case 6 or 17 when mayAsk:
                _requests.Add(tree.ListAsync(settles: false));
                break;
            case >= 7 and < 11:
                ReplaceWriter(branch!);
                break;
            case 11 or 12:
                branch!.Writers.FindAll(w => !w.IsDead).ForEach(w => (_random.Next(2) == 0 ? (Action)w.Die : w.Stop)());
                break;
            case >= 13 and < 16:
                Damage(tree.All[_random.Next(tree.All.Count)].Volume, _world.Processes.Configured[_random.Next(_world.Shape.Copies)]);
                break;
        }
    }

    private int Attempts() => _random.Next(4) == 0 ? 1 : 10;

    /// <summary>In half of the calls, a branch whose reset is under way or undecided, if there is one; otherwise null.</summary>
    private ModelBranch? Racing() => _random.Next(2) == 0 ? tree.All.FirstOrDefault(b => b is { OpenResets: > 0, IsGone: false }) : null;

    /// <summary>At the earliest point, at an edge of a copy's WAL, at a snapshot, or now.</summary>
    private Task<ModelBranch?> CreateAsync(ModelBranch? parent, ModelBranch? replaces)
    {
        int kind = _random.Next(8);
        if (kind == 0)
        {
            return tree.CreateAtEarliestAsync(parent, replaces);
        }

        bool isAmbushed = _random.Next(replaces is null ? 8 : 2) == 0;
        var past = kind switch
        {
            1 or 2 => AnyEdge(parent),
            3 when parent is null => snapshots.Any(),
            _ => null,
        };
        return tree.CreateAsync(parent, replaces, past, isAmbushed && _random.Next(4) != 0 ? 1 : Attempts(), isAmbushed);
    }

    private (string Name, ulong At)? AnyEdge(ModelBranch? parent)
    {
        var edges = _world.Processes.Configured.Where(node => node.Disk is { IsDead: false })
            .SelectMany(node => node.CopiesOf(parent?.Volume ?? StorageNodes.Root))
            .SelectMany(copy => tree.Points.Edges(copy, parent?.Truth ?? tree.Root)).ToList();
        return edges.Count == 0 ? null : ("", edges[_random.Next(edges.Count)]);
    }

    /// <summary>The one before may run on. The new one may die within its recovery, and then often is the branch's last.</summary>
    private void ReplaceWriter(ModelBranch branch)
    {
        branch.Writers.FindAll(w => !w.IsDead && (w != branch.Writers[^1] || _random.Next(3) != 0)).ForEach(w => w.Die());
        var writer = tree.StartWriter(branch, isSlow: _random.Next(3) == 0);
        if (_random.Next(5) == 0)
        {
            _world.Time.After(TimeSpan.FromMilliseconds(_random.NextDouble() * 5 * _world.Network.DelayMs), writer.Die);
        }
    }

    private void Damage(string volume, StorageNode node)
    {
        if (!node.BranchDisk.Has(volume) || !mayDamage(node) || node is { IsUp: true, Disk.IsDead: true })
        {
            return;
        }

        if (node.CopiesOf(volume) is { Count: > 0 } copies && _random.Next(3) is not 0 and var kind)
        {
            if (kind == 1)
            {
                _world.Say($"storage-{node.Index} distrusts a page store of {volume}");
                node.BranchDisk.IsDamaged |= copies[_random.Next(copies.Count)].Ledger.Store.SuspectStore();
            }
            else if (node.FlipBit(behindMark: false, volume))
            {
                node.BranchDisk.Rotten.Add(volume);
                node.BranchDisk.IsDamaged = true;
            }

            return;
        }

        // An open branch can lose its folder only together with its process, which is therefore restarted.
        bool restarts = node.CopiesOf(volume).Count > 0;
        if (restarts)
        {
            node.Crash(power: false);
        }

        _world.Say($"storage-{node.Index} loses a folder of {volume}");
        node.BranchDisk.Lose(volume, _random.Next(_world.Shape.Groups));
        if (restarts)
        {
            node.Start();
        }
    }
}
