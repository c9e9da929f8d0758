using System.Text;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Reads the rows of a bootstrap that grow with the number of tables. It skips what the request leaves out.</summary>
internal sealed class BootstrapRows(PageStore store, GetBootstrapRequest request)
{
    private const int DatabasePrefix = 9;
    private const int RelationPrefix = 13;
    private const int KeyLength = 22;
    private const string StatisticsList = KeptFile.Statistics + ".list";

    private static readonly byte[] Statistics = [StoreKeys.SmallFile, .. Encoding.UTF8.GetBytes(KeptFile.Statistics)];

    /// <summary>Visits the size of each fork that exists at the read point, in ascending order.</summary>
    public void ForEachFork(Action<PackedFork> visit)
    {
        using var rows = store.NewIterator();
        foreach (byte[] prefix in ForkPrefixes())
        {
            NewestVersions.ForEach(rows, prefix, request.ReadPoint, (key, value) =>
            {
                if (PageStore.DecodeSize(value) is { } blocks)
                {
                    var (rel, fork, _) = StoreKeys.ReadFork(key);
                    visit(new PackedFork(rel, (Fork)fork, blocks));
                }
            });
        }
    }

    /// <summary>Every relation that was created within the history has rows here, so the applier is asked which can matter.</summary>
    public void ForEachUndecided(Applier applier, Action<UndecidedFile> visit)
    {
        if (request.OmitsUndecided)
        {
            return;
        }

        using var rows = store.NewIterator();
        foreach (byte[] prefix in applier.UndecidedAt(store, request.ReadPoint) ?? [[]])
        {
            NewestVersions.ForEach(rows, [StoreKeys.Undecided, .. prefix], request.ReadPoint, (key, value) =>
            {
                if (value[0] == 1)
                {
                    visit(ApplyBatch.ReadUndecided(key[1..], value));
                }
            });
        }
    }

    /// <summary>Reads one version of each file: every clean stop adds a version of the statistics, which can be megabytes.</summary>
    public void ForEachFile(Action<string, ReadOnlyMemory<byte>> visit)
    {
        _ = store.Newest(StoreKeys.SmallFile, StoreKeys.PathName(StatisticsList), request.ReadPoint, out ulong keptAt);
        bool omitsStatistics = keptAt < request.StatisticsSince;
        using var rows = store.NewIterator(scan: true);
        rows.Seek([StoreKeys.SmallFile]);
        while (rows.Valid() && rows.GetKeySpan() is [StoreKeys.SmallFile, ..] key)
        {
            // The parts of statistics are in subfolders. The volume's records beside them, such as its isolation, are always needed.
            if (omitsStatistics && key.StartsWith(Statistics)
                && key[Statistics.Length..^sizeof(ulong)].IndexOf((byte)'/') is > 0 and int end)
            {
                rows.Seek([.. key[..(Statistics.Length + end + 1)], byte.MaxValue]);
                continue;
            }

            byte[] name = key[1..^sizeof(ulong)].ToArray();
            string path = Encoding.UTF8.GetString(name.AsSpan(..^1));
            if (!(omitsStatistics && path == StatisticsList)
                && store.Newest(StoreKeys.SmallFile, name, request.ReadPoint, out _) is [1, ..] value)
            {
                visit(path, value.AsMemory(1));
            }

            rows.Seek(StoreKeys.Versioned(StoreKeys.SmallFile, name, ulong.MaxValue));
        }

        PageStore.Check(rows);
    }

    private List<byte[]> ForkPrefixes()
    {
        if (request.OnlyRelations.Count == 0)
        {
            return [[StoreKeys.ForkSize]];
        }

        // The SLRUs and the shared catalogs, which have no database, are always included.
        List<byte[]> prefixes =
        [
            Prefix(default, DatabasePrefix),
            Prefix(new RelFileLocator(RelPath.GlobalSpace, 0, 0), DatabasePrefix),
            .. request.OnlyRelations.Where(named => named.Db != 0).Select(named => new RelFileLocator(named.Spc, named.Db, named.Rel))
                .Distinct().Select(rel => Prefix(rel, RelationPrefix)),
        ];
        prefixes.Sort((a, b) => a.AsSpan().SequenceCompareTo(b));
        return prefixes;
    }

    private static byte[] Prefix(RelFileLocator rel, int length)
    {
        Span<byte> key = stackalloc byte[KeyLength];
        StoreKeys.WriteFork(key, StoreKeys.ForkSize, rel, 0, 0);
        return key[..length].ToArray();
    }
}
