namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>An index on the column <c>v</c>. Each kind has its own expression, so that no other index can answer its condition.</summary>
/// <param name="Name">Ends the index's name.</param>
/// <param name="Definition">Follows <c>USING</c>.</param>
/// <param name="Condition">Finds the rows for a value <c>k</c>.</param>
internal sealed record IndexKind(string Name, string Definition, string Condition)
{
    public static readonly IndexKind[] All =
    [
        new("btree", "btree (v)", "v = k"),
        new("wide", "btree (lpad(v::text, 200), id)", "lpad(v::text, 200) = lpad(k::text, 200)"),
        new("hash", "hash ((v + 1))", "v + 1 = k + 1"),
        new("gist", "gist (int4range(v, v + 2))", "int4range(v, v + 2) @> k"),
        new("points", "gist (point(v, id % 100))", "point(v, id % 100) <@ box(point(k, 0), point(k, 100))"),
        new("spgist", "spgist (point(id % 100, v))", "point(id % 100, v) <@ box(point(0, k), point(100, k))"),
        new("radix", "spgist ((v::text || ':' || id::text))", "(v::text || ':' || id::text) ^@ (k::text || ':')"),
        new("gin", "gin ((ARRAY[v, -id])) WITH (fastupdate = off)", "ARRAY[v, -id] @> ARRAY[k::bigint]"),
        new("pending", "gin ((ARRAY[v, v + 1])) WITH (gin_pending_list_limit = 64)", "ARRAY[v, v + 1] @> ARRAY[k]"),
        new("brin", "brin ((v + 2)) WITH (pages_per_range = 1)", "v + 2 = k + 2"),
        new("multi", "brin ((v + 3) int4_minmax_multi_ops) WITH (pages_per_range = 2)", "v + 3 = k + 3"),
        new("bloom", "bloom ((v + 4))", "v + 4 = k + 4"),
    ];
}
