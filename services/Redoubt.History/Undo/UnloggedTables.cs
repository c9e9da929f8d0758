using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>Warns about all unlogged tables, because the WAL does not show whether a transaction wrote to one.</summary>
internal static class UnloggedTables
{
    private const int MostNamed = 10;

    /// <summary>No index finds them, so they are named only while <c>pg_class</c> has at most about 20,000 rows.</summary>
    private const string IsSmall = "SELECT pg_relation_size('pg_class') <= 4 << 20";

    private const string Names = """
        SELECT format('%s.%I', relnamespace::regnamespace, relname) COLLATE "C" FROM pg_class
        WHERE relkind = 'r' AND relpersistence = 'u' ORDER BY 1
        """;

    private const string Fact = "Unlogged tables have no history, so changes to them are not undone";
    private const string Moved = "A row that was moved out of one does not return there.";

    /// <summary>The warning; null if the state is known to have no unlogged table.</summary>
    public static async Task<string?> NoteAsync(NpgsqlConnection state, CancellationToken cancellation)
    {
        if (!await state.ScalarAsync<bool>(IsSmall, cancellation))
        {
            return $"{Fact}, if the database has any. {Moved}";
        }

        var names = await state.TextsAsync(Names, cancellation);
        string more = names.Count > MostNamed ? $" and {names.Count - MostNamed} more" : "";
        return names.Count == 0 ? null : $"{Fact}: {string.Join(", ", names.Take(MostNamed))}{more}. {Moved}";
    }
}
