using Redoubt.Verify.Pages;
using Redoubt.Wal;

namespace Redoubt.Verify;

/// <summary>A database cluster as redo leaves it: pages, fork sizes, and the small files beside them.</summary>
public sealed class ClusterState : IDisposable
{
    /// <param name="dataFolder">A data directory after a clean shutdown, or a copy of one.</param>
    /// <param name="scratchFolder">Where pages beyond memory go.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public ClusterState(string dataFolder, string scratchFolder)
    {
        Pages = new PageStore(scratchFolder);
        Pages.Load(dataFolder);
        LoadMap(Path.Combine(dataFolder, "global"), new DatabaseId(RelPath.GlobalSpace, 0));
        foreach (string database in Directory.GetDirectories(Path.Combine(dataFolder, "base")))
        {
            if (uint.TryParse(Path.GetFileName(database), out uint dbOid))
            {
                LoadMap(database, new DatabaseId(RelPath.DefaultSpace, dbOid));
            }
        }
    }

    public PageStore Pages { get; }

    /// <summary>Contents of <c>pg_filenode.map</c> by database and tablespace; database 0 is the shared one.</summary>
    public Dictionary<DatabaseId, byte[]> RelationMaps { get; } = [];

    /// <summary>State of prepared transactions, without the CRC of their files.</summary>
    public SortedDictionary<ulong, byte[]> Prepared { get; } = [];

    /// <summary>Tablespaces made since the start.</summary>
    public HashSet<uint> Tablespaces { get; } = [];

    /// <summary>Progress of replication origins.</summary>
    public Dictionary<ushort, Lsn> Origins { get; } = [];

    /// <summary>Databases made by <c>WAL_LOG</c> since the start.</summary>
    public HashSet<DatabaseId> Databases { get; } = [];

    /// <summary>Pages that the WAL has without their contents.</summary>
    internal CopiedMaps CopiedMaps { get; } = new();

    public void CreateDatabase(DatabaseId database) => Databases.Add(database);

    public void CopyDatabase(DatabaseId database, DatabaseId template)
    {
        Databases.Add(database);
        Pages.CopyDatabase(database, template);
        CopiedMaps.CopyDatabase(database, template);
        if (RelationMaps.TryGetValue(template, out byte[]? map))
        {
            RelationMaps[database] = map;
        }
    }

    public void DropDatabase(DatabaseId database)
    {
        Databases.Remove(database);
        Pages.DropDatabase(database);
        RelationMaps.Remove(database);
    }

    public void Dispose() => Pages.Dispose();

    private void LoadMap(string folder, DatabaseId database)
    {
        string path = Path.Combine(folder, "pg_filenode.map");
        if (File.Exists(path))
        {
            RelationMaps[database] = File.ReadAllBytes(path);
        }
    }
}
