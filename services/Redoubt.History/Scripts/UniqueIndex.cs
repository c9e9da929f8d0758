using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>A unique index, or the index of an exclusion constraint.</summary>
/// <param name="Name">The index's name, quoted where SQL needs it.</param>
/// <param name="IsExclusion">It belongs to an exclusion constraint, or to a key <c>WITHOUT OVERLAPS</c>.</param>
/// <param name="IsDeferrable">A trigger checks it, which does not fire under <c>session_replication_role = replica</c>.</param>
/// <param name="NullsCollide"><c>NULLS NOT DISTINCT</c>.</param>
/// <param name="IsValid">Queries may use it.</param>
/// <param name="Predicate">The condition of a partial index, as SQL.</param>
/// <param name="Inputs">Numbers of the columns that it depends on; 0 is the whole row.</param>
internal sealed record UniqueIndex(
    string Name, bool IsExclusion, bool IsDeferrable, bool NullsCollide, bool IsValid, string? Predicate, IReadOnlyList<int> Inputs)
{
    private const string Query = $"""
        SELECT indrelid, indexrelid, quote_ident(relname), indisexclusion, NOT indimmediate, indnullsnotdistinct, indisvalid,
          pg_get_expr(indpred, indrelid),
          ARRAY(SELECT indkey[j]::int4 FROM generate_series(0, indnkeyatts - 1) j WHERE indkey[j] <> 0
            UNION SELECT m[1]::int4 FROM regexp_matches(concat(indexprs, indpred), ':varattno ([0-9]+)', 'g') m),
          indkey[i]::int4, pg_get_indexdef(indexrelid, i + 1, false),
          CASE WHEN indcollation[i] NOT IN (0, coalesce(attcollation, 0)) THEN indcollation[i]::regcollation::text END,
          {Comparison.Columns}
        FROM pg_index JOIN pg_class c ON c.oid = indexrelid CROSS JOIN generate_series(0, indnkeyatts - 1) i
          LEFT JOIN LATERAL (SELECT attcollation FROM pg_attribute WHERE attrelid = indrelid AND attnum = indkey[i] LIMIT 1) a ON true
          JOIN pg_operator o ON o.oid = coalesce(
            (SELECT conexclop[i + 1] FROM pg_constraint WHERE conrelid = indrelid AND conindid = indexrelid AND contype <> 'f' LIMIT 1),
            (SELECT amopopr FROM pg_opclass k JOIN pg_amop ON amopfamily = opcfamily
              WHERE k.oid = indclass[i] AND amoplefttype = opcintype AND amoprighttype = opcintype AND amopstrategy = 3))
        WHERE indrelid = ANY ($1::text::oid[]) AND (indisunique OR indisexclusion) AND indisready ORDER BY indexrelid, i
        """;

    /// <summary>Its key: a column's number or 0, the expression, a collation other than the column's, and the operator.</summary>
    public IReadOnlyList<(int Column, string Sql, string? Collation, Comparison Comparison)> Parts { get; init; } = [];

    /// <summary>Whether it is a valid unique index without expressions and without a predicate.</summary>
    public bool IsPlain => !IsExclusion && IsValid && Predicate is null && Parts.All(part => part.Column != 0);

    /// <summary>Reads the indexes of the tables, grouped by the table's OID.</summary>
    public static async Task<ILookup<uint, UniqueIndex>> ReadAsync(
        NpgsqlConnection connection, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        var rows = await connection.RowsAsync(
            Query,
            row => (
                Table: row.Oid(0),
                Oid: row.Oid(1),
                Index: new UniqueIndex(
                    row.GetString(2), row.GetBoolean(3), row.GetBoolean(4), row.GetBoolean(5), row.GetBoolean(6), row.Text(7),
                    row.GetFieldValue<int[]>(8)),
                Part: (row.GetInt32(9), row.GetString(10), row.Text(11), Comparison.Read(row, 12))),
            cancellation,
            TableCatalog.Oids(tables));
        return rows.GroupBy(row => row.Oid)
            .ToLookup(parts => parts.First().Table, parts => parts.First().Index with { Parts = [.. parts.Select(row => row.Part)] });
    }
}
