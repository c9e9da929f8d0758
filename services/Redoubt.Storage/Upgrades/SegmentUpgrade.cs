using System.Text.Json;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Upgrades;

/// <summary>
/// Turns a segment's folder of format 2 (release 0a67590) into one of format 5 before the segment is opened (docs/decisions/0117).
/// </summary>
/// <remarks>
/// The log files are converted first, and the segment file last. Until that is replaced, every start continues the upgrade. Each file is
/// replaced by a rename once its new version is durable. The page store needs no change.
/// </remarks>
internal static class SegmentUpgrade
{
    /// <summary>The oldest format of a segment's folder that this release can open.</summary>
    public const int From = 2;

    private const int To = 5;

    /// <summary>Marked the next page store as a copy in progress. That store does not count, and opening the segment removes it.</summary>
    private const string RebuildMark = "rebuilding";

    /// <returns>False when there was nothing to do.</returns>
    /// <exception cref="LogFormatException">The folder is another volume's, or its segment file is damaged.</exception>
    /// <exception cref="IOException">The disk fails; the upgrade can be repeated.</exception>
    public static bool Run(IDisk disk, string folder, string volume)
    {
        string path = Path.Combine(folder, SegmentText.FileName);
        if (!disk.FileExists(path))
        {
            return false;
        }

        byte[] bytes = disk.ReadAll(path);
        if (SegmentText.FormatOf(bytes) != From)
        {
            return false;
        }

        var segment = Parse(path, bytes);
        if (segment.Volume != volume)
        {
            throw new LogFormatException($"{folder} belongs to volume {segment.Volume}, not to {volume}: use another REDOUBT_DATA_DIR.");
        }

        string log = Path.Combine(folder, "log");
        if (disk.FolderExists(log))
        {
            foreach (string file in disk.Files(log, ".log"))
            {
                if (LogFileUpgrade.Rewrite(disk.ReadAll(file)) is { } rewritten)
                {
                    Replace(disk, file, rewritten);
                }
            }

            // The folder is synced even if nothing was rewritten now, because an earlier attempt may have renamed files.
            disk.SyncFolder(log);
        }

        disk.Delete(Path.Combine(folder, RebuildMark));
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(new SegmentFormat5(segment), UpgradeJson.Default.SegmentFormat5);
        Replace(disk, path, SegmentText.Encode(To, json));
        disk.SyncFolder(folder);
        return true;
    }

    private static SegmentFormat2 Parse(string path, byte[] bytes)
    {
        const string Advice = "delete the whole folder to rebuild this copy from its peers.";
        if (!SegmentText.TryGetJson(bytes, out var json))
        {
            throw new LogFormatException($"{path} is damaged (CRC); {Advice}");
        }

        try
        {
            return JsonSerializer.Deserialize(json, UpgradeJson.Default.SegmentFormat2) ?? throw new JsonException("it is empty");
        }
        catch (JsonException e)
        {
            throw new LogFormatException($"{path} is not of format {From}, which its header names ({e.Message.TrimEnd('.')}); {Advice}");
        }
    }

    private static void Replace(IDisk disk, string path, ReadOnlySpan<byte> contents)
    {
        string temporary = path + ".new";
        using (var file = disk.Open(temporary, create: true))
        {
            file.Write(contents, 0);
            file.Sync();
        }

        disk.Move(temporary, path);
    }
}
