using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation;

/// <content>The controls of a scripted schedule. A test injects each fault itself; the seed decides only delays and records.</content>
public sealed partial class Schedule
{
    /// <summary>The first promise that was broken; null: none.</summary>
    internal string? Violation => _violation ?? _time.Failure?.ToString();

    internal SimulatedNetwork Network => _network;

    internal Issuer Issuer => _issuer;

    /// <summary>The volume's archive, or null if it has none.</summary>
    internal Archived? Archive => _archived;

    internal IReadOnlyList<StorageNode> Nodes => _nodes;

    internal StorageNodes Processes => _processes;

    /// <summary>True while no copy moves to another process.</summary>
    internal bool IsStill => _replacing.Count == 0;

    /// <summary>The end of the WAL that clients were told is durable.</summary>
    internal ulong AcknowledgedEnd => _truth.End;

    /// <summary>Starts the storage processes on a network without loss, starts a writer, and lets it work for three seconds.</summary>
    internal Writer Begin()
    {
        (_network.LossPerMille, _network.DelayMs) = (0, 2);
        StartStorage();
        var writer = StartWriter();
        RunFor(seconds: 3);
        return writer;
    }

    internal Writer StartWriter()
    {
        NewWriter();
        return _writers[^1];
    }

    internal Replica StartReplica()
    {
        var replica = new Replica(_shape, _time, _network, _random, _processes, _truth);
        _ = replica.RunAsync();
        return replica;
    }

    /// <summary>Starts a process with an empty disk for a copy, at another address, and has the issuer make it the member.</summary>
    internal StorageNode StartSuccessor(int copy, string? address = null)
    {
        var next = _successors[copy] = Make(copy, _trace, address);
        next.BranchDisk.IsDamaged = Tree is not null;
        _issuer.SetLeaving(copy, _nodes[copy]);
        StartSafely(next);
        KeepHouse(next);
        return next;
    }

    /// <summary>Has the issuer make a running process the member for its copy, while the copy's previous process runs on.</summary>
    internal void MoveTo(StorageNode node)
    {
        _successors.Remove(node.Index);
        node.BranchDisk.IsDamaged = true;
        _issuer.SetLeaving(node.Index, _processes.All.First(n => n.Index == node.Index && n != node));
        _nodes[node.Index] = node;
    }

    internal Backup BackUp() => new([.. _nodes.Select(node => node.SnapshotDisk())], _truth.Save());

    /// <summary>Disaster recovery: all processes die, and all disks are put back. The caller starts the processes.</summary>
    internal void Restore(Backup backup)
    {
        _isRestored = true;
        _writers.ForEach(writer => writer.Die());
        foreach (var node in _nodes)
        {
            node.Crash(power: true);
        }

        // In reality, copying the disks takes longer than any message is under way, so let all messages arrive or be lost.
        RunFor(seconds: 10);
        _archived?.KeepHistory();
        backup.UndoTruth();
        foreach (var (node, disk) in _nodes.Zip(backup.Disks))
        {
            node.PutBack(disk);
            node.IsDamaged = disk.IsDamaged;
        }
    }

    /// <summary>Runs events, with all checks after each, until a condition holds, a promise is broken, or the time is over.</summary>
    internal bool RunUntil(Func<bool> condition, double seconds)
    {
        var end = _time.Now + TimeSpan.FromSeconds(seconds);
        while (Violation is null && !condition() && _time.Now < end && _time.Step())
        {
            Attempt(Look);
        }

        return condition();
    }

    internal void RunFor(double seconds) => RunUntil(() => false, seconds);
}
