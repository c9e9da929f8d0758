using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Keeps subscribers in step with a new table that a publication includes automatically, or warns that they are not.</summary>
internal static class Publications
{
    /// <summary>The publications that include one of the tables $1, or a table that it is a partition of.</summary>
    private const string Including = """
        WITH tables (oid) AS (SELECT unnest($1::oid[]) UNION SELECT relid::oid FROM unnest($1::oid[]) t, pg_partition_ancestors(t))
        SELECT quote_ident(pubname), pubinsert AND pubtruncate FROM pg_publication p WHERE puballtables
          OR p.oid IN (SELECT prpubid FROM pg_publication_rel WHERE prrelid IN (TABLE tables))
          OR p.oid IN (SELECT pnpubid FROM pg_publication_namespace JOIN pg_class c ON relnamespace = pnnspid WHERE c.oid IN (TABLE tables))
        ORDER BY 1
        """;

    /// <summary>
    /// Publishes a truncation of the new, empty tables. A subscriber does not see a drop, so it may still have rows, which the load would
    /// duplicate.
    /// </summary>
    /// <returns>The publications that get the load.</returns>
    public static async Task<List<string>> BeginLoadAsync(
        NpgsqlConnection live, Family created, RecoveryReport report, CancellationToken cancellation)
    {
        var publications = await ReadAsync(live, created.Oids, cancellation);

        // Truncating the parent would also truncate a foreign partition on its server, so then each local table is named by itself.
        bool isLocal = created.Members.All(table => table.Kind != 'f');
        string[] tables = isLocal
            ? [created.Root.Sql] : [.. created.Members.Where(table => table.Kind == 'r').Select(table => $"ONLY {table.Sql}")];
        if (publications.Count > 0 && tables.Length > 0)
        {
            await live.ApplyAsync($"TRUNCATE {string.Join(", ", tables)}", cancellation);
        }

        report.Notes.AddRange(publications.Select(publication => publication.IsWhole && isLocal
            ? $"Publication {publication.Name} has published a truncation of the table and its rows; a subscriber that lacks the table "
                + "stops until you create it there."
            : $"Publication {publication.Name} includes the table, but may not have published both a truncation and its rows; "
                + "compare the table on its subscribers."));
        return publications.ConvertAll(publication => publication.Name);
    }

    /// <summary>Notes the publications that get a partition only through its parent. Attaching a partition publishes nothing.</summary>
    public static async Task NoteParentsAsync(
        NpgsqlConnection live, string partition, List<string> loaded, RecoveryReport report, CancellationToken cancellation)
    {
        uint oid = await live.ScalarAsync<uint>("SELECT to_regclass($1)::oid", cancellation, partition);
        report.Notes.AddRange((await ReadAsync(live, TableCatalog.Oids([oid]), cancellation)).Select(each => each.Name).Except(loaded)
            .Select(name => $"Publication {name} includes {partition} through its parent, and has not published the recovered rows; "
                + "compare the partition on its subscribers."));
    }

    private static Task<List<(string Name, bool IsWhole)>> ReadAsync(NpgsqlConnection live, string oids, CancellationToken cancellation) =>
        live.RowsAsync(Including, row => (row.GetString(0), row.GetBoolean(1)), cancellation, oids);
}
