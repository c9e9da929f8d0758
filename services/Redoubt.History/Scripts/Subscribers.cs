using Npgsql;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Scripts;

/// <summary>Warns or refuses when logical replication would publish an update as a delete and an insert.</summary>
internal static class Subscribers
{
    private const string Query = """
        SELECT pubname::text, pubinsert AND pubdelete FROM pg_publication p, pg_get_publication_tables(p.pubname::text) g
        WHERE g.relid = $1::text::oid OR g.relid IN (SELECT relid FROM pg_partition_ancestors($1::text::oid)) ORDER BY 1
        """;

    /// <summary>A table's publications, and whether each publishes both inserts and deletes.</summary>
    public static Task<List<(string Name, bool HasBoth)>> PublicationsAsync(
        NpgsqlConnection connection, TargetTable table, CancellationToken cancellation) =>
        connection.RowsAsync(Query, row => (row.GetString(0), row.GetBoolean(1)), cancellation, $"{table.Table.Oid}");

    /// <exception cref="HistoryException">A subscriber would get only half of such an update.</exception>
    public static async Task<List<string>> NotesAsync(NpgsqlConnection connection, ChangePlan plan, CancellationToken cancellation)
    {
        List<string> notes = [];
        foreach (var table in plan.Tables.Where(table => table.MayReplace).Select(table => table.Target))
        {
            foreach (var (name, hasBoth) in await PublicationsAsync(connection, table, cancellation))
            {
                string fact = $"may get an update of {table.Table.Display} as a delete and an insert";
                if (!hasBoth)
                {
                    throw new HistoryException(
                        $"Nothing was changed, because publication {name} {fact}, and lacks one of them", "publish both for this command.");
                }

                notes.Add($"Subscribers of {name} {fact}, which resets columns that only they have.");
            }
        }

        return notes;
    }
}
