using System.Text.Json;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Records an unfinished in-place restore (docs/decisions/0232). The record is a file in the restored cluster's folder, which is prepared
/// as <c>.NAME.restoring</c> and then renamed to <c>NAME</c>. The folders' names thus show how far the restore has come.
/// </summary>
/// <param name="Replaces">The cluster's volume before the restore.</param>
/// <param name="Kept">Name and folder name of the stopped cluster that keeps that volume.</param>
/// <param name="Request">The archive and the target as they were typed, by which a repeated command is recognized.</param>
internal sealed record InPlaceRecord(int Format, string Name, Guid Replaces, string Kept, string Lsn, string Request)
{
    public const int CurrentFormat = 1;
    private const string FileName = "in-place.json", Suffix = ".restoring";

    public static ClusterPaths Prepared(ClusterPaths paths) => Beside(paths, $".{Path.GetFileName(paths.Folder)}{Suffix}");

    /// <summary>The inverse of <see cref="Prepared"/>; any other folder stands for itself.</summary>
    public static ClusterPaths OwnerOf(ClusterPaths folder) =>
        Path.GetFileName(folder.Folder) is ['.', .. var name] && name.EndsWith(Suffix, StringComparison.Ordinal)
            ? Beside(folder, name[..^Suffix.Length]) : folder;

    /// <summary>The restore that has not switched folders yet; null: there is none, or the cluster it would replace is gone.</summary>
    public static InPlaceRecord? Unswitched(ClusterPaths paths) => Read(Prepared(paths)) is { } record
        && (File.Exists(paths.Spec) ? paths : record.KeptBeside(paths)).TryLoad()?.Volume == record.Replaces ? record : null;

    /// <summary>An <see cref="Unswitched"/> restore, or one whose cluster has neither been seen ready nor copied its pages.</summary>
    public static InPlaceRecord? Unfinished(ClusterPaths paths) =>
        Unswitched(paths) ?? (Read(paths) is { } record && paths.TryLoad()?.RestoredFrom is { IsOwn: false } ? record : null);

    /// <summary>Ends the restore that a folder records, if there is one.</summary>
    public static void Delete(ClusterPaths folder)
    {
        if (File.Exists(FileOf(folder)))
        {
            File.Delete(FileOf(folder));
            NativeIo.SyncDirectory(folder.Folder);
        }
    }

    public ClusterPaths KeptBeside(ClusterPaths paths) => Beside(paths, Kept);

    public string Describe(ClusterPaths paths) =>
        $"The in-place restore of {Name} to {Lsn} is unfinished; repeat its command, or run ./redoubt up {paths.Options(Name)}";

    /// <summary>Makes the files of the prepared folder durable, and then this record.</summary>
    public void Save(ClusterPaths prepared)
    {
        using (var restore = File.OpenHandle(prepared.Restore))
        {
            NativeIo.Sync(restore);
        }

        NativeIo.SyncDirectory(prepared.Folder);
        WholeFile.Replace(FileOf(prepared), JsonSerializer.Serialize(this, FileJson.Indented.InPlaceRecord), isDurable: true);
        NativeIo.SyncDirectory(prepared.Folder);
        NativeIo.SyncDirectory(Path.GetDirectoryName(prepared.Folder)!);
    }

    private static ClusterPaths Beside(ClusterPaths paths, string name) =>
        new(Path.Combine(Path.GetDirectoryName(paths.Folder) ?? "/", name));

    private static string FileOf(ClusterPaths folder) => Path.Combine(folder.Folder, FileName);

    private static InPlaceRecord? Read(ClusterPaths folder)
    {
        string file = FileOf(folder);
        try
        {
            return !File.Exists(file) ? null : JsonSerializer.Deserialize(File.ReadAllText(file), FileJson.Indented.InPlaceRecord) switch
            {
                { Format: CurrentFormat, Name: not null, Kept: not null } record => record,
                { Format: > CurrentFormat } => throw new CliException($"{file} is of a newer release", "finish the restore with that one."),
                _ => throw new JsonException("a member is missing"),
            };
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null; // the restore has just moved on
        }
        catch (JsonException e)
        {
            throw new CliException(
                $"{file} is damaged ({e.Message.TrimEnd('.')})", "fix it, or delete it to give the in-place restore up.");
        }
    }
}
