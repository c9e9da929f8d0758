using Redoubt.History.Changes;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Implements <c>--changed-columns</c> for one table with a key. An update can be undone in a later version of its row, provided that the
/// later writers changed only other columns. To prove that, the row is followed back through each version in between. A row with too many
/// writers is in conflict.
/// </summary>
internal sealed class ChangedColumns(Workspace workspace, LaterWrites later, Stage stage)
{
    /// <summary>The most later transactions that are read. Each one starts two servers.</summary>
    public const int MostWriters = 20;

    /// <summary>The condition that the staged row <c>s</c> is an update whose present version was not found.</summary>
    private const string IsLostUpdate = "s.tid IS NULL AND s.present <> s.wanted";

    private readonly string _rows = stage.Changes.Stage;

    /// <summary>
    /// A temporary table with one row for each staged update that is not ruled out yet. <c>newer</c> is the staged row of the next newer
    /// transaction with the same key, if any. <c>seen</c> is the xmin of the later version that was found. <c>version</c> is the xmin back
    /// to which the changed columns are proven untouched; it is NULL once the proof has reached the staged version.
    /// </summary>
    private readonly string _trail = $"pg_temp.redoubt_trail_{stage.Changes.Number}";

    /// <summary>
    /// Builds the trail, follows it back, and merges the proven updates of one row. It runs before the locks, after the stage's rows have
    /// been located.
    /// </summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        var changes = stage.Changes;
        await workspace.JoinAsync(
            $"""
            CREATE TEMPORARY TABLE {_trail} AS
            SELECT s.n, newer, seen, nullif(seen, s.version) AS version FROM (
                SELECT *, lag(n) OVER w AS newer, lag(wanted) OVER w AS newer_texts, lag(origin) OVER w AS newer_xmin FROM {_rows}
                WINDOW w AS (PARTITION BY {Key("(coalesce(present, wanted))")} ORDER BY n)) s,
              LATERAL (SELECT s.newer_xmin, s.newer_texts WHERE s.newer IS NOT NULL
                UNION ALL (SELECT t.xmin::text::int8, {changes.Target.Texts("t")} {changes.Lookup}
                    AND s.newer IS NULL LIMIT 1)) t (seen, texts)
            WHERE s.is_chained AND s.present <> s.wanted AND (s.tid IS NOT NULL OR ({Fits("texts")} AND texts <> s.present))
            """,
            cancellation);
        await WalkAsync(cancellation);

