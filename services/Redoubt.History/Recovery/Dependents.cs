using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>Finds what else a <c>DROP … CASCADE</c> took: what depended on the table, and the live database lacks.</summary>
internal static class Dependents
{
    /// <summary>Follows <c>pg_depend</c> as a drop does: to what depends on an object, and from an internal part to its whole.</summary>
    private const string Closure = $"""
        WITH RECURSIVE parts (catalog, oid) AS ({Family.Parts}), taken (catalog, oid, sub) AS (
          SELECT catalog, oid, 0 FROM parts
          UNION
          SELECT next.* FROM taken t, LATERAL (
            SELECT classid, objid, objsubid FROM pg_depend WHERE refclassid = t.catalog AND refobjid = t.oid AND t.sub IN (0, refobjsubid)
            UNION ALL
            SELECT refclassid, refobjid, refobjsubid FROM pg_depend WHERE classid = t.catalog AND objid = t.oid AND deptype = 'i'
              AND objsubid = t.sub) next)
        SELECT catalog, oid, sub,
          coalesce((SELECT conrelid FROM pg_constraint c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT tgrelid FROM pg_trigger c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT ev_class FROM pg_rewrite c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT polrelid FROM pg_policy c WHERE (c.tableoid, c.oid) = (catalog, t.oid)), oid),
          (SELECT format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s;', adrelid::regclass, attname, pg_get_expr(adbin, adrelid))
            FROM pg_attrdef c JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE (c.tableoid, c.oid) = (catalog, t.oid))
        FROM taken t WHERE (catalog, oid) NOT IN (TABLE parts)
          AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, objsubid) = (catalog, t.oid, sub) AND deptype IN ('i', 'P'))
          AND (catalog, oid) NOT IN (SELECT tableoid, oid FROM pg_class WHERE relnamespace = 'pg_toast'::regnamespace)
          AND (sub = 0 OR (catalog, oid, 0) NOT IN (TABLE taken))
        ORDER BY 2, 3
        """;

    /// <summary>Call it before the past state is changed.</summary>
    public static async Task<List<Leftover>> FindAsync(Sessions sessions, Family family, CancellationToken cancellation)
    {
        var candidates = await sessions.Past.RowsAsync(
            Closure,
            row => (Object: CatalogObject.Read(row) with { Column = row.GetInt32(2) }, Table: row.GetFieldValue<uint>(3),
                Sql: row.GetValue(4) as string),
            cancellation, family.Oids);
        Dictionary<CatalogObject, Leftover> gone = [];
        foreach (var (item, _, sql) in candidates)
        {
            if ((item.Column != 0 || await item.DescribeAsync(sessions.Live, cancellation) is null)
                && await item.FindByNameAsync(sessions, cancellation) is null)
            {
                gone[item] = new Leftover((await item.DescribeAsync(sessions.Past, cancellation))!, sql);
            }
        }

        if (gone.Count == 0)
        {
            return [];
        }

        var archive = await SchemaArchive.DumpAsync(
            sessions, [.. family.Members.Select(table => table.Oid), .. candidates.Select(candidate => candidate.Table)], cancellation);
        var additions = archive.Where(entry => entry.Id.Catalog == 0 && entry.Needs.Count > 0).ToLookup(entry => entry.Needs[0]);
        List<Leftover> defined = [];
        foreach (var entry in archive)
        {
            if (gone.Remove(entry.Item(), out var item))
            {
                defined.Add(item with { Sql = string.Join('\n', additions[entry.Number].Prepend(entry).Select(part => part.Script())) });
            }
        }

        return [.. gone.Values, .. defined];
    }

    /// <summary>Names the tables whose rows a <c>DELETE</c> or a <c>TRUNCATE … CASCADE</c> of the table may have changed.</summary>
    public static async Task<List<string>> OfRowsAsync(Sessions sessions, Family family, CancellationToken cancellation)
    {
        var referencing = await sessions.Past.RowsAsync(
            """
            SELECT conrelid, conrelid::regclass::text, bool_or(confdeltype IN ('c', 'n', 'd')) FROM pg_constraint
            WHERE confrelid = ANY ($1::oid[]) AND conrelid <> ALL ($1::oid[]) AND conparentid = 0 GROUP BY 1 ORDER BY 2
            """,
            row => (Oid: (long)row.GetFieldValue<uint>(0), Name: row.GetString(1), Cascades: row.GetBoolean(2)), cancellation, family.Oids);
        const string Files = """
            SELECT string_agg(pg_relation_filenode(oid)::text, ' ' ORDER BY oid)
            FROM (SELECT $1::oid UNION SELECT relid::oid FROM pg_partition_tree($1::oid)) tree (oid)
            """;
        List<string> notes = [];
        foreach (var (oid, name, cascades) in referencing)
        {
            if (await sessions.Live.ScalarAsync<string>(Files, cancellation, oid) is { } now
                && now != await sessions.Past.ScalarAsync<string>(Files, cancellation, oid))
            {
                notes.Add($"Table {name} references it, and has been truncated or rewritten since; its rows were not recovered.");
            }
            else if (cascades)
            {
                notes.Add($"Table {name} references it with an ON DELETE action; rows that the action changed were not recovered.");
            }
        }

        return notes;
    }
}
