using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Scripts;

namespace Redoubt.History.Diff;

/// <summary>Writes the part of a diff script that changes rows: the staged rows, and the block <c>rows</c>.</summary>
internal static class RowScript
{
    /// <param name="output">Gets whole statements.</param>
    /// <param name="diff">Its earlier state has the tables as the script will find them.</param>
    /// <param name="pairs">Those tables, with the later ones.</param>
    public static async Task<IReadOnlyList<string>> WriteAsync(
        TextWriter output, DatabaseDiff diff, List<TablePair> pairs, CancellationToken cancellation)
    {
        var copy = diff.Reader.Before;
        pairs = pairs.FindAll(pair =>
            pair.After is { Kind: 'r', HasRows: true } && (pair.MayDiffer(diff.States.Changed) || diff.States.AreUnrelated));
        var targets = await TargetTable.ReadAsync(copy, [.. pairs.Select(pair => pair.Table.Oid)], cancellation);
        List<TableChanges> staged = [];
        List<string> guards = [];
        foreach (var pair in pairs)
        {
            var changes = new TableChanges(targets[pair.Table.Oid], staged.Count + 1, pair.Key.Count > 0);
            var rows = diff.RowsAsync(pair, cancellation).Select(row => (row.Before?.Inexact ?? row.After?.Inexact) is null
                ? changes.Add(row.Before?.Values, row.After?.Values, changes.IsKeyed ? null : row.Before?.Tid)
                : throw Rehearsal.Refusal($"table {pair.Table.Display}", "a value would not keep its bytes as UTF-8 text"));
            await ChangeScript.WriteRowsAsync(output, changes, rows.OfType<StagedRow>(), cancellation);
            if (changes.Count > 0)
            {
                diff.States.RefuseIfMasked($"rows of table {pair.Table.Display}");
                staged.Add(changes);
                guards.AddRange(await GuardsAsync(diff, changes, cancellation));
            }
        }

        var plan = await ChangePlan.ReadAsync(copy, staged, cancellation);
        await output.WriteAsync(ChangeScript.Block(plan, guards, [ScriptChecks.Passed("rows")], byValue: true), cancellation);
        return plan.Suspension.Notes;
    }

    private static async Task<List<string>> GuardsAsync(DatabaseDiff diff, TableChanges changes, CancellationToken cancellation)
    {
        var table = changes.Target.Table;

        // A column that the script does not know would lose its values, and a trigger or a foreign key would be skipped silently.
        string shape = $"""
            SELECT {SqlText.Checksum("fact")}::text FROM (SELECT {SqlText.Literal(table.Display)}::regclass) r (t), LATERAL (
                  SELECT concat(attname, ' ', format_type(atttypid, atttypmod), attgenerated) FROM pg_attribute
                    WHERE attrelid = t AND attnum > 0 AND NOT attisdropped
                  UNION ALL SELECT concat(CASE WHEN tgisinternal THEN pg_get_constraintdef(tgconstraint) ELSE tgname::text END, tgenabled)
                    FROM pg_trigger WHERE tgrelid = t
                  UNION ALL SELECT concat(rulename, ev_enabled) FROM pg_rewrite WHERE ev_class = t) f (fact)
            """;
        List<string> guards =
        [
            await ScriptChecks.SameAsync(
                diff.Reader.Before, shape, $"table {table.Display} has other columns, triggers, rules or foreign keys than expected",
                cancellation),
        ];
        if (!changes.IsKeyed)
        {
            guards.Add(await ScriptChecks.SameAsync(
                diff.Reader.Before, $"SELECT {SqlText.Checksum("ROW(t.*)")}::text FROM {changes.Target.Rows} t",
                $"table {table.Display} has no key, and its rows are not those of the earlier state", cancellation));
        }

        return guards;
    }
}