        // The oldest of a row's updates goes first, so that no row is both sides of one merge.
        string pairs = $"""
            SELECT w.n, s.n, {Patched("w.wanted")}, NULL::int8 FROM {_trail} r JOIN {_rows} s USING (n) JOIN {_rows} w ON w.n = r.newer
            WHERE r.version IS NULL AND s.tid IS NULL AND {Fits("w.wanted")}
              AND NOT EXISTS (SELECT FROM {_trail} o JOIN {_rows} x USING (n) WHERE o.newer = s.n AND o.version IS NULL)
            """;
        bool hasPairs = stage.Parts.Count > 1;
        while (hasPairs)
        {
            hasPairs = await stage.MergeAsync(pairs, cancellation) > 0;
        }
    }

    /// <summary>
    /// Makes each proven update expect the present version, and keep that version's values in the other columns. Updates whose proof is
    /// incomplete become conflicts. It runs under the locks, after the stage's rows have been located.
    /// </summary>
    public async Task RebaseAsync(Conflicts conflicts, CancellationToken cancellation)
    {
        await workspace.JoinAsync(
            $"""
            WITH found AS MATERIALIZED (
              SELECT s.n, t.* FROM {_rows} s JOIN {_trail} r USING (n),
                LATERAL (SELECT t.ctid, t.xmin::text::int8, {stage.Changes.Target.Texts("t")}
                    {stage.Changes.Lookup} LIMIT 1) t (tid, seen, texts)
              WHERE {IsLostUpdate} AND r.newer IS NULL AND r.version IS NULL AND r.seen = t.seen AND {Fits("texts")} AND texts <> s.present)
            UPDATE {_rows} s SET tid = f.tid, version = f.seen, present = f.texts, wanted = {Patched("f.texts")}
            FROM found f WHERE f.n = s.n
            """,
            cancellation);
        string isUnproven = $"{IsLostUpdate} AND s.n IN (SELECT n FROM {_trail} WHERE version IS NOT NULL)";
        string reason = $"more than {MostWriters} transactions have written these rows since, and one may have set the same columns";
        await conflicts.AddAsync(new Check(stage.Changes, isUnproven, reason), cancellation);
    }

    /// <summary>
    /// Follows the rows back one writer at a time, the newest first. A row leaves the trail if a writer inserted it anew, or if it had
    /// other values in the changed columns for a while.
    /// </summary>
    private async Task WalkAsync(CancellationToken cancellation)
    {
        for (int left = MostWriters; ; left--)
        {
            var open = await workspace.Session.RowsAsync(
                $"SELECT DISTINCT version FROM {_trail} WHERE version IS NOT NULL LIMIT {left + 1}", row => row.GetInt64(0), cancellation);
            if (open.Count == 0 || open.Count > left)
            {
                return;
            }

            List<(long Xmin, Commit? Writer)> writers = [];
            foreach (long each in open)
            {
                writers.Add((each, await later.WriterAsync(each, cancellation)));
            }

            var (xmin, writer) = writers.MaxBy(each => each.Writer?.End ?? ulong.MaxValue);
            var restored = writer is { Marks: [_, ..] } ? await later.RestoredAsync(writer, stage.Oid, cancellation) : null;
            var earlier = restored ?? (writer is null ? null : await later.ChangesAsync(writer, stage.Oid, cancellation));

            // An equal key does not prove that it is the same row, because one transaction can delete and insert a key, or pass it to
            // another row. So an update chain must link the versions, unless the writer only copied rows.
            bool isCopy = restored is not null || (earlier is not null && LaterWrites.IsRewrite(writer!, earlier));
            string step = earlier is null ? "" : $"""
                UPDATE {_trail} r SET version = nullif(e.origin, s.version) FROM {_rows} s, {earlier.Changes.Stage} e
                WHERE r.version = {xmin} AND s.n = r.n AND {Key("e.wanted")} = {Key("s.present")} AND {Fits("e.wanted")}
                  AND {(isCopy ? "true" : "e.is_chained")};
                """;
            await workspace.JoinAsync($"{step} DELETE FROM {_trail} WHERE version = {xmin}", cancellation);
        }
    }

    /// <summary>The SQL for the key columns' texts in a row's array.</summary>
    private string Key(string texts) =>
        $"ARRAY[{string.Join(", ", stage.Changes.Target.Inputs(stage.Changes.Target.Table.Key).Select(i => $"{texts}[{i + 1}]"))}]::text[]";

    /// <summary>The condition that a row has what the staged row <c>s</c> expects in the columns that it changes.</summary>
    private string Fits(string texts) => $"{texts} = {Mixed(texts, "s.present")}";

    /// <summary>The SQL for a row with the wanted values in the columns that the staged row <c>s</c> changes.</summary>
    private string Patched(string texts) => Mixed(texts, "s.wanted");

    /// <summary>The SQL for a row that takes the columns which <c>s</c> changes from one array, and the rest from the other.</summary>
    private string Mixed(string others, string changed) => "ARRAY[" + string.Join(
        ", ",
        Enumerable.Range(1, stage.Changes.Target.Written.Count)
            .Select(i => $"CASE WHEN s.present[{i}] IS DISTINCT FROM s.wanted[{i}] THEN {changed}[{i}] ELSE {others}[{i}] END"))
            + "]::text[]";
}
