namespace Redoubt.Wal.Redo;

/// <summary>Shape of the SLRUs' pages: access/transam/clog.c, commit_ts.c, multixact.c. None of them has a page header.</summary>
internal static class Slru
{
    /// <summary><c>TRANSACTION_STATUS_COMMITTED</c>.</summary>
    public const byte Committed = 0x01;

    /// <summary><c>TRANSACTION_STATUS_ABORTED</c>.</summary>
    public const byte Aborted = 0x02;

    /// <summary><c>CLOG_XACTS_PER_PAGE</c>: two bits each.</summary>
    public const uint XidsPerClogPage = PageRedo.PageSize * 4;

    /// <summary><c>SizeOfCommitTimestampEntry</c>: 8 bytes time, 2 bytes origin.</summary>
    public const int CommitTsEntryLength = 10;

    /// <summary><c>COMMIT_TS_XACTS_PER_PAGE</c>.</summary>
    public const uint XidsPerCommitTsPage = PageRedo.PageSize / CommitTsEntryLength;

    /// <summary><c>MULTIXACT_MEMBERGROUP_SIZE</c>: 4 bytes of flags, then 4 xids.</summary>
    public const int MemberGroupLength = 20;

    /// <summary><c>MULTIXACT_MEMBERS_PER_PAGE</c>.</summary>
    public const uint MembersPerPage = PageRedo.PageSize / MemberGroupLength * 4;

    /// <summary>Pages of members that a <see cref="PageKey"/> can name: whole files, whose end is a 32-bit number too.</summary>
    public const uint MostMembersPages = uint.MaxValue / RelPath.SlruPagesPerFile * RelPath.SlruPagesPerFile;

    /// <summary><c>MULTIXACT_OFFSETS_PER_PAGE</c>.</summary>
    public static uint OffsetsPerPage(PgVersion version) => (uint)(PageRedo.PageSize / VersionFormat.Of(version).MultiXactOffsetSize);

    /// <summary><c>MXOffsetToMemberPage</c>.</summary>
    /// <exception cref="WalFormatException">The page is beyond <see cref="MostMembersPages"/>.</exception>
    public static uint MembersPage(Lsn at, ulong offset) =>
        offset / MembersPerPage < MostMembersPages ? (uint)(offset / MembersPerPage) : throw TooManyMembers(at);

    public static WalFormatException TooManyMembers(Lsn at) => new(
        at, "The database has used the 7 trillion multixact members that a volume can number; copy its rows into a new cluster.");
}
