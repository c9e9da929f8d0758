using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Members;

/// <summary>Compares the states of a branch's copies, and stores the state of a closed branch in its folder.</summary>
internal static class BranchStates
{
    /// <summary>The message and its CRC-32C. It is not synced: without it the branch is opened once to find out.</summary>
    private const string FileName = "closed";

    /// <summary>True when a peer has something for a copy: a VDL, WAL that is not void, or a truncation that it obeys.</summary>
    public static bool IsBehind(this BranchState mine, BranchState peer) => peer.TruncationEpoch > 0
        && (peer.GroupVdl > mine.GroupVdl
            || (peer.TruncationEpoch < mine.TruncationEpoch ? Math.Min(peer.Scl, mine.TruncatedAt) : peer.Scl) > mine.Scl
            || (peer.TruncationEpoch > mine.TruncationEpoch && peer.TruncationEpoch >= mine.Epoch));

    /// <summary>True when a holder has a shard of a branch, with its pins and with the WAL that another copy has removed.</summary>
    public static bool Covers(this BranchState holder, BranchState other, Partitions shard) =>
        holder.Sound && Partitions.AllBut(holder.AbsentPartitions).Covers(shard) && holder.PinsLost <= other.PinsLost
        && (other.Pins == 0 || holder.Pins == other.Pins)
        && Math.Min(holder.Scl, holder.GroupVdl) >= (other.LogStart > 0 ? other.LogStart : Math.Min(other.Scl, other.GroupVdl));

    /// <summary>Reads the state that was stored at closing. Returns null if there is none, as after a crash.</summary>
    public static BranchState? Read(IDisk disk, string folder)
    {
        string path = Path.Combine(folder, FileName);
        byte[] bytes = disk.FileExists(path) ? disk.ReadAll(path) : [];
        int length = bytes.Length - sizeof(uint);
        return length > 0 && BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(length)) == Crc32C.Compute(bytes.AsSpan(0, length))
            ? BranchState.Parser.ParseFrom(bytes, 0, length)
            : null;
    }

    public static void Write(IDisk disk, string folder, BranchState state)
    {
        byte[] message = state.ToByteArray(), bytes = [.. message, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(message.Length), Crc32C.Compute(message));
        disk.WriteAll(Path.Combine(folder, FileName), bytes);
    }

    /// <summary>Removes the state file durably. If it survived a crash, it would hide WAL that other copies lack.</summary>
    public static void Remove(IDisk disk, string folder)
    {
        string path = Path.Combine(folder, FileName);
        if (disk.FileExists(path))
        {
            disk.Delete(path);
            disk.SyncFolder(folder);
        }
    }
}
