using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Advances sequences so that they do not hand out the values of recovered rows. No sequence is ever set back.</summary>
internal static class Sequences
{
    /// <summary>Following a sequence through one more file costs a server start.</summary>
    private const int MostFiles = 10;

    private const string SetValue = "SELECT setval($1::oid, $2, $3)";

    /// <summary>The sequences that the table $1, or one that it is a partition of, owns or has in its defaults, by column.</summary>
    private const string OfColumns = """
        SELECT DISTINCT own.attnum::int4, s.oid
        FROM (SELECT $1::oid UNION SELECT relid::oid FROM pg_partition_ancestors($1::oid)) tables (t), LATERAL (
            SELECT refobjsubid, objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = t
            UNION SELECT adnum, refobjid FROM pg_attrdef d JOIN pg_depend ON (classid, objid) = (d.tableoid, d.oid)
              WHERE adrelid = t AND refclassid = 'pg_class'::regclass) used (number, oid)
          JOIN pg_class s ON s.oid = used.oid AND relkind = 'S', pg_attribute a, pg_attribute own
        WHERE (a.attrelid, a.attnum) = (t, number) AND (own.attrelid, own.attname) = ($1::oid, a.attname)
        """;

    /// <summary>In the past state, advances each of the plan's dropped sequences to the position that it had when it was dropped.</summary>
    public static async Task CatchUpAsync(
        Sessions sessions, RecoveryPlan plan, IRecoveryHost host, RecoveryReport report, CancellationToken cancellation)
    {
        HashSet<uint> dropped = [.. plan.Sequences];
        foreach (var table in plan.AllTables.Members)
        {
            dropped.UnionWith((await ReadAsync(sessions.Past, table, cancellation)).SelectMany(column => column));
        }

        dropped.ExceptWith((await TableCatalog.ReadAsync(sessions.Live, dropped, cancellation)).Keys);
        var sequences = (await TableCatalog.ReadAsync(sessions.Past, dropped, cancellation)).Values;
        Dictionary<uint, (State Furthest, FileId? File)> followed = [];
        foreach (var sequence in sequences)
        {
            followed[sequence.Oid] = ((await StateAsync(sessions.Past, sequence.Oid, cancellation))!, sequence.File);
        }

        // ALTER SEQUENCE and TRUNCATE … RESTART IDENTITY give a sequence a new file, and may set it back. All take each step together,
        // because those that one transaction has changed share a state.
        for (int count = 0; count < MostFiles; count++)
        {
            foreach (uint oid in dropped.ToList())
            {
                if (followed[oid] is (var state, { } file) && await FollowAsync(host, oid, state, file, cancellation) is { } next)
                {
                    followed[oid] = next;
                }
                else
                {
                    dropped.Remove(oid);
                }
            }
        }

        foreach (var sequence in sequences)
        {
            var (furthest, file) = followed[sequence.Oid];
            if (file is not null && !sequence.IsUnlogged)
            {
                report.Notes.Add(
                    $"The history does not tell how far sequence {sequence.Display} got after that point; advance it with setval() "
                    + "if later values are still in use.");
            }

            var exhausted = furthest with { Last = furthest.Limit, IsCalled = true };
            if (furthest.Used > exhausted.Used)
            {
                report.Notes.Add(
                    FormattableString.Invariant($"Sequence {sequence.Display} later got to {furthest.Last}, beyond the limit it had then; ")
                    + "raise the limit with ALTER SEQUENCE, and advance it with setval().");
                furthest = exhausted;
            }

            await sessions.Past.ExecuteAsync(SetValue, cancellation, (long)sequence.Oid, furthest.Last, furthest.IsCalled);
        }
    }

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

