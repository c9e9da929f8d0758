using System.Globalization;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>A relation's or an SLRU's file in a scratch directory.</summary>
internal sealed record PageFile(string Path, PageKey First, uint Blocks)
{
    private static readonly Fork[] Slrus = [Fork.SlruXact, Fork.SlruMultiXactOffsets, Fork.SlruMultiXactMembers, Fork.SlruCommitTs];

    /// <summary>The fork or SLRU to which the file belongs.</summary>
    public (RelFileLocator Rel, Fork Fork) Owner => (First.Rel, First.Fork);

    /// <summary>Lists all page files of a data directory.</summary>
    public static List<PageFile> In(string root, PgVersion version)
    {
        var files = new List<PageFile>();
        var databases = Databases(root, version).Select(database => RelPath.DatabaseFolder(version, database));
        foreach (string folder in databases.Concat(Slrus.Select(RelPath.SlruFolder)))
        {
            foreach (var file in new DirectoryInfo(System.IO.Path.Combine(root, folder)).EnumerateFiles())
            {
                if (RelPath.TryParse($"{folder}/{file.Name}", out var first))
                {
                    files.Add(new PageFile(file.FullName, first, (uint)(file.Length / PageRedo.PageSize)));
                }
            }
        }

        return files;
    }

    /// <summary>The folders of databases in all tablespaces, and that of the shared catalogs as database 0.</summary>
    public static IEnumerable<DatabaseId> Databases(string root, PgVersion version)
    {
        string ofVersion = RelPath.TablespaceVersionFolder(version);
        return Oids("pg_tblspc")
            .SelectMany(space => Oids(FormattableString.Invariant($"pg_tblspc/{space}/{ofVersion}"))
                .Select(oid => new DatabaseId(space, oid)))
            .Concat(Oids("base").Select(oid => new DatabaseId(RelPath.DefaultSpace, oid)))
            .Append(new DatabaseId(RelPath.GlobalSpace, 0));

        IEnumerable<uint> Oids(string folder) => new DirectoryInfo(System.IO.Path.Combine(root, folder)).EnumerateDirectories()
            .Where(entry => entry.Name.All(char.IsAsciiDigit)).Select(entry => uint.Parse(entry.Name, CultureInfo.InvariantCulture));
    }

    /// <summary>Reads the file page by page. The buffer is reused, so each page is valid only until the next is read.</summary>
    public IEnumerable<(PageKey Key, byte[] Page)> Read()
    {
        using var file = new FileStream(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        var page = new byte[PageRedo.PageSize];
        for (uint block = 0; block < Blocks; block++)
        {
            file.ReadExactly(page);
            yield return (First with { Block = First.Block + block }, page);
        }
    }
}
