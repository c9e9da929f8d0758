using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Catalogs;

/// <summary>
/// Finds the comparison operators that stored expressions use. <c>JOIN USING</c>, <c>IS DISTINCT FROM</c>, <c>NULLIF</c>, <c>CASE x
/// WHEN</c> and row comparisons cannot name an operator's schema, so a restore can silently replace an extension's operator with a built-in
/// one.
/// </summary>
internal static class Comparisons
{
    /// <summary>Whether a database has any operator that could be mistaken.</summary>
    public const string Exist = $"SELECT EXISTS (SELECT FROM pg_operator WHERE oid >= 16384 AND {IsComparison})";

    /// <summary>
    /// Selects <c>class</c>, <c>id</c> and <c>name</c> of each object that uses such an operator, its <c>operators</c> with a line for each
    /// use, and the <c>path</c> that finds them.
    /// </summary>
    public const string Uses = $$"""
        SELECT class, id, (SELECT type || ' ' || identity FROM pg_identify_object(class, id, 0)) AS name,
          string_agg(o.oid::regoperator::text, chr(10)) AS operators,
          string_agg(DISTINCT oprnamespace::regnamespace::text, ', ') FILTER (WHERE oprnamespace <> 11) AS path
        FROM (
          SELECT 'pg_class'::regclass::oid, ev_class, ev_action::text FROM pg_rewrite WHERE ev_type = '1'
          UNION ALL SELECT tableoid, oid, concat(ev_qual, ev_action) FROM pg_rewrite WHERE ev_type <> '1'
          UNION ALL SELECT 'pg_class'::regclass, indexrelid, concat(indexprs, indpred) FROM pg_index WHERE indisvalid
          UNION ALL SELECT 'pg_class'::regclass, partrelid, partexprs::text FROM pg_partitioned_table
          UNION ALL SELECT tableoid, oid, concat(polqual, polwithcheck) FROM pg_policy
          UNION ALL SELECT tableoid, oid, conbin::text FROM pg_constraint
          UNION ALL SELECT tableoid, oid, adbin::text FROM pg_attrdef
          UNION ALL SELECT tableoid, oid, tgqual::text FROM pg_trigger
          UNION ALL SELECT tableoid, oid, concat(prosqlbody, proargdefaults) FROM pg_proc
          UNION ALL SELECT tableoid, oid, typdefaultbin::text FROM pg_type) trees (class, id, tree),
          regexp_matches(tree, ':opnos? (?:[(]o )?([0-9]+(?: [0-9]+)*)', 'g') found,
          unnest(string_to_array(found[1], ' ')::oid[]) used JOIN pg_operator o ON o.oid = used
        WHERE ({{Exist}}) AND id >= 16384 AND {{IsComparison}} GROUP BY class, id
        HAVING max(o.oid) >= 16384 AND (pg_identify_object(class, id, 0)).identity !~ '(^| )pg_temp' AND NOT EXISTS (
          SELECT FROM pg_depend d WHERE (classid, objid) = (class, id) AND (deptype = 'e' OR deptype IN ('a', 'i') AND EXISTS (
            SELECT FROM pg_depend e WHERE (e.classid, e.objid, e.deptype) = (d.refclassid, d.refobjid, 'e'))))
        """;

    /// <summary>What to do about an object of <see cref="Changed"/>.</summary>
    public const string Fix = "Write the JOIN USING, IS DISTINCT FROM, NULLIF, CASE or row comparison with the operator itself";

    private const string IsComparison = "oprname IN ('=', '<>', '<', '<=', '>', '>=')";

    /// <summary>The objects that use other operators after a restore. Both lists come from <see cref="Uses"/>.</summary>
    public static IEnumerable<string> Changed(
        IEnumerable<(string Name, string Operators)> before, IEnumerable<(string Name, string Operators)> after)
    {
        var (then, now) = (before.ToLookup(use => Statements.Plain(use.Name)), after.ToLookup(use => Statements.Plain(use.Name)));
        foreach (var uses in then.UnionBy(now, uses => uses.Key))
        {
            var (old, present) = (Counts(then[uses.Key]), Counts(now[uses.Key]));

            // PostgreSQL 18 stores a grouped expression once, so counts can move one way. An exchange moves two against each other.
            if (!old.Keys.ToHashSet().SetEquals(present.Keys)
                || (old.Any(one => one.Value < present[one.Key]) && old.Any(one => one.Value > present[one.Key])))
            {
                yield return uses.First().Name;
            }
        }
    }

    private static Dictionary<string, int> Counts(IEnumerable<(string Name, string Operators)> uses) =>
        uses.SelectMany(use => use.Operators.Split('\n')).CountBy(Statements.Plain).ToDictionary();
}