            // The past state has no position for a newer or an unlogged sequence, so the rows decide.
            var known = await TableCatalog.ReadAsync(sessions.Past, then[old.Number], cancellation);
            foreach (uint target in known.Values.Any(sequence => !sequence.IsUnlogged) ? [] : now[column.Number])
            {
                await PassRowsAsync(sessions.Live, load.Target, column, target, cancellation);
            }
        }
    }

    public static async Task AdvanceNamesakesAsync(
        Sessions sessions, IEnumerable<uint> sequences, RecoveryReport report, CancellationToken cancellation)
    {
        foreach (var past in (await TableCatalog.ReadAsync(sessions.Past, sequences, cancellation)).Values)
        {
            if (await Relation.FindAsync(sessions.Live, past.Schema, past.Name, cancellation) is { Kind: "sequence" } live)
            {
                await AdvanceAsync(sessions, past.Oid, live.Oid, report, cancellation);
            }
        }
    }

    private static async Task AdvanceAsync(
        Sessions sessions, uint source, uint target, RecoveryReport report, CancellationToken cancellation)
    {
        var live = sessions.Live;
        var then = (await StateAsync(sessions.Past, source, cancellation))!;
        var since = await StateAsync(live, source, cancellation);
        var wanted = since is not null && since.Used > then.Used ? since : then;
        var now = (await StateAsync(live, target, cancellation))!;
        if (then.IsUnlogged && since is null)
        {
            report.Notes.Add($"Sequence {now.Name} is unlogged, so it continues after the recovered rows that use it.");
        }

        await RaiseAsync(live, target, now, wanted, cancellation);
    }

    private static async Task PassRowsAsync(NpgsqlConnection live, Table table, Column column, uint target, CancellationToken cancellation)
    {
        if (!column.IsNumeric)
        {
            return;
        }

        var now = (await StateAsync(live, target, cancellation))!;
        string value = $"{column.Sql}::numeric", furthest = now.Increment > 0 ? "max" : "min";
        foreach (long last in await live.RowsAsync(
            $"SELECT {furthest}({value})::int8 FROM {table.Sql}, (SELECT seqmin, seqmax FROM pg_sequence WHERE seqrelid = $1::oid) q "
            + $"WHERE {value} BETWEEN q.seqmin AND q.seqmax HAVING count(*) > 0",
            row => row.GetInt64(0), cancellation, (long)target))
        {
            await RaiseAsync(live, target, now, now with { Last = last, IsCalled = true }, cancellation);
        }
    }

    private static async Task RaiseAsync(NpgsqlConnection live, uint target, State now, State wanted, CancellationToken cancellation)
    {
        if (wanted.Used > now.Used)
        {
            // This blocks nextval(), and gives the sequence a new file, so that a rollback also undoes setval().
            await live.ApplyAsync(FormattableString.Invariant($"ALTER SEQUENCE {now.Name} INCREMENT BY {now.Increment}"), cancellation);
            if (wanted.Used > (await StateAsync(live, target, cancellation))!.Used)
            {
                await live.ExecuteAsync(SetValue, cancellation, (long)target, wanted.Last, wanted.IsCalled);
            }
        }
    }

    /// <summary>The furthest position at the end of one file, and the next file. Null if the history does not have them.</summary>
    private static async Task<(State, FileId?)?> FollowAsync(
        IRecoveryHost host, uint oid, State furthest, FileId file, CancellationToken cancellation)
    {
        if (await host.LastStateAsync(oid, file, cancellation) is not var (state, next))
        {
            return null;
        }

        await using var later = await state.OpenAsync(cancellation);
        if (await StateAsync(later, oid, cancellation) is not { IsUnlogged: false } last)
        {
            return null;
        }

        var reached = furthest with { Last = last.Last, IsCalled = last.IsCalled };
        return (reached.Used > furthest.Used ? reached : furthest, next);
    }

    private static async Task<ILookup<int, uint>> ReadAsync(NpgsqlConnection connection, Table table, CancellationToken cancellation) =>
        (await connection.RowsAsync(OfColumns, row => (row.GetInt32(0), row.Oid(1)), cancellation, (long)table.Oid))
            .ToLookup(use => use.Item1, use => use.Item2);

    private static async Task<State?> StateAsync(NpgsqlConnection connection, uint oid, CancellationToken cancellation) =>
        await Relation.FindAsync(connection, oid, cancellation) is not { } sequence ? null : (await connection.RowsAsync(
            $"""
            SELECT last_value, is_called, seqincrement, c.relpersistence = 'u', CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END
            FROM {sequence.Sql} s, pg_sequence q JOIN pg_class c ON c.oid = seqrelid WHERE seqrelid = $1::oid
            """,
            row => new State(sequence.Display, row.GetInt64(0), row.GetBoolean(1), row.GetInt64(2), row.GetBoolean(3), row.GetInt64(4)),
            cancellation, (long)oid))[0];

    private sealed record State(string Name, long Last, bool IsCalled, long Increment, bool IsUnlogged, long Limit)
    {
        /// <summary>The position as a number that grows with each use, also for a sequence that counts down.</summary>
        public Int128 Used => ((Int128)Last * Math.Sign(Increment)) - (IsCalled ? 0 : 1);
    }
}
