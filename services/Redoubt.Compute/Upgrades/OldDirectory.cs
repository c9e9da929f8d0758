using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Hashing;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// A data directory of the old version on which a stock server can run pg_upgrade's queries. The files that those queries read are fetched
/// whole. Every other file is a hole: an empty placeholder with mode 000, so that an unforeseen read fails instead of returning zeros.
/// </summary>
internal sealed class OldDirectory(ScratchFolder scratch, BootstrapData data, ControlState control)
{
    private const int BatchesAtOnce = 8;
    private readonly ConcurrentDictionary<PageKey, UInt128> _slruPages = [];

    public DataDirectory Files { get; } = new(scratch.Old, control.Version, scratch.Account);

    /// <summary>The files that were not fetched.</summary>
    public List<(PageFile File, (ulong Inode, long Born) Identity)> Holes { get; } = [];

    /// <summary>The <see cref="Hash"/> of each fetched SLRU page, before any server has run.</summary>
    public IReadOnlyDictionary<PageKey, UInt128> SlruPages => _slruPages;

    public long FetchedPages { get; private set; }

    public int MostRelations { get; private set; }

    public static UInt128 Hash(ReadOnlySpan<byte> page) => XxHash128.HashToUInt128(page);

    /// <summary>Writes the directory. Blocks on storage.</summary>
    public void Build(BootstrapReader reader, PageFetcher fetcher, CancellationToken cancellation)
    {
        Files.Recreate();
        Files.Write(data, reader.ReadInitForks(data));
        Files.WriteControl(control, control.MakeShutdownCheckpoint(control.Version, DateTimeOffset.UtcNow));
        LinkTablespaces();

        var catalogs = new CatalogFiles(scratch.Old, control.Version);
        var rest = PageFile.In(scratch.Old, control.Version);
        rest.RemoveAll(file => file.First.Fork == Fork.Main && data.Forks.IsUnlogged(file.First.Rel)); // real data already
        catalogs.ReadClasses(FetchKnown());
        FetchKnown();
        MostRelations = catalogs.MostRelations;
        foreach (var file in rest)
        {
            File.SetUnixFileMode(file.Path, UnixFileMode.None);
            Holes.Add((file, NativeFile.Identity(file.Path)));
        }

        List<PageFile> FetchKnown()
        {
            var known = rest.ToLookup(file => file.First.IsSlru || catalogs.Has(file.First.Rel));
            rest = [.. known[false]];

            // Some are deleted instead: a server runs without free space maps, and pg_upgrade does not carry commit timestamps over.
            var useless = known[true].ToLookup(file => file.First.Fork is Fork.FreeSpaceMap or Fork.SlruCommitTs);
            useless[true].ToList().ForEach(file => File.Delete(file.Path));
            Fetch(useless[false], fetcher, cancellation);
            return [.. useless[false]];
        }
    }

    /// <summary>pg_upgrade 18 cannot upgrade a tablespace that is a folder inside the data directory.</summary>
    private void LinkTablespaces()
    {
        foreach (string oid in data.Tablespaces.Select(oid => oid.ToString(CultureInfo.InvariantCulture)))
        {
            string inside = Path.Combine(scratch.Old, "pg_tblspc", oid), outside = Path.Combine(scratch.Root, $"tablespace-{oid}");
            Directory.Move(inside, outside);
            Directory.CreateSymbolicLink(inside, outside);
        }
    }

    private void Fetch(IEnumerable<PageFile> files, PageFetcher fetcher, CancellationToken cancellation)
    {
        var batches = files.SelectMany(file => Enumerable.Range(0, (int)file.Blocks).Select(block => (File: file, Block: block)))
            .GroupBy(page => fetcher.Router.GroupOf(KeyOf(page))).SelectMany(group => group.Chunk(PageStream.MaxPages)).ToList();
        FetchedPages += batches.Sum(batch => batch.Length);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = BatchesAtOnce, CancellationToken = cancellation };
        try
        {
            Parallel.ForEach(batches, parallel, batch => FetchBatch(batch, fetcher));
        }
        catch (AggregateException e)
        {
            throw new IOException(e.InnerExceptions[0].Message, e);
        }
    }

    private static PageKey KeyOf((PageFile File, int Block) page) =>
        page.File.First with { Block = page.File.First.Block + (uint)page.Block };

    private void FetchBatch((PageFile File, int Block)[] batch, PageFetcher fetcher)
    {
        var keys = Array.ConvertAll(batch, KeyOf);
        byte[] pages = ArrayPool<byte>.Shared.Rent(batch.Length * PageRedo.PageSize);
        fetcher.Get(keys, pages.AsSpan(0, batch.Length * PageRedo.PageSize), waits: true);
        foreach (var ofFile in batch.Index().GroupBy(page => page.Item.File.Path))
        {
            using var file = File.OpenHandle(ofFile.Key, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            foreach (var (i, (_, block)) in ofFile)
            {
                var page = pages.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize);
                RandomAccess.Write(file, page, (long)block * PageRedo.PageSize);
                if (keys[i].IsSlru)
                {
                    _slruPages[keys[i]] = Hash(page);
                }
            }
        }

        ArrayPool<byte>.Shared.Return(pages);
    }
}
