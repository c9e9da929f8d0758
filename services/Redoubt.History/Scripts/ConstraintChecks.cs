namespace Redoubt.History.Scripts;

/// <summary>
/// Checks what PostgreSQL checks by triggers, and so does not under <c>session_replication_role = replica</c>: foreign keys, and
/// deferrable unique and exclusion constraints. The checks run after the writes. An EXCLUSIVE lock on the written tables keeps them
/// true until the commit, because the other side of a foreign key needs a ROW SHARE lock on those for any change that matters.
/// </summary>
internal static class ConstraintChecks
{
    public static IEnumerable<Check> Of(TableChanges changes, IEnumerable<ForeignKey> keys)
    {
        var table = changes.Target;
        int[] Numbers(IEnumerable<string> names) => [.. names.Select(name => table.Column(name).Column.Number)];
        foreach (var index in table.Indexes.Where(index => index.IsDeferrable))
        {
            if (changes.Touches(index.Inputs, gains: true) is { } gains)
            {
                string condition = Collides(table, index, table.Row("s.wanted", table.Columns));
                yield return new Check(changes, $"{gains}\n      AND {condition}", $"another row collides with it in {index.Name}");
            }
        }

        foreach (var key in keys)
        {
            if (key.Children.Contains(table.Table.Oid)
                && changes.Touches(Numbers(key.Parts.Select(part => part.Child)), gains: true) is { } gains)
            {
                yield return new Check(
                    changes, $"{gains}\n      AND {key.Violates(name => table.Value(table.Column(name), "s.wanted"))}", LacksParent(key));
            }

            if (key.Parents.Contains(table.Table.Oid)
                && changes.Touches(Numbers(key.Parts.Select(part => part.Parent)), gains: false) is { } loses)
            {
                yield return new Check(
                    changes, $"{loses}\n      AND {key.IsMissed(name => table.Value(table.Column(name), "s.present"))}", HasChildren(key));
            }
        }
    }

    /// <summary>For a table that was refilled: each deferrable constraint, with a query that counts the rows violating it.</summary>
    public static IEnumerable<(string Name, string Count)> Whole(TargetTable table) =>
        from index in table.Indexes
        where index.IsDeferrable && table.Table.Kind == 'r'
        select (index.Name, $"SELECT count(*) FROM {table.Rows} s WHERE {Collides(table, index, "(SELECT s.*) r")}");

    public static string LacksParent(ForeignKey key) =>
        $"{key.Parent.Table.Display} lacks the row that it refers to (foreign key {key.Name})";

    public static string HasChildren(ForeignKey key) => $"a row of {key.Child.Table.Display} refers to it (foreign key {key.Name})";

    /// <summary>The row is already in the table, so it is found too if it collides with itself. An empty range does not.</summary>
    private static string Collides(TargetTable table, UniqueIndex index, string row)
    {
        string Match(Func<int, string> left) => string.Join(" AND ", index.Parts.Select((part, i) =>
        {
            string? type = part.Column == 0 ? null : table.Column(part.Column).BaseType;
            string match = part.Comparison.Of(new(left(i), type), new($"k.k{i}", type), part.Collation);
            return index.NullsCollide ? $"({match} OR {left(i)} IS NOT DISTINCT FROM NULL AND k.k{i} IS NOT DISTINCT FROM NULL)" : match;
        }));
        string Key(int i, string alias) =>
            index.Parts[i].Column == 0 ? $"({index.Parts[i].Sql})" : table.Column(index.Parts[i].Column).In(alias).Sql;

        string keys = string.Join(", ", index.Parts.Select((_, i) => $"{Key(i, "r")} AS k{i}"));
        return $"(SELECT (SELECT count(*) FROM (SELECT FROM {table.Rows} t WHERE "
            + $"{(index.Predicate is null ? "" : $"{index.Predicate} AND ")}{Match(i => Key(i, "t"))} LIMIT 2) c)\n"
            + $"        > CASE WHEN {Match(i => $"k.k{i}")} THEN 1 ELSE 0 END\n"
            + $"        FROM (SELECT {keys} FROM {row}{(index.Predicate is null ? "" : $" WHERE {index.Predicate}")}) k)";
    }
}
