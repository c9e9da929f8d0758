using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>An enforced foreign key, valid or not, as it was declared. It builds the SQL that finds violations.</summary>
/// <param name="Name">Quoted where SQL needs it.</param>
internal sealed record ForeignKey(string Name, TargetTable Child, TargetTable Parent, IReadOnlyList<ForeignKeyPart> Parts)
{
    /// <summary>Equality in one deterministic collation is equality in any, so the child's own serves, as its index needs.</summary>
    /// <remarks>No index has <c>confrelid</c>, but a key depends on the columns of both of its tables.</remarks>
    private const string Query = $"""
        WITH given AS (
          SELECT t, t AS above FROM unnest($1::text::oid[]) t
          UNION SELECT t, relid::oid FROM unnest($1::text::oid[]) t, pg_partition_ancestors(t))
        SELECT k.oid, quote_ident(conname), conrelid, confrelid, confmatchtype = 'f', convalidated,
          j.doc @> jsonb_build_object('conperiod', true),
          ARRAY(SELECT t::int8 FROM given WHERE above = conrelid), ARRAY(SELECT t::int8 FROM given WHERE above = confrelid),
          c.attname::text, p.attname::text, {Comparison.Columns},
          CASE WHEN p.attcollation NOT IN (0, c.attcollation) THEN p.attcollation::regcollation::text END,
          CASE WHEN p.attcollation NOT IN (0, c.attcollation) AND c.attcollation <> 0 THEN
            (CASE WHEN e.alike THEN c.attcollation ELSE p.attcollation END)::regcollation::text END,
          (e.alike OR p.attcollation = c.attcollation) AND NOT EXISTS (
            SELECT FROM pg_class l
            WHERE l.oid IN (SELECT conrelid UNION SELECT relid FROM pg_partition_tree(conrelid)) AND l.relkind = 'r' AND NOT EXISTS (
              SELECT FROM pg_index JOIN pg_attribute a ON a.attrelid = indrelid AND a.attnum = indkey[0]
                JOIN pg_opclass s ON s.oid = indclass[0] JOIN pg_amop ON amopfamily = opcfamily AND amopopr = o.oid
              WHERE indrelid = l.oid AND indisvalid AND a.attname = c.attname AND indcollation[0] = a.attcollation
                AND (indpred IS NULL OR pg_get_expr(indpred, indrelid) = format('(%I IS NOT NULL)', a.attname))))
        FROM pg_constraint k CROSS JOIN to_jsonb(k) j (doc) CROSS JOIN generate_subscripts(conkey, 1) i
          JOIN pg_attribute c ON c.attrelid = conrelid AND c.attnum = conkey[i]
          JOIN pg_attribute p ON p.attrelid = confrelid AND p.attnum = confkey[i]
          JOIN pg_operator o ON o.oid = conpfeqop[i],
          LATERAL (SELECT NOT EXISTS (SELECT FROM pg_collation WHERE oid IN (c.attcollation, p.attcollation) AND NOT collisdeterministic))
            e (alike)
        WHERE k.oid = ANY (ARRAY(
            SELECT objid FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND refobjid = ANY (ARRAY(SELECT above FROM given))
              AND classid = 'pg_constraint'::regclass))
          AND contype = 'f' AND conparentid = 0 AND NOT j.doc @> jsonb_build_object('conenforced', false)
          AND (conrelid IN (SELECT above FROM given) OR confrelid IN (SELECT above FROM given))
          AND NOT EXISTS (SELECT FROM pg_class WHERE oid = conrelid AND relpersistence = 't')
        ORDER BY k.oid, i
        """;

    /// <summary>Whether it is <c>MATCH FULL</c>, so that its columns must be all NULL or all not NULL.</summary>
    public bool IsFull { get; init; }

    /// <summary>False for <c>NOT VALID</c>: older rows may violate it.</summary>
    public bool IsValidated { get; init; }

    /// <summary>Its last column is a <c>PERIOD</c>.</summary>
    public bool HasPeriod { get; init; }

    /// <summary>Those of the tables given to <see cref="ReadAsync"/> that are <see cref="Child"/> or its partitions.</summary>
    public IReadOnlyList<uint> Children { get; init; } = [];

    /// <summary>Those of the tables given to <see cref="ReadAsync"/> that are <see cref="Parent"/> or its partitions.</summary>
    public IReadOnlyList<uint> Parents { get; init; } = [];

