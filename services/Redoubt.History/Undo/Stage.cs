using Redoubt.History.Rows;
using Redoubt.History.Scripts;

namespace Redoubt.History.Undo;

/// <summary>
/// The staged inverse of what some transactions did to one table. A version of a row is its <c>xmin</c> with its values. Intervals are
/// staged newest first, and a row that wants the version which an older row needs takes that one's place.
/// </summary>
internal sealed class Stage(Workspace workspace, TableChanges changes, TablePair pair)
{
    public TableChanges Changes => changes;

    public uint Oid => changes.Target.Table.Oid;

    /// <summary>The table in the two states of the interval that was staged last.</summary>
    public TablePair Pair { get; set; } = pair;

    /// <summary>For each interval that has rows, the range of their numbers in the stage.</summary>
    public List<(long After, long UpTo)> Parts { get; } = [];

    /// <summary>For a FROM clause: the rows of the last of <see cref="Parts"/>.</summary>
    public string LastPart => $"(SELECT * FROM {changes.Stage} WHERE n > {Parts[^1].After})";

    /// <summary>Merges the rows of one part into the newer rows that lead to them.</summary>
    public Task ComposeAsync((long After, long UpTo) part, CancellationToken cancellation) => part.After == 0
        ? Task.CompletedTask
        : MergeAsync(
            $"""
            SELECT w.n, o.n, o.wanted, o.origin
            FROM (SELECT *, row_number() OVER (PARTITION BY origin, wanted ORDER BY n) AS k FROM {changes.Stage}
                WHERE n <= {part.After} AND origin IN (SELECT version FROM {changes.Stage} WHERE n > {part.After})) w
              JOIN (SELECT *, row_number() OVER (PARTITION BY version, present ORDER BY n) AS k FROM {changes.Stage}
                WHERE n > {part.After} AND n <= {part.UpTo}) o ON (w.origin, w.wanted, w.k) = (o.version, o.present, o.k)
            """,
            cancellation);

    /// <param name="pairs">Selects the numbers of the row that stays and of the one that goes, then its new wanted and origin.</param>
    /// <returns>The number of pairs.</returns>
    public Task<int> MergeAsync(string pairs, CancellationToken cancellation) => workspace.JoinAsync(
        $"""
        WITH pairs (n, old, wanted, origin) AS ({pairs}),
        gone AS (DELETE FROM {changes.Stage} WHERE n IN (SELECT old FROM pairs)),
        linked AS (INSERT INTO {RowVersions.Links} SELECT {changes.Number}, n, {changes.Number}, old FROM pairs)
        UPDATE {changes.Stage} s SET wanted = p.wanted, origin = p.origin, is_chained = s.is_chained AND o.is_chained
        FROM pairs p JOIN {changes.Stage} o ON o.n = p.old WHERE s.n = p.n
        """,
        cancellation);

    /// <summary>
    /// The SQL condition that the staged row <c>s</c> needs no write, because it already has the wanted values. Without a key, it does not
    /// hold if a changed row has the same version and values, because only finding both proves that the changed one is still there.
    /// </summary>
    public string IsUnchanged() => "s.present = s.wanted" + (changes.IsKeyed ? "" : $"""
         AND NOT EXISTS (SELECT FROM {changes.Stage} o
          WHERE (o.version, o.present) = (s.version, s.present) AND o.wanted IS DISTINCT FROM o.present)
        """);

    /// <summary>Removes the rows that need no write, and counts the others.</summary>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        await workspace.JoinAsync(
            $"DELETE FROM {changes.Stage} WHERE present IS NULL AND wanted IS NULL; DELETE FROM {changes.Stage} s WHERE {IsUnchanged()}",
            cancellation);
        await changes.RecountAsync(workspace.Session, cancellation);
    }
}
