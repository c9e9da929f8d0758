using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Finds chains of conflicts within a table, as after <c>SET position = position + 1</c> or in a linked list. Each attempt would find only
/// one link. This class follows all links with equal texts in one query, and leaves the others to the attempts.
/// </summary>
internal static class Chains
{
    private const string Reason = "it depends on a row that is in conflict";

    public static async Task FollowAsync(NpgsqlConnection connection, ChangePlan plan, Conflicts conflicts, CancellationToken cancellation)
    {
        foreach (var table in plan.Tables)
        {
            foreach (var (seed, from, to, action) in Links(table, plan.ForeignKeys))
            {
                await connection.ExecuteAsync($"CREATE INDEX redoubt_chain ON {table.Stage} USING hash (({to}))", cancellation);
                await conflicts.AddAsync(
                    new Check(table, $"""
                        s.n IN (WITH RECURSIVE chain (n, key) AS (
                          SELECT 0::bigint, {from} FROM {Conflicts.Table} WHERE stage = {table.Number} AND {action} AND {seed}
                          UNION
                          SELECT l.* FROM chain, LATERAL (SELECT n, {from} FROM {table.Stage} WHERE {to} = key AND {action} OFFSET 0) l
                            WHERE array_position(key, NULL) IS NULL)
                          SELECT n FROM chain)
                        """, Reason),
                    cancellation);
                await connection.ExecuteAsync("DROP INDEX pg_temp.redoubt_chain", cancellation);
            }
        }
    }

    /// <summary>A skipped row's <c>From</c> rules out the rows with that <c>To</c>.</summary>
    private static IEnumerable<(string Seed, string From, string To, string Action)> Links(TableChanges table, IEnumerable<ForeignKey> keys)
    {
        var target = table.Target;
        string? Key(string side, IEnumerable<TargetColumn> columns) => columns.Any(column => column.IsGenerated)
            ? null
            : $"ARRAY[{string.Join(", ", columns.Select(column => $"{side}[{target.Inputs([column.Column.Number])[0] + 1}]"))}]";
        foreach (var index in target.Indexes.Where(index => index.IsPlain))
        {
            var columns = index.Parts.Select(part => target.Column(part.Column));
            if (Key("present", columns) is { } kept)
            {
                yield return ("tid IS NOT NULL", kept, Key("wanted", columns)!, "present IS NOT NULL");
            }
        }

        foreach (var key in keys.Where(key => !key.HasPeriod && key.Children.Intersect(key.Parents).Contains(target.Table.Oid)))
        {
            var child = key.Parts.Select(part => target.Column(part.Child));
            var parent = key.Parts.Select(part => target.Column(part.Parent));
            if (Key("wanted", parent) is { } absent && Key("wanted", child) is { } refers)
            {
                yield return ($"reason = {Rows.SqlText.Literal(ConstraintChecks.LacksParent(key))}", absent, refers, "action = 'insert'");
                yield return (
                    $"reason = {Rows.SqlText.Literal(ConstraintChecks.HasChildren(key))}", Key("present", child)!, Key("present", parent)!,
                    "action = 'delete'");
            }
        }
    }
}
