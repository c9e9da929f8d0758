using System.Text.Json;
using Redoubt.Control.Imports;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// The files of a cluster's import or export. They are not in <c>cluster.json</c>, so no branch, restore or other copy inherits them.
/// </summary>
internal sealed class ImportFolder(ClusterPaths paths)
{
    public string OrderFile => Path.Combine(paths.Folder, "import-order.json");

    /// <summary>The file with the other server's URI. It includes the password, so only the file's owner can read it.</summary>
    public string UriFile => Path.Combine(paths.Folder, "import-uri");

    /// <summary>Whether to run with wal_level = logical: an export and reverse replication need it, and a cutover cannot restart.</summary>
    public bool NeedsLogical => Order is { Goal: not ImportGoal.Check, Method: ImportMethod.Logical };

    /// <summary>The order that the agent is to carry out; null if there is none.</summary>
    public ImportOrder? Order => Read(OrderFile, ImportOrder.Parse);

    public string? Uri => SecretFolder.Read(UriFile);

    /// <summary>The status at the last change of phase. It outlives the order, and is null if there never was an import.</summary>
    public ImportStatus? Status => Read(StatusFile, text => JsonSerializer.Deserialize(text, FileJson.Indented.ImportStatus));

    private string StatusFile => Path.Combine(paths.Folder, "import-status.json");

    /// <summary>Replaces all three files. Even after a kill, the order exists only together with its URI and status.</summary>
    public void Save(ImportOrder? order, string? uri, ImportStatus? status)
    {
        if (order is null || order.Id != Order?.Id)
        {
            File.Delete(OrderFile);
        }

        Write(UriFile, order is null ? null : uri);
        Write(StatusFile, status is null ? null : JsonSerializer.Serialize(status, FileJson.Indented.ImportStatus));
        Write(OrderFile, order?.ToJson());
        Processes.NativeIo.SyncDirectory(paths.Folder);
    }

    private static T? Read<T>(string file, Func<string, T?> parse)
    {
        try
        {
            return File.Exists(file) ? parse(File.ReadAllText(file)) : default;
        }
        catch (FileNotFoundException)
        {
            return default;
        }
        catch (JsonException e)
        {
            throw new CliException($"{file} is damaged ({e.Message.TrimEnd('.')})", "fix or delete it.");
        }
    }

    private static void Write(string file, string? text)
    {
        if (text is null)
        {
            File.Delete(file);
        }
        else if (text != SecretFolder.Read(file))
        {
            WholeFile.Replace(file, text, isDurable: true);
        }
    }
}
