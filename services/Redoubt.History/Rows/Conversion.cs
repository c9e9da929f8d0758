using Npgsql;
using Redoubt.History.Changes;
using Redoubt.Postgres.Queries;
using static Redoubt.History.Rows.TableCatalog;

namespace Redoubt.History.Rows;

/// <summary>
/// A column whose values may have another meaning than they had. <c>ALTER TYPE … USING</c> can keep the type and change every value,
/// and no state shows the expression.
/// </summary>
/// <param name="Table">The present table that was asked about. The rewrite may have been found in one of its partitions.</param>
internal sealed record Conversion(Table Table, Column Column)
{
    /// <summary>The table and number of each column that a foreign key of the tables $1 or of their ancestors references.</summary>
    private const string Referenced = """
        WITH RECURSIVE own (t) AS (SELECT unnest($1::text::oid[]) UNION SELECT inhparent FROM own JOIN pg_inherits ON inhrelid = t)
        SELECT confrelid, unnest(confkey)::int4 FROM pg_constraint
        WHERE conrelid = ANY (ARRAY(TABLE own)) AND contype = 'f' AND conparentid = 0
        """;

    private const string Versions =
        "SELECT attrelid, attnum::int4, attname::text, xmin::text FROM pg_attribute WHERE attrelid = ANY ($1::text::oid[])";

    /// <summary>The columns of the table $1 that were altered after its creation, which alone writes a system column's row.</summary>
    private const string AlteredSinceCreation = """
        SELECT a.attname::text FROM pg_attribute a JOIN pg_attribute s ON (s.attrelid, s.attnum) = (a.attrelid, -1)
        WHERE a.attrelid = $1::oid AND a.attnum > 0 AND a.xmin <> s.xmin AND pg_relation_filenode(a.attrelid) <> a.attrelid
        """;

    /// <summary>A clause that follows "because".</summary>
    public string Reason => $"column {Column.Sql} of {Table.Display} has changed since and the table was rewritten, as by "
        + "ALTER TYPE ... USING, so the old values may not fit";

    /// <summary>Compares a table and its partitions or children in two states.</summary>
    /// <param name="past">The earlier state, with the family of <see cref="Inheritance.FamilyAsync"/>.</param>
    /// <param name="live">The later one. Its table may be a successor of the same name.</param>
    /// <param name="named">The XID of a transaction whose conversion is allowed, because it is the mistake to take back.</param>
    /// <param name="only">The past names of the columns that matter; null for all.</param>
    public static async Task<Conversion?> FindAsync(
        (NpgsqlConnection State, IReadOnlyList<Table> Family) past, (NpgsqlConnection State, IReadOnlyList<Table> Family) live,
        ulong? named, string[]? only, CancellationToken cancellation)
    {
        var pairs = past.Family.Join(live.Family, table => table.Oid, table => table.Oid, (old, table) => (old, table)).ToList();

        // Only a new file shows a rewrite. If none of the past partitions is left, any altered column counts.
        bool hasFile = pairs.Exists(pair => pair.old.File is not null);
        foreach (var (old, table) in pairs)
        {
            var earlier = hasFile ? old : old with { File = default(FileId) };
            var rewrite = await Rewrite.ReadAsync(past.State, earlier, live.State, table, cancellation);
            var columns = old.Columns.Where(column => only is null || only.Contains(column.Name));
            foreach (var column in columns.Where(column => rewrite.Unknown.Contains(column.Number)))
            {
                var present = table.Column(column.Number)!;
                string? writer = await live.State.ScalarAsync<string>(
                    "SELECT xmin::text FROM pg_attribute WHERE attrelid = $1::oid AND attnum = $2", cancellation,
                    (long)table.Oid, column.Number);
                if (writer != $"{(uint?)named}" || present.Type != column.Type)
                {
                    return new Conversion(live.Family[0], present);
                }
            }
        }

        return live.Family is [var root, ..] && root.Oid != past.Family[0].Oid
            ? await OfSuccessorAsync(past.Family[0], live.State, live.Family, cancellation)
            : null;
    }

    public static async Task<Conversion?> FindAsync(
        NpgsqlConnection past, NpgsqlConnection live, uint table, string[]? only, CancellationToken cancellation) => await FindAsync(
        (past, await Inheritance.FamilyAsync(past, table, cancellation)), (live, await Inheritance.FamilyAsync(live, table, cancellation)),
        named: null, only, cancellation);

    /// <summary>Checks the keys that past tables reference. After a conversion there, the old rows would get other parents.</summary>
    /// <param name="restored">Tables that get their old keys back too.</param>
    public static async Task<Conversion?> OfReferencedKeysAsync(
        NpgsqlConnection past, NpgsqlConnection live, IEnumerable<uint> tables, HashSet<uint> restored, CancellationToken cancellation)
    {
        // The live foreign keys count too, because a key that is newer than the rows also shows what their values meant.
        var keys = (await KeysAsync(past)).Concat(await KeysAsync(live)).Where(key => !restored.Contains(key.Table)).ToHashSet();
        if (keys.Count == 0)
        {
            return null;
        }

        var altered = (await VersionsAsync(past)).Except(await VersionsAsync(live)).Where(column => keys.Contains(column.Key));
        foreach (var names in altered.GroupBy(column => column.Key.Table, column => column.Name))
        {
            if (await FindAsync(past, live, names.Key, [.. names], cancellation) is { } conversion)
            {
                return conversion;
            }
        }

        return null;

        static (uint Table, int Column) Key(NpgsqlDataReader row) => (row.Oid(0), row.GetInt32(1));

        Task<List<(uint Table, int Column)>> KeysAsync(NpgsqlConnection state) =>
            state.RowsAsync(Referenced, Key, cancellation, Oids(tables));

        Task<List<((uint Table, int Column) Key, string Name, string Xmin)>> VersionsAsync(NpgsqlConnection state) => state.RowsAsync(
            Versions, row => (Key(row), row.GetString(2), row.GetString(3)), cancellation, Oids(keys.Select(key => key.Table)));
    }

    /// <summary>A table that was created again has no earlier state, so it is compared with its own creation.</summary>
    private static async Task<Conversion?> OfSuccessorAsync(
        Table old, NpgsqlConnection live, IReadOnlyList<Table> family, CancellationToken cancellation)
    {
        foreach (var table in family.Where(table => table.HasRows))
        {
            var altered = await live.TextsAsync(AlteredSinceCreation, cancellation, (long)table.Oid);
            var names = altered.Intersect(old.Columns.Select(column => column.Name)).ToList();
            if (table.Columns.FirstOrDefault(column => column.Generated == 0 && names.Contains(column.Name)) is { } column
                && await live.ScalarAsync<bool>($"SELECT EXISTS (TABLE ONLY {table.Sql})", cancellation, 0))
            {
                return new Conversion(family[0], column);
            }
        }

        return null;
    }
}
