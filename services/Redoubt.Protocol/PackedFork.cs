using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>A fork's size as five little-endian words: an item of <c>BootstrapChunk.packed_forks</c> and of pgshim's deferred.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct PackedFork(RelFileLocator rel, Fork fork, uint blocks)
{
    public const int Length = 20;

    private readonly uint _tablespace = rel.SpcOid;
    private readonly uint _database = rel.DbOid;
    private readonly uint _relation = rel.RelNumber;
    private readonly uint _fork = (uint)fork;
    private readonly uint _blocks = blocks;

    public RelFileLocator Rel => new(_tablespace, _database, _relation);

    public Fork Fork => (Fork)_fork;

    public uint Blocks => _blocks;

    /// <summary>Orders forks as storage orders its keys: by tablespace, database, relation and fork. The sizes are ignored.</summary>
    public static int Compare(in PackedFork a, in PackedFork b)
    {
        if (a._tablespace != b._tablespace)
        {
            return a._tablespace < b._tablespace ? -1 : 1;
        }

        if (a._database != b._database)
        {
            return a._database < b._database ? -1 : 1;
        }

        if (a._relation != b._relation)
        {
            return a._relation < b._relation ? -1 : 1;
        }

        return (int)a._fork - (int)b._fork;
    }
}
