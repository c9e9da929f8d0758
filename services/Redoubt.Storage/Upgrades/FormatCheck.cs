using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Upgrades;

/// <summary>Implements <c>Redoubt.Storage check-formats FOLDER…</c>, a read-only check that this release knows the formats.</summary>
/// <remarks>It ignores damage: a damaged copy is repaired from its peers and must not keep them from starting.</remarks>
internal static class FormatCheck
{
    /// <summary>Returns a message about the first file whose format this program cannot read, or null if it can read all.</summary>
    public static string? FindUnknown(IEnumerable<string> dataDirectories) => dataDirectories
        .SelectMany(directory => Readable(() => Directory.GetDirectories(directory, "group-*")) ?? [])
        .Select(folder => Readable(() => OfSegmentFile(folder) ?? OfStores(folder) ?? OfLog(folder)))
        .FirstOrDefault(sentence => sentence is not null);

    private static string? OfSegmentFile(string folder)
    {
        string path = Path.Combine(folder, SegmentText.FileName);
        return SegmentText.FormatOf(File.ReadAllBytes(path)) is { } format and (< SegmentUpgrade.From or > SegmentFile.Format)
            ? $"{path} has format {format}; this program reads {SegmentUpgrade.From} to {SegmentFile.Format}: "
                + "use the release that wrote it."
            : null;
    }

    private static string? OfStores(string folder) =>
        Directory.GetDirectories(folder, "pages-*").Select(StoreFormat.Refusal).FirstOrDefault(sentence => sentence is not null);

    private static string? OfLog(string folder)
    {
        foreach (string path in RealDisk.Instance.Files(Path.Combine(folder, SegmentFile.LogFolder), LogFile.Extension))
        {
            try
            {
                LogFile.Open(RealDisk.Instance, path).Dispose();
            }
            catch (LogFormatException e)
            {
                if (!e.IsDamage)
                {
                    return $"{e.Message}.";
                }
            }
        }

        return null;
    }

    private static T? Readable<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
