namespace Redoubt.History.Changes;

/// <summary>
/// The numbers with which an undo or a recovery describes itself in transactional WAL messages (docs/internals/history.md). Storage keeps
/// them with the commit, and finds a commit by any of them. The two highest bits give the kind; 0 is the XID of an undone transaction.
/// </summary>
internal static class Mark
{
    public const string Prefix = "redoubt.undo";

    /// <summary>The undo has skipped no row.</summary>
    public const ulong Whole = Kind;

    private const ulong Kind = 3UL << 62, Point = 1UL << 62, Table = 2UL << 62;

    public static bool IsXid(ulong mark) => (mark & Kind) == 0;

    /// <summary>A recovery has replaced the rows of this table or partition.</summary>
    public static ulong Replaced(uint table) => Table | table;

    /// <summary>A recovery took its rows from this LSN; 0: from a state of another volume.</summary>
    public static ulong From(ulong lsn) => Point | lsn;

    /// <summary>The LSN in a recovery's <see cref="From"/> mark, or 0.</summary>
    public static ulong SourceOf(Commit recovery) => recovery.Marks.FirstOrDefault(mark => (mark & Kind) == Point) & ~Kind;

    /// <summary>The SQL that writes marks, to follow SELECT or PERFORM.</summary>
    public static string Call(IEnumerable<ulong> marks) =>
        $"pg_catalog.pg_logical_emit_message(true, '{Prefix}', m) FROM pg_catalog.unnest('{{{string.Join(',', marks)}}}'::text[]) m";
}
