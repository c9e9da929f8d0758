using System.Globalization;

namespace Redoubt.Control.Status;

/// <summary>The progress of a storage process in the part of a restore that comes before it serves.</summary>
/// <param name="Percent">Of all groups together, 0 to 100.</param>
/// <param name="AppliedBytes">WAL that is applied after the base backup, in bytes.</param>
/// <param name="TotalBytes">WAL between the base backup and the target; 0: there is none, or it is not known yet.</param>
/// <param name="CopiedPages">Pages that had to be copied first, because the WAL copies a database by files.</param>
/// <param name="Problem">Why it is stalled; null when it is not.</param>
public sealed record SeedingReport(int Percent, long AppliedBytes, long TotalBytes, long CopiedPages = 0, string? Problem = null)
{
    /// <summary>The same in words, to follow the name of the process and "is".</summary>
    public string Describe()
    {
        string done = TotalBytes == 0 ? "reading the base backup or snapshot"
            : string.Create(CultureInfo.InvariantCulture, $"{Percent} % of {Math.Ceiling(TotalBytes / 1048576.0)} MiB of WAL applied");
        string pages = CopiedPages == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $", {CopiedPages} pages copied");
        return $"restoring: {done}{pages}{(Problem is null ? "" : $"; stalled: {Problem}")}";
    }
}
