using System.Buffers.Binary;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>Computes the import items that turn the volume's old data into the directory that pg_upgrade has made.</summary>
internal sealed class DirectoryDifference
{
    private static readonly string[] SmallFiles = ["PG_VERSION", "pg_filenode.map"];
    private readonly string _root;
    private readonly PgVersion _version;
    private readonly BootstrapData _data;
    private readonly OldDirectory _old;
    private readonly ILookup<(RelFileLocator Rel, Fork Fork), PageFile> _files;

    /// <summary>Forks that stay as they are in storage, and SLRUs of which only changed pages are shipped.</summary>
    private readonly HashSet<(RelFileLocator Rel, Fork Fork)> _linked = [], _patched = [];

    /// <summary>Compares the directory with the old one. Nothing is shipped until <see cref="AddTo"/>.</summary>
    /// <exception cref="UpgradeFailedException">A new file is neither readable nor the same fork in storage.</exception>
    public DirectoryDifference(string root, PgVersion from, PgVersion to, BootstrapData data, OldDirectory old)
    {
        (_root, _version, _data, _old) = (root, to, data, old);
        _files = PageFile.In(root, to).ToLookup(file => file.Owner);
        var holes = old.Holes.ToLookup(hole => hole.File.Owner, hole => (hole.File.First, hole.File.Blocks, hole.Identity));
        var unreadable = old.Holes.Select(hole => hole.Identity).ToHashSet();
        foreach (var fork in _files)
        {
            var files = fork.Select(file => (file.First, file.Blocks, Identity: NativeFile.Identity(file.Path))).ToHashSet();
            if (files.SetEquals(holes[fork.Key]))
            {
                _linked.Add(fork.Key);
            }
            else if (files.Any(file => unreadable.Contains(file.Identity)))
            {
                throw new UpgradeFailedException(
                    $"pg_upgrade has moved or resized the files of relation {fork.Key.Rel}; please report it.");
            }
        }

        bool rewritesMultiXacts = from < PgVersion.Pg19 && to >= PgVersion.Pg19; // to 64-bit offsets
        foreach (var slru in old.SlruPages.Keys.GroupBy(key => (key.Rel, key.Fork)))
        {
            var present = _files[slru.Key]
                .SelectMany(file => Enumerable.Range(0, (int)file.Blocks).Select(i => file.First.Block + (uint)i));
            if ((slru.Key.Fork == Fork.SlruXact || !rewritesMultiXacts) && !slru.Select(key => key.Block).Except(present).Any())
            {
                _patched.Add(slru.Key);
            }
        }
    }

    /// <summary>Adds all differences except the control file's counters to an import. It blocks while storage does not keep up.</summary>
    public void AddTo(Importer importer, CancellationToken cancellation)
    {
        AddSmallFiles(importer);
        AddOrigins(importer);
        var forks = _data.Forks.All.ToArray().Select(fork => (fork.Rel, fork.Fork));
        foreach (var (rel, fork) in forks.Where(fork => !_linked.Contains(fork) && !_patched.Contains(fork)))
        {
            importer.DropFork(rel, fork);
        }

        // Storage has only the init fork of an unlogged relation.
        var stored = _files.Where(fork => fork.Key.Fork == Fork.Init || !IsUnlogged(fork.Key.Rel));
        foreach (var files in stored.Where(fork => !_linked.Contains(fork.Key)))
        {
            importer.AddSize(new PageKey(files.Key.Rel, files.Key.Fork, 0), files.Max(file => file.First.Block + file.Blocks));
            bool isPatched = _patched.Contains(files.Key);
            foreach (var (key, page) in files.SelectMany(file => file.Read()))
            {
                bool isNeeded = isPatched
                    ? !_old.SlruPages.TryGetValue(key, out var hash) || hash != OldDirectory.Hash(page)
                    : key.IsSlru || page.AsSpan().ContainsAnyExcept((byte)0);
                if (isNeeded)
                {
                    importer.AddPage(key, page, cancellation);
                }
            }
        }
    }

    /// <summary>Whether a file is one of the agent's own records, rather than a statistics file or their list.</summary>
    private static bool IsRecord(string path) =>
        path.StartsWith(KeptFile.Statistics + ".", StringComparison.Ordinal) && path != KeptStatistics.List;

    private bool IsUnlogged(in RelFileLocator rel) => _files.Contains((rel, Fork.Init));

    private void AddSmallFiles(Importer importer)
    {
        var folders = PageFile.Databases(_root, _version).ToDictionary(id => id, id => RelPath.DatabaseFolder(_version, id));
        var files = folders.Values.SelectMany(folder => SmallFiles.Select(name => $"{folder}/{name}")).Append("PG_VERSION")
            .Where(path => File.Exists(Path.Combine(_root, path))).ToHashSet();
        foreach (string path in _data.Files.Select(file => file.Path).Distinct().Where(path => !IsRecord(path) && !files.Contains(path)))
        {
            importer.DropFile(path);
        }

        foreach (string path in files)
        {
            importer.AddFile(path, File.ReadAllBytes(Path.Combine(_root, path)));
        }

        // Storage lists a database only under its default tablespace, which is the one whose folder has PG_VERSION.
        var databases = folders.Where(folder => files.Contains($"{folder.Value}/PG_VERSION")).Select(folder => folder.Key).ToList();
        _data.Databases.Select(row => new DatabaseId(row.SpcOid, row.Oid)).Except(databases).ToList().ForEach(importer.DropDatabase);
        databases.ForEach(importer.AddDatabase);
    }

    /// <summary>Subscriptions get other origins. The file (origin.c) has 4 bytes, 16 for each origin, and a CRC.</summary>
    private void AddOrigins(Importer importer)
    {
        _data.Origins.ForEach(origin => importer.AddOrigin(origin.Origin, 0));
        string path = Path.Combine(_root, "pg_logical", "replorigin_checkpoint");
        byte[] file = File.Exists(path) ? File.ReadAllBytes(path) : [];
        for (int at = 4; at + 16 + 4 <= file.Length; at += 16)
        {
            importer.AddOrigin(
                BinaryPrimitives.ReadUInt16LittleEndian(file.AsSpan(at)), BinaryPrimitives.ReadUInt64LittleEndian(file.AsSpan(at + 8)));
        }
    }
}
