using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>
/// The data on which a diff script's result may depend, and which therefore must not change before the script is run. Two states show what
/// became of the rows, but not the statements that did it. For example, a new column may have been filled from other columns, and the
/// script has those values only for the rows that existed then.
/// </summary>
/// <param name="Altered">Earlier tables whose change may depend on their rows.</param>
/// <param name="Sources">Other earlier tables, from which values may have been computed.</param>
/// <param name="Sequences">Earlier sequences that may lose their positions.</param>
internal sealed record ScriptInputs(List<Table> Altered, List<Table> Sources, List<Table> Sequences)
{
    /// <summary>Each sequence with the tables that own it or have it in a default.</summary>
    private const string SequenceUsers = """
        SELECT seqrelid, refobjid FROM pg_sequence
          JOIN pg_depend ON (classid, objid, refclassid) = ('pg_class'::regclass, seqrelid, classid)
        UNION SELECT seqrelid, adrelid FROM pg_sequence JOIN pg_depend ON (refclassid, refobjid) = ('pg_class'::regclass, seqrelid)
          JOIN pg_attrdef d ON (d.tableoid, d.oid) = (classid, objid)
        """;

    /// <param name="diff">The comparison, whose earlier state the rehearsal has not changed yet.</param>
    /// <param name="onlyAdds">Each earlier object has the same definition in the later state.</param>
    public static async Task<ScriptInputs> ReadAsync(DatabaseDiff diff, bool onlyAdds, CancellationToken cancellation)
    {
        // A relation "stays" if both states have it, and no other relation has taken its earlier name.
        var holders = diff.Pairs.Where(pair => pair.After is not null).ToDictionary(pair => pair.Table.Sql, pair => pair.Table.Oid);
        bool Stays(TablePair pair) =>
            pair is { Before: { } then, After: not null } && holders.GetValueOrDefault(then.Sql, then.Oid) == then.Oid;

        var uses = await diff.Reader.BothAsync(
            state => state.RowsAsync(SequenceUsers, row => (Sequence: row.Oid(0), Table: row.Oid(1)), cancellation));
        var users = uses.Before.Concat(uses.After).ToLookup(use => use.Sequence, use => use.Table);
        var moves = diff.Sequences.ToLookup(move => move.Sequence.Sql);
        var sequences = diff.Pairs.FindAll(pair => pair.Table.Kind == 'S');

        // The position of a new or restarted sequence may have been computed from max(id), so it depends on the rows of the tables that use
        // the sequence. The same holds for a table that begins to use a sequence. The WAL does not show the last few calls of nextval, but
        // the rows do.
        var restarted = sequences.FindAll(pair => !Stays(pair) || moves[pair.Table.Sql].Any(move => move.GoesBack));
        var numbered = restarted.SelectMany(pair => users[pair.Table.Oid])
            .Concat(uses.After.Except(uses.Before).Select(use => use.Table)).ToHashSet();
        // A table counts as altered unless it stays, keeps its stored values, and is not among those numbered tables.
        var altered = diff.Pairs.FindAll(pair => pair.Before is { Kind: 'r' or 'p' } then
            && !(Stays(pair) && KeepsValues(then, pair.Table) && !diff.Converted.Contains(then.Oid) && !numbered.Contains(then.Oid)));

        // If a table has a new file and has lost rows, it may have been truncated. TRUNCATE would remove newer rows too.
        foreach (var pair in diff.Tables.Except(altered).Where(pair => pair is { Before.Kind: 'r', SharesFile: false }).ToList())
        {
            if (await diff.RowsAsync(pair, cancellation).AnyAsync(row => row.After is null, cancellation))
            {
                altered.Add(pair);
            }
        }

        // Values may come from any table if a sequence that no table uses was restarted, or if rows were migrated with the schema.
        bool isComputed = restarted.Exists(pair => moves.Contains(pair.Table.Sql) && !users.Contains(pair.Table.Oid))
            || (diff.Schema.Count > 0 && await MigratesRowsAsync(diff, onlyAdds && altered.Count == 0, cancellation));
        var sources = diff.Pairs.Except(altered).Where(pair => isComputed && pair.Before is { HasRows: true } or { Kind: 'p' });
        var set = sequences.Where(
            pair => !(Stays(pair) && pair.Before!.File == pair.Table.File && moves[pair.Table.Sql].All(move => move.HasAdvanced)));
        return new ScriptInputs(Earlier(altered), Earlier(sources), Earlier(set));
    }

    private static List<Table> Earlier(IEnumerable<TablePair> pairs) => [.. pairs.Select(pair => pair.Before).OfType<Table>()];

    /// <summary>
    /// Whether the change of a table's definition leaves its stored values as they are. Each old column must keep its type, and no other
    /// column may take its name. An unlogged table must not gain an ordinary column, because no state shows whether that was filled.
    /// </summary>
    private static bool KeepsValues(Table then, Table now) =>
        then.IsUnlogged == now.IsUnlogged && then.Parents.SequenceEqual(now.Parents)
        && (!then.IsUnlogged || now.Columns.All(column => column.Generated != 0 || then.Column(column.Number) is not null))
        && then.Columns.All(old => now.Column(old.Number) is { } column && column.HoldsAlike(old) && column.Generated == old.Generated
            && Structure(old).SetEquals(Structure(column))
            && (column.Name == old.Name || now.Columns.All(other => other.Name != old.Name)));

    /// <summary>The facts of a column's type without its enum labels. Labels are added and renamed alike for all rows.</summary>
    private static HashSet<string> Structure(Column column) =>
        [.. column.TypeFacts.Where(fact => !fact.Contains('=', StringComparison.Ordinal))];

    /// <summary>
    /// Whether rows may have been changed as a part of the schema's changes. A changed row is independent of them only if they are all
    /// additions, its table is not new, and it has no value of its own in an added column.
    /// </summary>
    private static async Task<bool> MigratesRowsAsync(DatabaseDiff diff, bool onlyAdds, CancellationToken cancellation)
    {
        foreach (var pair in diff.Tables.Where(pair => pair.After is { Kind: 'r' }))
        {
            int[] added =
                [.. pair.Columns.Index().Where(c => pair.EarlierColumns[c.Index] is null && c.Item.Generated == 0).Select(c => c.Index)];
            bool anyCounts = !onlyAdds || pair.Before is null;
            bool Fills(RowChange row) => row.After is { } now && added.Any(i => now.Values[i] != pair.Columns[i].Missing);

            // A renamed enum label changes the text of rows that nobody has written, so such rows are compared by version.
            bool byVersion = pair is { SharesFile: true, ReadsAlike: false } && !diff.States.AreUnrelated;
            var rows = diff.Reader.ReadAsync(pair, diff.States.Changed, byVersion, cancellation);
            if ((anyCounts || added.Length > 0) && await rows.AnyAsync(row => anyCounts || Fills(row), cancellation))
            {
                return true;
            }
        }

        return false;
    }
}
