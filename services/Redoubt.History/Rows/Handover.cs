using Npgsql;
using Redoubt.Postgres.Queries;
using static Redoubt.History.Rows.TableCatalog;

namespace Redoubt.History.Rows;

/// <summary>
/// A name or a foreign key that old rows rely on, and that now refers to another table or column. This is how a migration ends that builds
/// a replacement beside the original. No state shows how it converted the values, so the old rows cannot be carried over.
/// </summary>
/// <param name="Reason">A clause that follows "because".</param>
/// <param name="Then">What it referred to. The column is an <c>attnum</c>, or 0 for the table's own name.</param>
internal sealed record Handover(string Reason, (uint Table, int Column) Then, (uint Table, int Column) Now)
{
    /// <summary>The tables $1 with their ancestors and all their columns, and the keys that they reference.</summary>
    private const string ReliedOn = """
        WITH RECURSIVE own (t) AS (SELECT unnest($1::text::oid[]) UNION SELECT inhparent FROM own JOIN pg_inherits ON inhrelid = t),
        links AS (
          SELECT conrelid, conname, confrelid, source, target FROM pg_constraint, unnest(conkey, confkey) k (source, target)
          WHERE conrelid = ANY (ARRAY(TABLE own)) AND contype = 'f' AND conparentid = 0),
        tables (t) AS (TABLE own UNION SELECT confrelid FROM links),
        columns AS (
          SELECT attrelid, attnum, attname FROM pg_attribute WHERE attrelid = ANY (ARRAY(TABLE tables)) AND attnum > 0 AND NOT attisdropped
            AND (attrelid IN (TABLE own) OR (attrelid, attnum) IN (SELECT confrelid, target FROM links)))
        SELECT concat('column ', attrelid, ' ', attname), attrelid, attnum::int4,
          format('another column of table %s has taken the name %I', attrelid::regclass, attname)
        FROM columns
        UNION ALL SELECT concat('key ', conrelid, ' ', source), confrelid, target,
          format('foreign key %I of table %s has given way to one that references another table or column', conname, conrelid::regclass)
        FROM links
        UNION ALL SELECT format('%I.%I', nspname, relname), c.oid, 0,
          format('table %s was renamed or dropped, and another table or a view has taken its name', c.oid::regclass)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY (ARRAY(TABLE tables))
        """;

    /// <summary>What the names $1 denote. A view that reads a single table stands for that table.</summary>
    private const string Named = """
        SELECT name, coalesce((
            SELECT min(refobjid) FROM pg_rewrite r JOIN pg_depend ON (classid, objid) = (r.tableoid, r.oid)
            WHERE ev_class = c.oid AND relkind = 'v' AND refclassid = c.tableoid AND refobjid <> c.oid
            HAVING count(DISTINCT refobjid) = 1), c.oid), 0, ''
        FROM unnest($1::text[]) name JOIN pg_class c ON c.oid = to_regclass(name)
        """;

    /// <summary>Finds the handovers of past tables. A name that is now free, as after a plain rename, has not been handed over.</summary>
    public static async Task<List<Handover>> FindAsync(
        NpgsqlConnection past, NpgsqlConnection live, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        var then = await past.RowsAsync(ReliedOn, Read, cancellation, Oids(tables));
        var relations = then.FindAll(each => each.Target.Column == 0);
        var parts = await live.RowsAsync(ReliedOn, Read, cancellation, Oids(relations.Select(each => each.Target.Table)));
        var names = await live.RowsAsync(Named, Read, cancellation, [relations.Select(each => each.Name).ToArray()]);
        var now = parts.Where(each => each.Target.Column != 0).Concat(names).ToLookup(each => each.Name, each => each.Target);

        // A column may be in several foreign keys. One that has stayed still tells what its values mean.
        return
        [
            .. from old in then.OrderBy(each => each.Target.Column != 0).GroupBy(each => each.Name)
               where now.Contains(old.Key) && !old.Any(each => now[old.Key].Contains(each.Target))
               select new Handover(old.First().Reason, old.First().Target, now[old.Key].First()),
        ];
    }

    private static (string Name, (uint Table, int Column) Target, string Reason) Read(NpgsqlDataReader row) =>
        (row.GetString(0), (row.Oid(1), row.GetInt32(2)), row.GetString(3));
}