    /// <summary>A query that counts the orphans: the rows of the child table that violate the key.</summary>
    public string CountOrphans => $"SELECT count(*) FROM {Child.Rows} c WHERE {Violates(name => Child.Column(name).In("c"), probe: false)}";

    /// <summary>Reads the keys that have one of the tables, or a table that it is a partition of, on either side.</summary>
    public static async Task<List<ForeignKey>> ReadAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        static uint[] Oids(NpgsqlDataReader row, int column) => [.. row.GetFieldValue<long[]>(column).Select(oid => (uint)oid)];
        var rows = await connection.RowsAsync(
            Query,
            row => (
                Oid: row.Oid(0), Name: row.GetString(1), Child: row.Oid(2), Parent: row.Oid(3), IsFull: row.GetBoolean(4),
                IsValidated: row.GetBoolean(5), HasPeriod: row.GetBoolean(6), Children: Oids(row, 7), Parents: Oids(row, 8),
                Part: new ForeignKeyPart(
                    row.GetString(9), row.GetString(10), Comparison.Read(row, 11), row.Text(14), row.Text(15), row.GetBoolean(16))),
            cancellation,
            TableCatalog.Oids(tables));
        if (rows.Count == 0)
        {
            return [];
        }

        var ends = await TargetTable.ReadAsync(
            connection, [.. rows.Select(row => row.Child).Union(rows.Select(row => row.Parent))], cancellation);
        return
        [
            .. from parts in rows.GroupBy(row => row.Oid)
               let key = parts.First()
               select new ForeignKey(key.Name, ends[key.Child], ends[key.Parent], [.. parts.Select(row => row.Part)])
               {
                   IsFull = key.IsFull,
                   IsValidated = key.IsValidated,
                   HasPeriod = key.HasPeriod,
                   Children = key.Children,
                   Parents = key.Parents,
               },
        ];
    }

    /// <summary>The condition that a child's row refers to nothing.</summary>
    /// <param name="child">Gives the value of a column by its name.</param>
    /// <param name="probe">Forces an index lookup for each row with <c>OFFSET 0</c>, however many rows the planner expects.</param>
    public string Violates(Func<string, Operand> child, bool probe = true)
    {
        string nulls = $"num_nulls({string.Join(", ", Parts.Select(part => child(part.Child).Sql))})";
        string rows = ParentsOf(part => child(part.Child));
        string missing = HasPeriod
            ? $"({child(Parts[^1].Child).Sql} <@ (SELECT range_agg({Parent.Column(Parts[^1].Parent).In("p").Sql}) {rows})) IS NOT TRUE"
            : $"NOT EXISTS (SELECT {rows}{(probe ? " OFFSET 0" : "")})";
        return IsFull && Parts.Count > 1 ? $"{nulls} < {Parts.Count} AND ({nulls} > 0 OR {missing})" : $"{nulls} = 0 AND {missing}";
    }

    /// <summary>The SQL condition that a child row still refers to a key that the parent has lost.</summary>
    /// <param name="parent">Gives the value that a column had, by its name.</param>
    public string IsMissed(Func<string, Operand> parent)
    {
        string match = string.Join(
            " AND ", Parts.Select(part => part.Comparison.Of(parent(part.Parent), Child.Column(part.Child).In("c"), part.ChildCollation)));
        string probe = Parts.Any(part => part.LeadsIndex) ? " OFFSET 0" : "";
        return HasPeriod
            ? $"EXISTS (SELECT FROM {Child.Rows} c WHERE {match} AND {Violates(name => Child.Column(name).In("c"))}{probe})"
            : $"EXISTS (SELECT FROM {Child.Rows} c WHERE {match}{probe})\n      AND NOT EXISTS (SELECT {HoldersOf(parent)} OFFSET 0)";
    }

    private string ParentsOf(Func<ForeignKeyPart, Operand> value) => $"FROM {Parent.Rows} p WHERE " + string.Join(
        " AND ", Parts.Select(part => part.Comparison.Of(Parent.Column(part.Parent).In("p"), value(part), part.ParentCollation)));

    /// <summary>The parent's rows that have a key. Both sides have the parent's type, which the child's may not hold.</summary>
    private string HoldersOf(Func<string, Operand> parent) => $"FROM {Parent.Rows} p WHERE " + string.Join(
        " AND ",
        Parts.Select(part => (part.Comparison with { Right = part.Comparison.Left })
            .Of(Parent.Column(part.Parent).In("p"), parent(part.Parent), part.ParentCollation)));
}
