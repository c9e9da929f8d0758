using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Wal;

/// <summary>
/// A small file of PostgreSQL's of which its log knows nothing, and which must outlive the compute all the same: pgshim puts it into a record
/// <c>XLOG_NOOP</c>, which PostgreSQL skips (kept_files.c, <c>struct kept_file</c>).
/// </summary>
public static class KeptFile
{
    /// <summary>Folder of the replication slots.</summary>
    public const string Slots = "pg_replslot/";

    /// <summary>Folder of what logical decoding must know of transactions that ran where it begins again.</summary>
    public const string Snapshots = "pg_logical/snapshots/";

    /// <summary>Folder of where the rows of rewritten catalogues went.</summary>
    public const string Mappings = "pg_logical/mappings/";

    /// <summary>Folder of what PostgreSQL counted, which it writes when it ends cleanly.</summary>
    public const string Statistics = "pg_stat/";

    internal const byte Noop = 0x20; // XLOG_NOOP, catalog/pg_control.h

    private const int HeaderLength = 16;
    private const int RestartAt = 96;
    private const int InvalidatedAt = 104;
    private const int ChecksumAt = 4;
    private const uint WalRemoved = 1; // RS_INVAL_WAL_REMOVED, replication/slot.h

    private static ReadOnlySpan<byte> Magic => "RDBTFILE"u8;

    /// <summary>True for the files that are kept so.</summary>
    public static bool Is(string path) => IsOfSlots(path) || path.StartsWith(Statistics, StringComparison.Ordinal);

    /// <summary>True for those that replication slots need.</summary>
    public static bool IsOfSlots(string path) =>
        path.StartsWith(Slots, StringComparison.Ordinal) || path.StartsWith(Snapshots, StringComparison.Ordinal) || path.StartsWith(Mappings, StringComparison.Ordinal);

    /// <summary>The slot whose state a file is; null: it is none.</summary>
    public static string? SlotOf(string path) =>
        path.StartsWith(Slots, StringComparison.Ordinal) && path.EndsWith("/state", StringComparison.Ordinal) ? path[Slots.Length..^"/state".Length] : null;

    /// <summary>The file with a slot's state.</summary>
    public static string PathOfSlot(string slot) => $"{Slots}{slot}/state";

    /// <summary>True for what PostgreSQL takes as the name of a slot (<c>ReplicationSlotValidateName</c>, slot.c).</summary>
    public static bool IsSlotName(string name) =>
        name.Length is > 0 and < 64 && name.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '_');

    /// <summary>From where on a slot needs the log.</summary>
    /// <param name="state">Its file (<c>ReplicationSlotOnDisk</c>, slot.c).</param>
    /// <returns>Invalid when it needs none: it is new, or PostgreSQL has given it up.</returns>
    public static Lsn RestartOf(ReadOnlySpan<byte> state) =>
        state.Length < InvalidatedAt + 4 || BinaryPrimitives.ReadUInt32LittleEndian(state[InvalidatedAt..]) != 0
            ? Lsn.Invalid
            : new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(state[RestartAt..]));

    /// <summary>Whether a slot's state or a catalog snapshot has its checksum. Both formats begin alike (slot.c, snapbuild.c).</summary>
    public static bool IsIntact(ReadOnlySpan<byte> file) => file.Length > ChecksumAt + sizeof(uint)
        && BinaryPrimitives.ReadUInt32LittleEndian(file[ChecksumAt..]) == ChecksumOf(file);

    /// <summary>A slot's file as PostgreSQL saves it when the slot's WAL is removed (<c>InvalidatePossiblyObsoleteSlot</c>).</summary>
    public static byte[] Invalidated(ReadOnlySpan<byte> state)
    {
        byte[] lost = state.ToArray();
        BinaryPrimitives.WriteUInt64LittleEndian(lost.AsSpan(RestartAt), 0);
        BinaryPrimitives.WriteUInt32LittleEndian(lost.AsSpan(InvalidatedAt), WalRemoved);
        BinaryPrimitives.WriteUInt32LittleEndian(lost.AsSpan(ChecksumAt), ChecksumOf(lost));
        return lost;
    }

    /// <summary>The record by which a file is gone.</summary>
    /// <param name="control">State at the end of the log, which it continues.</param>
    /// <param name="path">Relative to the data directory.</param>
    public static MadeRecord Gone(ControlState control, string path) => Make(control, path, [], exists: false);

    /// <summary>The record by which a file is as <paramref name="contents"/> says.</summary>
    /// <inheritdoc cref="Gone"/>
    public static MadeRecord Here(ControlState control, string path, ReadOnlySpan<byte> contents) => Make(control, path, contents, exists: true);

    /// <summary>Whether a record gives the file at an ASCII path new contents.</summary>
    public static bool Sets(scoped in WalRecord record, string path, out ReadOnlySpan<byte> contents)
    {
        contents = default;
        if (record.Rmgr != RmgrId.Xlog || (record.Info & 0xF0) != Noop)
        {
            return false;
        }

        RecordParts.Parse(record, out RecordParts parts);
        return TryRead(record.Bytes[^parts.MainData.Length..], out var name, out contents, out bool exists)
            && exists && Ascii.Equals(name, path);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> file) => Crc32C.Compute(file[(ChecksumAt + sizeof(uint))..]);

    private static MadeRecord Make(ControlState control, string path, ReadOnlySpan<byte> contents, bool exists) =>
        control.MakeRecord(RmgrId.Xlog, Noop, xid: 0, Encode(path, contents, exists));

    /// <summary>The data of a file's record.</summary>
    public static byte[] Encode(string path, ReadOnlySpan<byte> contents, bool exists = true)
    {
        byte[] name = Encoding.UTF8.GetBytes(path), data = new byte[HeaderLength + name.Length + contents.Length];
        Magic.CopyTo(data);
        BinaryPrimitives.WriteUInt16LittleEndian(data.AsSpan(8), exists ? (ushort)1 : (ushort)0);
        BinaryPrimitives.WriteUInt16LittleEndian(data.AsSpan(10), (ushort)name.Length);
        BinaryPrimitives.WriteInt32LittleEndian(data.AsSpan(12), contents.Length);
        name.CopyTo(data, HeaderLength);
        contents.CopyTo(data.AsSpan(HeaderLength + name.Length));
        return data;
    }

    /// <summary>Reads the data of a record <c>XLOG_NOOP</c>.</summary>
    /// <param name="data">Main data.</param>
    /// <param name="path">Relative to the data directory.</param>
    /// <param name="contents">All of the file.</param>
    /// <param name="exists">False: it is gone.</param>
    /// <returns>False when it is no file.</returns>
    internal static bool TryRead(ReadOnlySpan<byte> data, out ReadOnlySpan<byte> path, out ReadOnlySpan<byte> contents, out bool exists)
    {
        path = contents = default;
        exists = false;
        if (data.Length < HeaderLength || !data.StartsWith(Magic))
        {
            return false;
        }

        int length = BinaryPrimitives.ReadUInt16LittleEndian(data[10..]);
        exists = BinaryPrimitives.ReadUInt16LittleEndian(data[8..]) != 0;
        if (data.Length < HeaderLength + length || !Is(Encoding.UTF8.GetString(data.Slice(HeaderLength, length))))
        {
            return false;
        }

        path = data.Slice(HeaderLength, length);
        contents = data[(HeaderLength + length)..];
        return true;
    }
}
