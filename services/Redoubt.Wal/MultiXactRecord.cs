using Redoubt.Wal.Redo;

namespace Redoubt.Wal;

/// <summary>Reads the records of multixacts (access/multixact.h), whose member offsets are 64 bits wide since 19.</summary>
internal static class MultiXactRecord
{
    private const int MemberLength = 8;

    /// <summary>Reads an <c>xl_multixact_create</c> up to its members.</summary>
    public static (uint Multi, ulong Offset, int Members) ReadCreate(PgVersion version, ref ByteReader data)
    {
        uint multi = data.UInt32();
        uint offsetOrPadding = data.UInt32();
        ulong offset = version >= PgVersion.Pg19 ? data.UInt64() : offsetOrPadding;
        return (multi, offset, data.Count(MemberLength));
    }

    /// <summary>Reads an <c>xl_multixact_truncate</c>.</summary>
    /// <returns>The oldest multixact and its database, and the pages of members from which and before which files are removed.</returns>
    public static (uint Database, uint Oldest, uint FromPage, uint ToPage) ReadTruncate(PgVersion version, Lsn at, ReadOnlySpan<byte> bytes)
    {
        var data = new ByteReader(at, bytes);
        uint database = data.UInt32();
        if (version < PgVersion.Pg19)
        {
            data.UInt32();
            return (database, data.UInt32(), Slru.MembersPage(at, data.UInt32()), Slru.MembersPage(at, data.UInt32()));
        }

        // The page of the member before the oldest stays, because the oldest may not be written yet.
        return (database, data.UInt32(), 0, Slru.MembersPage(at, Math.Max(data.UInt64(), 1) - 1));
    }
}
