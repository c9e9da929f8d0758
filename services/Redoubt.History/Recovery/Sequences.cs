using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>Keeps sequences from handing out the values of recovered rows. None is ever set back.</summary>
internal static class Sequences
{
    /// <summary>The sequences that the table $1 owns or has in its defaults, by column.</summary>
    private const string OfColumns = """
        SELECT number::int4, s.oid FROM (
            SELECT refobjsubid, objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = $1::oid
            UNION SELECT adnum, refobjid FROM pg_attrdef d JOIN pg_depend ON (classid, objid) = (d.tableoid, d.oid)
              WHERE adrelid = $1::oid AND refclassid = 'pg_class'::regclass) used (number, oid)
          JOIN pg_class s ON s.oid = used.oid AND relkind = 'S'
        """;

    /// <summary>Advances the sequences of the loaded columns to where the past ones were, or have got to since.</summary>
    public static async Task AdvanceAsync(Sessions sessions, RowLoad load, RecoveryReport report, CancellationToken cancellation)
    {
        var then = await ReadAsync(sessions.Past, load.Source, cancellation);
        var now = await ReadAsync(sessions.Live, load.Target, cancellation);
        foreach (var (old, column) in load.Columns)
        {
            foreach (var (source, target) in then[old.Number].Order().Zip(now[column.Number].Order()))
            {
                await AdvanceAsync(sessions, source, target, report, cancellation);
            }

            if (!then.Contains(old.Number) && now.Contains(column.Number))
            {
                report.Notes.Add($"Column {column.Sql} of {load.Target.Display} had no sequence then; check that its own is past the rows.");
            }
        }
    }

    /// <summary>Advances a live sequence to a past one.</summary>
    public static async Task AdvanceAsync(Sessions sessions, uint source, uint target, RecoveryReport report, CancellationToken cancellation)
    {
        var live = sessions.Live;
        var then = (await StateAsync(sessions.Past, source, cancellation))!;
        var since = await StateAsync(live, source, cancellation);
        var wanted = since is not null && since.Used > then.Used ? since : then;
        var now = (await StateAsync(live, target, cancellation))!;
        if (then.IsUnlogged && since is null)
        {
            report.Notes.Add($"Sequence {now.Name} is unlogged, so its position is not known; set it with setval().");
        }

        if (wanted.Used > now.Used)
        {
            // This blocks nextval(), and gives the sequence a new file, so that a rollback also undoes setval().
            await live.ApplyAsync(FormattableString.Invariant($"ALTER SEQUENCE {now.Name} INCREMENT BY {now.Increment}"), cancellation);
            if (wanted.Used > (await StateAsync(live, target, cancellation))!.Used)
            {
                await live.ExecuteAsync("SELECT setval($1::oid, $2, $3)", cancellation, (long)target, wanted.Last, wanted.IsCalled);
            }
        }
    }

    private static async Task<ILookup<int, uint>> ReadAsync(NpgsqlConnection connection, Table table, CancellationToken cancellation) =>
        (await connection.RowsAsync(OfColumns, row => (Column: row.GetInt32(0), Oid: row.GetFieldValue<uint>(1)), cancellation, (long)table.Oid))
            .ToLookup(use => use.Column, use => use.Oid);

    private static async Task<State?> StateAsync(NpgsqlConnection connection, uint oid, CancellationToken cancellation) =>
        await Relation.FindAsync(connection, oid, cancellation) is not { } sequence ? null : (await connection.RowsAsync(
            $"""
            SELECT last_value, is_called, seqincrement, c.relpersistence = 'u'
            FROM {sequence.Sql} s, pg_sequence q JOIN pg_class c ON c.oid = seqrelid WHERE seqrelid = $1::oid
            """,
            row => new State(sequence.Display, row.GetInt64(0), row.GetBoolean(1), row.GetInt64(2), row.GetBoolean(3)),
            cancellation, (long)oid))[0];

    private sealed record State(string Name, long Last, bool IsCalled, long Increment, bool IsUnlogged)
    {
        /// <summary>Grows as the sequence is used, in either direction.</summary>
        public Int128 Used => ((Int128)Last * Math.Sign(Increment)) - (IsCalled ? 0 : 1);
    }
}
