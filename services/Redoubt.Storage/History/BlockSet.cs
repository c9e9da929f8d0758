using System.Numerics;
using System.Runtime.InteropServices;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>A set of changed blocks of main forks, as a bitmap in 64-bit words. Its message leaves out shared catalogs.</summary>
internal sealed class BlockSet
{
    /// <summary><c>MaxBlockNumber</c> (storage/block.h).</summary>
    private const uint LastBlock = 0xFFFFFFFE;

    private readonly Dictionary<(RelFileLocator File, uint Word), ulong> _words = [];
    private readonly Dictionary<RelFileLocator, uint> _tails = [];
    private readonly HashSet<uint> _whole = [];

    public void Add(RelFileLocator file, uint block) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_words, (file, block / 64), out _) |= 1UL << (int)(block % 64);

    /// <summary>Adds a block of a file and all blocks after it.</summary>
    public void AddFrom(RelFileLocator file, uint block) => _tails[file] = Math.Min(block, _tails.GetValueOrDefault(file, LastBlock - 1));

    public void AddDatabase(uint oid) => _whole.Add(oid);

    public ChangedBlocksReply ToMessage()
    {
        var reply = new ChangedBlocksReply { WholeDatabases = { _whole.Where(oid => oid != 0) } };
        foreach (var words in _words.Where(word => word.Key.File.DbOid != 0).GroupBy(word => word.Key.File))
        {
            var file = new FileBlocks { File = words.Key.ToMessage() };
            foreach (var ((_, word), bits) in words.OrderBy(word => word.Key.Word))
            {
                for (ulong rest = bits; rest != 0; rest &= rest - 1)
                {
                    Append(file, (word * 64) + (uint)BitOperations.TrailingZeroCount(rest));
                }
            }

            reply.Files.Add(file);
        }

        reply.Files.AddRange(_tails.Where(tail => tail.Key.DbOid != 0).Select(
            tail => new FileBlocks { File = tail.Key.ToMessage(), Firsts = { tail.Value }, Counts = { LastBlock - tail.Value } }));
        return reply;
    }

    private static void Append(FileBlocks file, uint block)
    {
        if (file.Firsts.Count > 0 && file.Firsts[^1] + file.Counts[^1] == block)
        {
            file.Counts[^1]++;
            return;
        }

        file.Firsts.Add(block);
        file.Counts.Add(1);
    }
}
