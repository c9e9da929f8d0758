using Redoubt.Compute.Cache;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Everything small that a data directory needs at one LSN, put together from all groups.</summary>
public sealed class BootstrapData
{
    /// <summary><see cref="ControlState.Encode"/>; empty until group 0's first chunk.</summary>
    public ReadOnlyMemory<byte> Control { get; private set; }

    /// <summary>Number of blocks of every fork and SLRU: the largest any group knows.</summary>
    internal ForkSizes Forks { get; set; } = ForkSizes.Empty;

    /// <summary>Storage was asked for some relations only, so no directory can be built from this.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Of every SLRU, its files in which a page is left.</summary>
    public Dictionary<Fork, SortedSet<uint>> SlruFiles { get; } = [];

    public List<(string Path, ReadOnlyMemory<byte> Contents)> Files { get; } = [];

    public HashSet<(uint Oid, uint SpcOid)> Databases { get; } = [];

    public HashSet<uint> Tablespaces { get; } = [];

    public List<(ulong FullXid, ReadOnlyMemory<byte> State)> Prepared { get; } = [];

    public List<(ushort Origin, ulong RemoteLsn)> Origins { get; } = [];

    /// <summary>Relations, and databases as relation 0, whose transaction had neither ended nor been prepared.</summary>
    public List<(RelFileLocator Rel, uint Xid)> Undecided { get; } = [];

    /// <summary>Leaves out what is gone: relations, and databases as relation 0.</summary>
    public void Remove(IReadOnlySet<RelFileLocator> gone)
    {
        Forks = Forks.Where(f => !gone.Contains(f.Rel) && !gone.Contains(new RelFileLocator(f.Rel.Database, 0)));
        foreach (var database in gone.Where(r => r.RelNumber == 0).Select(r => r.Database))
        {
            Databases.Remove((database.DbOid, database.SpcOid));
            string folder = RelPath.DatabaseFolder(ControlState.Decode(Control.Span).Version, database) + "/";
            Files.RemoveAll(f => f.Path.StartsWith(folder, StringComparison.Ordinal));
        }
    }

    /// <summary>Adds what one group said.</summary>
    public void Add(IReadOnlyList<BootstrapChunk> chunks)
    {
        using var packed = new MemoryStream(chunks.Sum(chunk => chunk.PackedForks.Length));
        var unpacked = new List<PackedFork>();
        foreach (var chunk in chunks)
        {
            if (!chunk.Control.IsEmpty)
            {
                Control = chunk.Control.Memory;
            }

            packed.Write(chunk.PackedForks.Span);
            foreach (var fork in chunk.Forks)
            {
                unpacked.Add(new PackedFork(new RelFileLocator(fork.Spc, fork.Db, fork.Rel), (Fork)fork.Fork, fork.Blocks));
                if (fork.SlruFiles.Count > 0)
                {
                    SlruFiles.TryAdd((Fork)fork.Fork, []);
                    SlruFiles[(Fork)fork.Fork].UnionWith(fork.SlruFiles);
                }
            }

            Files.AddRange(chunk.Files.Select(f => (f.Path, f.Contents.Memory)));
            foreach (var database in chunk.Databases)
            {
                Databases.Add((database.Oid, database.Spc));
            }

            Tablespaces.UnionWith(chunk.Tablespaces.Select(t => t.Oid));

            Prepared.AddRange(chunk.Prepared.Select(p => (p.FullXid, p.State.Memory)));
            Undecided.AddRange(chunk.Undecided.Select(u => (new RelFileLocator(u.Spc, u.Db, u.Rel), u.Xid)));
            Origins.AddRange(chunk.Origins.Select(o => ((ushort)o.Origin, o.RemoteLsn)));
        }

        Forks = Forks.Union(new ForkSizes(packed.GetBuffer()).Union(ForkSizes.Of(unpacked)));
    }
}
