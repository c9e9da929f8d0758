using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Compute.Unlogged;

/// <summary>
/// Describes the pages of unlogged relations that a clean stop has saved to storage: each fork's size, and a hash of each chunk. It is
/// stored with the statistics, and like them is valid only while that stop's checkpoint is the WAL's last record.
/// </summary>
/// <param name="Volume">The volume that stopped. A branch or a restored copy has another.</param>
/// <param name="IsComplete">Storage has every page. Otherwise the list only spares the same directory's next stop some work.</param>
/// <param name="UnloggedLsn">From <c>pg_control</c>. GiST would miss page splits if it went back.</param>
/// <param name="Generation">pgshim's name for these contents, which the gateways' sessions know.</param>
/// <param name="Forks">By the key of their first page.</param>
internal sealed record UnloggedList(
    string Volume, bool IsComplete, ulong UnloggedLsn, byte[] Generation, IReadOnlyDictionary<PageKey, StoredFork> Forks)
{
    /// <summary>In a subfolder: release 0.4.0 restores it as a statistics file, and must not keep it again at its own stop.</summary>
    public const string Name = "unlogged/list";

    private const int Format = 1;

    /// <exception cref="InvalidOperationException">It is of a newer release.</exception>
    public static UnloggedList Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        if (reader.ReadInt32() != Format)
        {
            throw new InvalidOperationException(
                "The unlogged tables were saved in a format that this release does not know; use the release that saved them.");
        }

        var forks = new Dictionary<PageKey, StoredFork>();
        var list = new UnloggedList(
            reader.ReadString(), reader.ReadBoolean(), reader.ReadUInt64(), reader.ReadBytes(reader.ReadInt32()), forks);
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            var key = PageKey.Read(reader.ReadBytes(PageKey.EncodedLength));
            uint blocks = reader.ReadUInt32();
            var hashes = new UInt128[StoredFork.ChunksOf(blocks)];
            reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(hashes.AsSpan()));
            forks.Add(key, new StoredFork(blocks, hashes));
        }

        return list;
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Format);
        writer.Write(Volume);
        writer.Write(IsComplete);
        writer.Write(UnloggedLsn);
        writer.Write(Generation.Length);
        writer.Write(Generation);
        writer.Write(Forks.Count);
        byte[] encoded = new byte[PageKey.EncodedLength];
        foreach (var (key, fork) in Forks)
        {
            key.Write(encoded);
            writer.Write(encoded);
            writer.Write(fork.Blocks);
            writer.Write(MemoryMarshal.AsBytes(fork.Hashes.AsSpan()));
        }

        return bytes.ToArray();
    }
}
