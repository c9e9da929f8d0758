using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Simulation.Volume;

/// <summary>Somebody who makes, reads and deletes snapshots all the time, and knows what is in them.</summary>
/// <remarks>It is a process of its own that asks one storage process or another; that one asks all of them.</remarks>
internal sealed class Snapshots(VolumeShape shape, SimulatedTime time, SimulatedNetwork network, Random random, StorageNode[] nodes, StorageNodes processes, Truth truth, Action<string> violated, Action<string>? trace)
{
    private const int Number = 90;
    private const int Most = 6;
    private readonly List<(string Id, string Name, ulong At)> _made = [];
    private readonly HashSet<string> _uncertain = [];
    private readonly HashSet<string> _deleted = [];
    private int _names;
    private bool _isBusy;
    private bool _isOver;

    /// <summary>Snapshots that were answered.</summary>
    public int Made { get; private set; }

    /// <summary>Pages of snapshots that were read and found right.</summary>
    public int Reads { get; private set; }

    /// <summary>One that was answered; null: there is none.</summary>
    public (string Name, ulong At)? Any() => _made.Count == 0 ? null : _made[random.Next(_made.Count)] is var made ? (made.Name, made.At) : null;

    /// <summary>Begins to work.</summary>
    public void Start(TimeSpan within) => time.After(TimeSpan.FromMilliseconds(random.Next(100, (int)within.TotalMilliseconds)), Work);

    /// <summary>Only reads from now on.</summary>
    public void MakeNoMore() => _isOver = true;

    /// <summary>What is not as it was promised, once all copies are whole; null: nothing.</summary>
    public string? WhatIsWrong()
    {
        foreach (var (id, name, at) in _made.Where(m => !_uncertain.Contains(m.Id)))
        {
            if (!truth.Has(at))
            {
                return $"snapshot {name} is of {at:X}, which was cut off";
            }

            for (int g = 0; g < shape.Groups; g++)
            {
                var held = Partitions.None;
                foreach (var copy in nodes.SelectMany(n => n.Groups).Where(c => c.Group == g))
                {
                    var pin = copy.Ledger.Pins.All.FirstOrDefault(p => p.Id == id);
                    if (pin is not { DeletedUnixMs: 0 })
                    {
                        return $"{copy.Ledger.State().Segment.Group}: a copy does not know snapshot {name} of {at:X}";
                    }

                    if (!pin.IsHeld && copy.Pages.Held != Partitions.None)
                    {
                        return $"{copy.Context.Name} has not regained snapshot {name} of {at:X}";
                    }

                    foreach (int page in pin.IsHeld ? copy.Pages.HeldCells : [])
                    {
                        if (copy.Pages.Value(page, at) is var value && value != truth.Value(g, page, at))
                        {
                            return $"a copy of group {g} has page {page} as {value:X} in snapshot {name} of {at:X}, it is {truth.Value(g, page, at):X}";
                        }
                    }

                    held |= pin.IsHeld ? copy.Pages.Held : Partitions.None;
                }

                if (held != Partitions.All)
                {
                    return $"no copy of group {g} holds snapshot {name} of {at:X}";
                }
            }
        }

        return nodes.SelectMany(n => n.Groups).SelectMany(g => g.Ledger.Pins.All).FirstOrDefault(p => _deleted.Contains(p.Id) && p.IsInForce()) is { } back
            ? $"snapshot {back.Name} was deleted and is there"
            : null;
    }

    private void Work()
    {
        if (!_isBusy && !_isOver)
        {
            _ = _made.Count < Most && random.Next(3) != 0 ? MakeAsync() : _made.Count > 0 && random.Next(4) == 0 ? DeleteAsync() : Task.CompletedTask;
        }

        if (_made.Count > 0)
        {
            _ = ReadAsync(_made[random.Next(_made.Count)]);
        }

        time.After(TimeSpan.FromMilliseconds(random.Next(50, 700)), Work);
    }

    private async Task MakeAsync()
    {
        string name = $"s{++_names}";
        var node = nodes[random.Next(nodes.Length)];
        ulong acknowledged = truth.End;
        var pin = new PinWatch(processes, isPast: false);
        _isBusy = true;
        try
        {
            var made = await network.Call(Number, node.Number, () => node.Handler(0, (_, ct) => node.Snapshots.CreateAsync(name, "", "", ct)), null, CancellationToken.None).ConfigureAwait(false);
            trace?.Invoke($"{time.Now.TotalSeconds:00.0000} snapshot {name} is of {made.Lsn:X}");
            if (made.Lsn < acknowledged)
            {
                violated($"snapshot {name} is of {made.Lsn:X}; up to {acknowledged:X} was acknowledged before it was asked for");
            }

            pin.Confirmed($"snapshot {name}", StorageNodes.Root, made.Id, made.Lsn);
            _made.Add((made.Id, name, made.Lsn));
            Made++;
        }
        catch (RpcException)
        {
            // Refused, or nobody knows.
        }
        finally
        {
            _isBusy = false;
        }
    }

    private async Task DeleteAsync()
    {
        var victim = _made[random.Next(_made.Count)];
        var node = nodes[random.Next(nodes.Length)];
        _isBusy = true;
        _uncertain.Add(victim.Id);
        try
        {
            _ = await network.Call(Number, node.Number, () => node.Handler(0, (_, ct) => node.Snapshots.DeleteAsync(victim.Name, ct)), null, CancellationToken.None).ConfigureAwait(false);
            _deleted.Add(victim.Id);
            _made.Remove(victim);
        }
        catch (RpcException)
        {
            // Perhaps it is deleted; it is tried again.
        }
        finally
        {
            _isBusy = false;
        }
    }

    private async Task ReadAsync((string Id, string Name, ulong At) snapshot)
    {
        int g = random.Next(shape.Groups), page = random.Next(Writer.Pages);
        var node = nodes[random.Next(nodes.Length)];
        try
        {
            long value = await network.Call(
                Number, node.Number, () => node.Handler(g, (copy, _) => Task.FromResult(copy.ReadPinned(snapshot.Id, page))), TimeSpan.FromSeconds(1), CancellationToken.None).ConfigureAwait(false);
            if (truth.End >= snapshot.At && value != truth.Value(g, page, snapshot.At))
            {
                violated($"storage-{node.Index} group {g} answers that page {page} in snapshot {snapshot.Name} of {snapshot.At:X} is {value:X}; it is {truth.Value(g, page, snapshot.At):X}");
            }

            Reads++;
        }
        catch (RpcException)
        {
            // Refused or lost: another copy would be asked.
        }
    }
}
