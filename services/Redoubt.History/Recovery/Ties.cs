using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>In the past state, removes a table's links to parents and shared sequences that its dumped definition must not have.</summary>
internal static class Ties
{
    private const string Parents = """
        SELECT inhrelid::regclass::text, inhparent, pg_get_expr(relpartbound, c.oid) FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
        WHERE inhrelid = ANY ($1::oid[]) AND inhparent <> ALL ($1::oid[])
        """;

    private const string DropForeignKeys = """
        SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) FROM pg_constraint
        WHERE confrelid IN (SELECT relid::oid FROM pg_partition_ancestors($1::oid)) AND conparentid = 0 AND conrelid <> ALL ($2::oid[])
        """;

    private const string SharedDefaults = $"""
        SELECT DISTINCT format('default of %s.%I', adrelid::regclass, attname),
          format('ALTER TABLE ONLY %s ALTER %I', adrelid::regclass, attname), pg_get_expr(adbin, adrelid)
        FROM pg_attrdef d JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
          JOIN pg_depend ON (classid, objid) = (d.tableoid, d.oid)
          JOIN pg_class s ON (s.tableoid, s.oid) = (refclassid, refobjid) AND relkind = 'S'
        WHERE adrelid = ANY ($1::oid[]) AND attgenerated = '' AND s.oid <> ALL ($2::oid[]) AND (s.tableoid, s.oid) NOT IN ({Family.Parts})
        """;

    /// <summary>Detaches partitions, to attach them after their indexes are built. An inheritance child keeps a live parent.</summary>
    /// <returns>The partitions, each with the statement that attaches it to its live parent.</returns>
    public static async Task<List<(string Partition, string Sql)>> CutParentsAsync(
        Sessions sessions, Family family, bool isCopy, RecoveryReport report, CancellationToken cancellation)
    {
        var links = await sessions.Past.RowsAsync(
            Parents, row => (row.GetString(0), row.Oid(1), row.GetValue(2) as string), cancellation, family.Oids);
        List<(string, string)> attach = [];
        foreach (var (child, oid, bound) in links)
        {
            var parent = (await Relation.FindAsync(sessions.Past, oid, cancellation))!;
            var live = await parent.SuccessorAsync(sessions.Live, cancellation);
            string link = bound is null
                ? $"ALTER TABLE {child} INHERIT {(live ?? parent).Display}"
                : $"ALTER TABLE {(live ?? parent).Display} ATTACH PARTITION {child} {bound}";
            if (isCopy || live is null)
            {
                report.LeftOut.Add(new Leftover(
                    $"link of {child} to its parent {parent.Display}", link + ";",
                    isCopy ? "the parent would show the rows of the copy" : "the parent no longer exists"));
            }
            else if (bound is null)
            {
                continue;
            }
            else
            {
                attach.Add((child, link));
            }

            if (bound is not null)
            {
                await sessions.Past.ApplyResultsAsync(DropForeignKeys, cancellation, (long)oid, family.Oids);
            }

            await sessions.Past.ApplyAsync(
                bound is null ? $"ALTER TABLE {child} NO INHERIT {parent.Sql}" : $"ALTER TABLE {parent.Sql} DETACH PARTITION {child}",
                cancellation);
        }

        return attach;
    }

    /// <summary>A copy's default would use up a live sequence, and keep its table from being dropped.</summary>
    public static async Task CutSharedSequencesAsync(
        Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
    {
        foreach (var (name, alter, expression) in await sessions.Past.RowsAsync(
            SharedDefaults, row => (row.GetString(0), row.GetString(1), row.GetString(2)), cancellation, plan.AllCreated.Oids,
            TableCatalog.Oids(plan.Sequences)))
        {
            await sessions.Past.ApplyAsync($"{alter} DROP DEFAULT", cancellation);
            report.LeftOut.Add(new Leftover(name, $"{alter} SET DEFAULT {expression};", "a copy shares no sequence with other tables"));
        }
    }

    /// <summary>Reuses a serial column's sequence that <c>OWNED BY NONE</c> saved from the drop, instead of creating it again.</summary>
    public static async Task CutSurvivingSequencesAsync(Sessions sessions, Family family, CancellationToken cancellation)
    {
        var owned = (await family.PartsAsync(sessions.Past, cancellation)).Where(part => part.Catalog == CatalogObject.Relations);
        var survivors = await sessions.Live.OidsAsync(
            """
            SELECT seqrelid FROM pg_sequence WHERE seqrelid = ANY ($1::oid[])
              AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = seqrelid AND refclassid = classid)
            """,
            cancellation, TableCatalog.Oids(owned.Select(part => part.Oid)));
        await sessions.Past.ApplyResultsAsync(
            "SELECT format('ALTER SEQUENCE %s OWNED BY NONE', s::regclass) FROM unnest($1::oid[]) s", cancellation,
            TableCatalog.Oids(survivors));
    }
}
