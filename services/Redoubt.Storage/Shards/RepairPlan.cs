using Redoubt.Archive;

namespace Redoubt.Storage.Shards;

/// <summary>Plans which base backups and WAL a repair reads to restore every wanted version that the archive has. No I/O.</summary>
internal static class RepairPlan
{
    /// <param name="starts">Ascending.</param>
    /// <param name="horizon">From here on every version is wanted.</param>
    /// <param name="logStart">The copy has the WAL from here on itself.</param>
    /// <returns>Ascending. The last one reaches the copy's own WAL; empty: none does.</returns>
    public static List<Stretch> Make(List<Start> starts, IReadOnlyCollection<ulong> pins, ulong horizon, ulong logStart)
    {
        ulong wanted = pins.Where(pin => pin >= logStart).Append(horizon).Min();
        var current = starts.FindAll(start => start.WalTo >= logStart);
        if ((current.FindLast(start => start.At <= wanted) ?? current.FirstOrDefault()) is not { } last)
        {
            return [];
        }

        var plan = new List<Stretch>();
        foreach (ulong pin in pins.Where(pin => pin < last.At).Order())
        {
            if (starts.FindLast(start => start.At <= pin && pin <= start.WalTo) is { } start)
            {
                Add(start, pin);
            }
        }

        Add(last, Math.Max(last.At, logStart));
        return plan;

        // Months of WAL between two pins would fill the disk with versions that nobody reads. Less than a base backup is applied.
        void Add(Start start, ulong to)
        {
            if (plan is [.., var before] && to <= before.From.WalTo && start.At <= before.To + start.Bytes)
            {
                plan[^1] = before with { To = to };
            }
            else
            {
                plan.Add(new Stretch(start, to));
            }
        }
    }

    /// <summary>A base backup from which WAL can be applied.</summary>
    /// <param name="At">Its volume LSN.</param>
    /// <param name="WalTo">The archived WAL after it has no gap up to here.</param>
    /// <param name="Bytes">The size of its pages.</param>
    internal sealed record Start(ulong At, ulong WalTo, ulong Bytes)
    {
        public static Start Of(BaseManifest manifest, ulong walTo) =>
            new(manifest.At, walTo, (ulong)manifest.Pages * Wal.PageRedo.PageSize);
    }

    /// <summary>A range of LSNs from a base backup on, of which the repaired store has every version.</summary>
    internal sealed record Stretch(Start From, ulong To);
}
