using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning.Resizing;

/// <summary>Decides from a copy's report whether its volume should grow.</summary>
internal static class DiskPressure
{
    private const int ForecastSeconds = 3600;

    /// <summary>Held WAL up to this size is not named as a cause, because two WAL files are held in ordinary operation.</summary>
    private const long LeastCause = 32 << 20;

    /// <summary>Why it should, in words that do not change with each report; null: it has enough free space, or does not say.</summary>
    public static string? Of(PodReport? report) => report is not { IsReachable: true, Storage.Disk: { Total: > 0 } disk }
        ? null
        : Available(disk, report) switch
        {
            var free when free < disk.Total / 5 => "has less than 20% free",

            // A small volume shortens its history and stops its branches with more than 20% free, so it grows at 1.5 times that threshold.
            _ when disk.Free < disk.LowBelow + (disk.LowBelow / 2) || disk.State is not (null or DiskStates.Ample) =>
                "is short of free space",

            // The forecast counts only once the volume is half full: a volume cannot shrink, and a fast load may end within the hour.
            var free when free < disk.Total / 2 && free < report.FillRate * ForecastSeconds => "would be full within an hour",
            _ => null,
        };

    /// <summary>What holds a twentieth of the volume without being data, as clauses to append; empty when nothing does.</summary>
    public static string Causes(PodReport? report)
    {
        if (report?.Storage?.Disk is not { } disk)
        {
            return "";
        }

        long least = Math.Max(disk.Total / 20, LeastCause + 1);
        return (disk.HeldForSlots >= least ? "; a replication slot holds WAL there: start its consumer, or drop the slot" : "")
            + (disk.HeldForArchive >= least ? "; WAL waits there for the archive: see the condition Archiving" : "");
    }

    /// <summary>The history window yields to data, so its space counts as free. So does that of dropped tables.</summary>
    private static long Available(DiskReport disk, PodReport report) =>
        disk.Free + disk.Reclaimable + (report.Storage?.History?.Bytes ?? 0);
}
