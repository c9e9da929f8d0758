using Redoubt.Protocol;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// Checks one request for a snapshot or a branch. Once the request is confirmed, each shard must have one holder with its pin, or two if
/// the point is in the past. The check reads the copies, and uses none of the production rules.
/// </summary>
/// <param name="isPast">Otherwise it pins the present, which a holder that is behind or being rebuilt still gets.</param>
internal sealed class PinWatch(StorageNodes processes, bool isPast)
{
    private readonly Dictionary<StorageNode, int> _disksAtRequest = processes.All.ToDictionary(node => node, node => node.Disks);

    /// <summary>Checks the holders of the pin <paramref name="id"/>, once the client has its answer.</summary>
    /// <param name="what">Names the snapshot or the branch in a violation.</param>
    public void Confirmed(string what, string volume, string id, ulong at)
    {
        // A disk that cannot be read now, or was lost since the request, may have held it.
        var seen = processes.All.Where(node => node is { Disk.IsDead: false } && node.CopiesOf(volume).Count > 0
            && node.Disks == _disksAtRequest.GetValueOrDefault(node, node.Disks)).ToList();
        int needed = Math.Min(isPast ? 2 : 1, processes.Configured.Count) - (processes.All.Count - seen.Count);
        foreach (var group in seen.SelectMany(node => node.CopiesOf(volume)).GroupBy(copy => copy.Group))
        {
            foreach (var shard in Partitions.Shards)
            {
                var holders = group.Where(copy => copy.Pages.Held.Covers(shard)).ToList();
                if (holders.Count(copy => copy.Ledger.FindPin(id)?.Holds() == true) < needed)
                {
                    var states = holders.Select(copy => $"{copy.Context.Name} {StateOf(copy, id, at)}");
                    processes.Violated($"{what} at {at:X} is confirmed with too few holders of {shard}: {string.Join("; ", states)}");
                }
            }
        }
    }

    private static string StateOf(GroupCopy copy, string id, ulong at) => copy.Ledger.FindPin(id) switch
    {
        { IsHeld: true } => "holds the pin",
        null when copy.Ledger.Pins.OldestPinnable <= at => "has not heard of it",
        _ => "lacks its page versions",
    };
}
