using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Finds what a <c>DROP … CASCADE</c> removed: dependents of the dropped objects that the live database lacks.</summary>
internal static class Dependents
{
    /// <summary>
    /// Follows <c>pg_depend</c> as a drop does: to what depends on an object, and from a part to its whole. An extension stands for its
    /// members, and a relation for its columns.
    /// </summary>
    private const string Closure = """
        WITH RECURSIVE taken (catalog, oid, sub) AS (
          SELECT * FROM unnest($1::oid[], $2::oid[], $3::int4[])
          UNION
          SELECT next.* FROM taken t, LATERAL (
            SELECT classid, objid, objsubid FROM pg_depend WHERE refclassid = t.catalog AND refobjid = t.oid AND t.sub IN (0, refobjsubid)
            UNION ALL
            SELECT refclassid, refobjid, refobjsubid FROM pg_depend WHERE classid = t.catalog AND objid = t.oid AND deptype IN ('i', 'e')
              AND objsubid = t.sub) next)
        SELECT catalog, t.oid, sub, type || ' ' || identity, coalesce(r.oid, 0),
          coalesce(relnamespace, to_regnamespace(schema)::oid, 0),
          EXISTS (SELECT FROM pg_depend WHERE (classid, objid, objsubid) = (catalog, t.oid, sub) AND deptype IN ('i', 'P'))
        FROM taken t CROSS JOIN pg_identify_object(catalog, t.oid, sub) LEFT JOIN pg_class r ON r.oid = coalesce(
            (SELECT conrelid FROM pg_constraint c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT tgrelid FROM pg_trigger c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT ev_class FROM pg_rewrite c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT polrelid FROM pg_policy c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            (SELECT adrelid FROM pg_attrdef c WHERE (c.tableoid, c.oid) = (catalog, t.oid)),
            CASE WHEN catalog = 'pg_class'::regclass THEN coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = t.oid), t.oid) END)
        WHERE NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (catalog, t.oid)
            AND (deptype = 'e' OR (deptype = 'i' AND catalog IN ('pg_type'::regclass, 'pg_trigger'::regclass))))
          AND relkind IS DISTINCT FROM 't' AND relpersistence IS DISTINCT FROM 't' AND (sub = 0 OR (catalog, t.oid, 0) NOT IN (TABLE taken))
        ORDER BY 2, 3
        """;

    public static Task<List<Dependent>> ReadAsync(
        Sessions sessions, IReadOnlyCollection<CatalogObject> dropped, CancellationToken cancellation) => sessions.Past.RowsAsync(
        Closure,
        row => new Dependent(CatalogObject.ReadColumn(row), row.GetString(3), row.Oid(4), row.Oid(5), row.GetBoolean(6)),
        cancellation, CatalogObject.ArgumentsOf(dropped));

    /// <summary>The objects that the live database lacks, both by name and by OID.</summary>
    public static async Task<List<Dependent>> MissingAsync(Sessions sessions, IEnumerable<Dependent> all, CancellationToken cancellation)
    {
        List<Dependent> missing = [];
        foreach (var each in all)
        {
            if (await each.Item.DescribeAsync(sessions.Live, cancellation) is null
                && await each.Item.FindByNameAsync(sessions, cancellation) is null)
            {
                missing.Add(each with { Sql = await InlineParts.ClauseAsync(sessions.Past, each.Item, cancellation) });
            }
        }

        return missing;
    }

    /// <summary>Gives each missing object its SQL, for the user to run. Call it before the past state is changed.</summary>
    public static async Task<List<Leftover>> ScriptAsync(
        Sessions sessions, Family family, List<Dependent> missing, CancellationToken cancellation)
    {
        var gone = missing.Where(each => !each.IsPart).ToDictionary(each => each.Item, each => new Leftover(each.Name, each.Sql));
        if (gone.Count == 0)
        {
            return [];
        }

        var archive = await SchemaArchive.DumpAsync(
            sessions, [.. family.Members.Select(table => table.Oid), .. missing.Select(each => each.Relation)], cancellation);
        List<Leftover> defined = [];
        foreach (var entry in archive)
        {
            if (gone.Remove(entry.Item(), out var item))
            {
                defined.Add(item with { Sql = entry.Script(archive) });
            }
        }

        return [.. gone.Values, .. defined];
    }

    /// <summary>Names the tables whose rows a <c>DELETE</c> or a <c>TRUNCATE … CASCADE</c> of the tables may have changed.</summary>
    public static async Task<List<string>> OfRowsAsync(Sessions sessions, Family family, CancellationToken cancellation)
    {
        var referencing = await sessions.Past.RowsAsync(
            """
            SELECT conrelid, conrelid::regclass::text, min(confrelid::regclass::text), bool_or(confdeltype IN ('c', 'n', 'd'))
            FROM pg_constraint
            WHERE confrelid = ANY ($1::oid[]) AND conrelid <> ALL ($1::oid[]) AND conparentid = 0 GROUP BY 1 ORDER BY 2
            """,
            row => ((long)row.Oid(0), row.GetString(1), row.GetString(2), row.GetBoolean(3)), cancellation, family.Oids);
        const string Files = """
            SELECT string_agg(pg_relation_filenode(oid)::text, ' ' ORDER BY oid)
            FROM (SELECT $1::oid UNION SELECT relid::oid FROM pg_partition_tree($1::oid)) tree (oid)
            """;
        List<string> notes = [];
        foreach (var (oid, name, parent, cascades) in referencing)
        {
            if (await sessions.Live.ScalarAsync<string>(Files, cancellation, oid) is { } now
                && now != await sessions.Past.ScalarAsync<string>(Files, cancellation, oid))
            {
                notes.Add($"Table {name} references {parent}, and has been truncated or rewritten since; its rows were not recovered.");
            }
            else if (cascades)
            {
                notes.Add($"Table {name} references {parent} with an ON DELETE action; rows that the action changed were not recovered.");
            }
        }

        return notes;
    }
}
