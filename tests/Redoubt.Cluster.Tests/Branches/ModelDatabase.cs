using System.Collections.Immutable;
using Npgsql;

namespace Redoubt.Cluster.Tests.Branches;

/// <summary>What a client knows of a database: its tables, and in each the value of every key. A copy of the record is a branch.</summary>
internal sealed record ModelDatabase(ImmutableSortedDictionary<string, ImmutableSortedDictionary<int, int>> Tables)
{
    public static ModelDatabase Empty { get; } = new(ImmutableSortedDictionary<string, ImmutableSortedDictionary<int, int>>.Empty);

    /// <summary>A random change: its statements, and the database after them.</summary>
    public (string[] Statements, ModelDatabase After) Change(Random random)
    {
        string table = $"t{random.Next(3)}";
        int first = random.Next(2000), count = random.Next(1, 1500), value = random.Next(1_000_000);
        var written = Enumerable.Range(first, count).Select(key => KeyValuePair.Create(key, value));
        string write = $"INSERT INTO {table} SELECT g, {value}, repeat(md5(g || '{value}'), 6) "
            + $"FROM generate_series({first}, {first + count - 1}) g ON CONFLICT (k) DO UPDATE SET v = excluded.v, pad = excluded.pad";
        if (!Tables.TryGetValue(table, out var rows))
        {
            return With(written.ToImmutableSortedDictionary(), $"CREATE TABLE {table} (k int PRIMARY KEY, v int, pad text)", write);
        }

        var below = rows.RemoveRange(rows.Keys.Where(key => key >= first));
        return random.Next(10) switch
        {
            0 => ([$"DROP TABLE {table}"], new ModelDatabase(Tables.Remove(table))),
            1 => With(written.ToImmutableSortedDictionary(), $"TRUNCATE {table}", write),
            2 => With(rows, $"VACUUM FULL {table}"),
            3 => With(rows, $"BEGIN; DELETE FROM {table}; {write}; ROLLBACK"),
            4 => With(below, $"DELETE FROM {table} WHERE k >= {first}", $"VACUUM {table}"),

            // VACUUM cuts the file, and it grows again over blocks that the parent still has.
            5 or 6 => With(written.ToImmutableSortedDictionary(), $"DELETE FROM {table}", $"VACUUM {table}", write),
            _ => With(rows.SetItems(written), write),
        };

        (string[], ModelDatabase) With(ImmutableSortedDictionary<int, int> after, params string[] statements) =>
            (statements, new ModelDatabase(Tables.SetItem(table, after)));
    }

    /// <summary>Asserts that a database has exactly these tables and rows, by its heaps and by its indexes.</summary>
    public async Task AssertEqualsAsync(NpgsqlConnection session)
    {
        Assert.Equal(
            string.Join(' ', Tables.Keys),
            await TextAsync("SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables WHERE schemaname = 'public'"));
        foreach (var (table, rows) in Tables)
        {
            foreach (string scan in (string[])["enable_indexscan = off", "enable_seqscan = off"])
            {
                Assert.Equal(
                    string.Join(' ', rows.Select(row => $"{row.Key}={row.Value}")),
                    await TextAsync($"RESET ALL; SET {scan}; SELECT string_agg(k || '=' || CASE WHEN pad = repeat(md5(k || v::text), 6) "
                        + $"THEN v END, ' ' ORDER BY k) FROM {table} WHERE k >= 0"));
            }
        }

        async Task<string> TextAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, session);
            return await command.ExecuteScalarAsync() as string ?? "";
        }
    }
}
