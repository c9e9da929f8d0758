using Redoubt.History.Changes;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Finds the staged rows that are <em>lost</em> only because their version has moved or was copied (decision 0248). Any row with the same
/// values is a <em>candidate</em>. Its <c>xmin</c> is followed back through undos, recoveries and rewrites. If that ends at the staged
/// version, the candidate is the same row, and the stage expects the candidate instead.
/// </summary>
internal sealed class Lineage(Workspace workspace, LaterWrites later, Stage stage)
{
    /// <summary>
    /// The temporary table of candidates. <c>seen</c> is a candidate's own xmin, and <c>version</c> is the xmin of the oldest version that
    /// it is proven to be a copy of.
    /// </summary>
    private const string Candidates = "pg_temp.redoubt_candidates";

    /// <summary>
    /// The tuple ID of a candidate that is not in the table, because a newer one of the undone transactions has removed it.
    /// </summary>
    private const string Nowhere = "'(0,0)'::tid";

    /// <summary>
    /// The most distinct xmins that are followed, because each is looked up in the log. The rows of others stay in conflict.
    /// </summary>
    private const int MostWriters = 1000;

    /// <summary>A subquery for the staged rows whose present version was not found.</summary>
    private readonly string _lost = $"(SELECT * FROM {stage.Changes.Stage} WHERE present IS NOT NULL AND tid IS NULL)";

    /// <summary>
    /// Traces all lost rows of the stage, whose rows must have been located. It runs before the locks, because it may read the whole table
    /// and past states.
    /// </summary>
    public async Task TraceAsync(CancellationToken cancellation)
    {
        await FindCandidatesAsync(cancellation);
        while (await AdoptAsync(cancellation) is [_, ..] open)
        {
            List<(long Xmin, Commit Writer)> writers = [];
            foreach (long xmin in open)
            {
                if (await later.WriterAsync(xmin, cancellation) is { } writer)
                {
                    writers.Add((xmin, writer));
                }
            }

            // Step back through one writer per round, the newest first, so that all rows of an older writer are counted together. The
            // candidates that cannot be followed further are then deleted.
            var ended = open.Except(writers.Select(each => each.Xmin)).ToList();
            foreach (var (xmin, writer) in writers.OrderByDescending(each => each.Writer.End))
            {
                ended.Add(xmin);
                if (await later.CopiedAsync(writer, xmin, stage.Oid, cancellation) is { } sources)
                {
                    await StepBackAsync(xmin, sources, cancellation);
                    break;
                }
            }

            await workspace.Session.ExecuteAsync($"DELETE FROM {Candidates} WHERE version = ANY ($1)", cancellation, ended.ToArray());
        }

        await workspace.Session.ExecuteAsync($"DROP TABLE {Candidates}", cancellation);
        foreach (var part in stage.Parts)
        {
            await stage.ComposeAsync(part, cancellation);
        }
    }

    /// <summary>
    /// Fills the table of candidates: the table's rows, and the versions that newer transactions of the series have removed, if they equal
    /// a lost row. Beyond exact matches, only the xmins with the most rows are kept.
    /// </summary>
    private async Task FindCandidatesAsync(CancellationToken cancellation)
    {
        var changes = stage.Changes;
        string row = $"t.ctid AS tid, t.xmin::text::int8 AS seen, {changes.Target.Texts("t")} AS texts";
        string present = changes.IsKeyed
            ? $"SELECT t.* FROM {_lost} s, LATERAL (SELECT {row} {changes.Lookup} LIMIT 1) t WHERE texts = s.present"
            : $"""
              SELECT * FROM (SELECT {row} FROM {changes.Target.Rows} t) t WHERE texts IN (SELECT present COLLATE "C" FROM {_lost} s)
              """;
        await workspace.JoinAsync(
            $"""
            CREATE TEMPORARY TABLE {Candidates} (id bigint, tid tid, seen bigint, version bigint, texts text[]);
            INSERT INTO {Candidates} SELECT row_number() OVER (), tid, seen, seen, texts FROM (
              SELECT DISTINCT * FROM ({present}) p WHERE NOT EXISTS (SELECT FROM {changes.Stage} o WHERE o.tid = p.tid)
              UNION ALL
              SELECT {Nowhere}, origin, wanted FROM {changes.Stage}
              WHERE n <= {stage.Parts[^1].After} AND wanted IN (SELECT present FROM {_lost} s)) c;
            DELETE FROM {Candidates} WHERE seen IN (SELECT seen FROM {Candidates} EXCEPT SELECT version FROM {_lost} s
              EXCEPT (SELECT seen FROM {Candidates} GROUP BY seen ORDER BY count(*) DESC, seen DESC LIMIT {MostWriters}))
            """,
            cancellation);
    }

    /// <summary>Matches each lost row with a separate candidate that is proven to stand for it.</summary>
    /// <returns>The versions of the candidates that may still be needed.</returns>
    private async Task<List<long>> AdoptAsync(CancellationToken cancellation)
    {
        await workspace.JoinAsync(
            $"""
            WITH pairs AS (
              SELECT s.n, c.id, c.tid, c.seen
              FROM (SELECT *, row_number() OVER (PARTITION BY version, present ORDER BY n) AS k FROM {_lost} s) s
                JOIN (SELECT *, row_number() OVER (PARTITION BY version, texts ORDER BY tid) AS k FROM {Candidates}) c
                ON (s.version, s.present, s.k) = (c.version, c.texts, c.k)),
            taken AS (DELETE FROM {Candidates} WHERE id IN (SELECT id FROM pairs))
            UPDATE {stage.Changes.Stage} s SET tid = p.tid, version = p.seen FROM pairs p WHERE s.n = p.n;
            DELETE FROM {Candidates} c WHERE NOT EXISTS (SELECT FROM {_lost} s WHERE s.present = c.texts)
            """,
            cancellation);
        return await workspace.Session.RowsAsync($"SELECT DISTINCT version FROM {Candidates}", row => row.GetInt64(0), cancellation);
    }

    /// <summary>
    /// Replaces the version <paramref name="xmin"/> of candidates with the origin that the query <paramref name="sources"/> gives for their
    /// values. Equal copies of different versions cannot be told apart, so those count only if the table still has them all.
    /// </summary>
    private Task<int> StepBackAsync(long xmin, string sources, CancellationToken cancellation) => workspace.JoinAsync(
        $"""
        UPDATE {Candidates} t SET version = o.origin
        FROM (SELECT id, texts, row_number() OVER w AS k, count(*) OVER w AS copies, bool_and(tid <> {Nowhere}) OVER w AS are_present
            FROM {Candidates} WHERE version = {xmin} WINDOW w AS (PARTITION BY texts)) c
          JOIN (SELECT *, row_number() OVER w AS k, count(*) OVER w AS copies, min(origin) OVER w = max(origin) OVER w AS alike
            FROM ({sources}) o WINDOW w AS (PARTITION BY wanted)) o ON (c.texts, c.k) = (o.wanted, o.k)
        WHERE t.id = c.id AND CASE WHEN o.alike THEN c.copies <= o.copies ELSE c.copies = o.copies AND are_present END
        """,
        cancellation);
}
