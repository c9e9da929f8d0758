using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>A relation's file in a data directory: one segment of one fork (common/relpath.c).</summary>
/// <param name="Path">The file.</param>
/// <param name="Rel">Which relation.</param>
/// <param name="Fork">Which fork.</param>
/// <param name="FirstBlock">Block number of the file's first page: segments hold 131,072.</param>
/// <param name="IsTemporary">A temporary relation's file (<c>tN_M</c>).</param>
public readonly partial record struct RelationFile(string Path, RelFileLocator Rel, Fork Fork, uint FirstBlock, bool IsTemporary)
{
    /// <summary>All relation files of a data directory, tablespaces included.</summary>
    public static IEnumerable<RelationFile> Enumerate(string dataFolder)
    {
        foreach (var file in InFolder(System.IO.Path.Combine(dataFolder, "global"), new DatabaseId(RelPath.GlobalSpace, 0)))
        {
            yield return file;
        }

        foreach (var (folder, database) in DatabaseFolders(dataFolder))
        {
            foreach (var file in InFolder(folder, database))
            {
                yield return file;
            }
        }
    }

    /// <summary>The databases that live in a tablespace by name, not only with some of their relations: their folders have a PG_VERSION.</summary>
    public static IEnumerable<DatabaseId> DatabasesWithVersion(string dataFolder) => DatabaseFolders(dataFolder)
        .Where(database => File.Exists(System.IO.Path.Combine(database.Folder, "PG_VERSION")))
        .Select(database => database.Id);

    private static IEnumerable<(string Folder, DatabaseId Id)> DatabaseFolders(string dataFolder)
    {
        var places = new List<(string Folder, uint SpcOid)> { (System.IO.Path.Combine(dataFolder, "base"), RelPath.DefaultSpace) };
        string tablespaces = System.IO.Path.Combine(dataFolder, "pg_tblspc");
        foreach (string tablespace in Directory.Exists(tablespaces) ? Directory.GetDirectories(tablespaces) : [])
        {
            if (uint.TryParse(System.IO.Path.GetFileName(tablespace), CultureInfo.InvariantCulture, out uint spcOid))
            {
                places.AddRange(Directory.GetDirectories(tablespace, "PG_*").Select(version => (version, spcOid)));
            }
        }

        foreach (var (place, spcOid) in places)
        {
            foreach (string database in Directory.GetDirectories(place))
            {
                if (uint.TryParse(System.IO.Path.GetFileName(database), CultureInfo.InvariantCulture, out uint dbOid))
                {
                    yield return (database, new DatabaseId(spcOid, dbOid));
                }
            }
        }
    }

    private static IEnumerable<RelationFile> InFolder(string folder, DatabaseId database)
    {
        foreach (string path in Directory.GetFiles(folder))
        {
            string name = System.IO.Path.GetFileName(path);
            var temporary = Temporary().Match(name);
            if (RelPath.TryRelationFile(name.AsSpan(temporary.Length), database, out var first))
            {
                yield return new RelationFile(path, first.Rel, first.Fork, first.Block, temporary.Success);
            }
        }
    }

    [GeneratedRegex(@"^t\d+_", RegexOptions.CultureInvariant)]
    private static partial Regex Temporary();
}
