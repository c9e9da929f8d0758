using Npgsql;
using Redoubt.Control.Values;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>A row of <c>pg_class</c> of any kind, found by name or OID.</summary>
/// <param name="Schema">The schema's name without quotes.</param>
/// <param name="Name">The name without quotes.</param>
/// <param name="Kind">In words, such as <c>table</c> or <c>view</c>.</param>
/// <param name="Display">With its schema, quoted only where SQL needs it.</param>
internal sealed record Relation(uint Oid, string Schema, string Name, string Kind, string Display)
{
    /// <summary>The elements of the <c>search_path</c> that is set for the current database, or <c>public</c> if none is.</summary>
    private const string SearchPath = """
        SELECT btrim(element, ' "') FROM string_to_table(coalesce((
          SELECT substr(s, 13) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) s
          WHERE datname = current_database() AND setrole = 0 AND starts_with(s, 'search_path=')), 'public'), ',') element
        """;

    public string Sql => SqlText.Name(Schema, Name);

    public bool IsTable => Kind == "table";

    /// <summary>Splits a name as SQL does. The schema is null if it has none.</summary>
    public static async Task<(string? Schema, string Name)> ParseAsync(
        NpgsqlConnection connection, string text, CancellationToken cancellation)
    {
        string[] parts = [];
        try
        {
            parts = (await connection.ScalarAsync<string[]>("SELECT parse_ident($1)", cancellation, text))!;
        }
        catch (PostgresException e) when (e.SqlState[..2] == "22" && e.SqlState != PostgresErrorCodes.UntranslatableCharacter)
        {
            // Class 22 means invalid syntax here, which is refused below.
        }

        return parts switch
        {
            [var name] => (null, name),
            [var schema, var name] => (schema, name),
            _ => throw new HistoryException(
                $"{UserText.Quote(text)} is not a table's name", "write it as in SQL, such as orders or sales.\"Order Lines\"."),
        };
    }

    /// <summary>Resolves a user's name. Without a schema, it is the first match in the search path, or else the only match.</summary>
    public static async Task<Relation?> ResolveAsync(NpgsqlConnection connection, string text, CancellationToken cancellation)
    {
        var (schema, name) = await ParseAsync(connection, text, cancellation);
        if (schema is not null)
        {
            return await FindAsync(connection, schema, name, cancellation);
        }

        var found = await ReadAsync(connection, "relname = $1::name AND nspname <> 'information_schema'", cancellation, name);
        var path = await connection.TextsAsync(SearchPath, cancellation);
        return path.SelectMany(element => found.Where(relation => relation.Schema == element)).FirstOrDefault()
            ?? (found.Count <= 1 ? found.FirstOrDefault() : throw new HistoryException(
                $"The name {text} can mean {string.Join(" or ", found.Select(relation => relation.Display))}", "give it with its schema."));
    }

    public static async Task<Relation?> FindAsync(
        NpgsqlConnection connection, string schema, string name, CancellationToken cancellation) =>
        (await ReadAsync(connection, "nspname = $1::name AND relname = $2::name", cancellation, schema, name)).FirstOrDefault();

    public static async Task<Relation?> FindAsync(NpgsqlConnection connection, uint oid, CancellationToken cancellation) =>
        (await ReadAsync(connection, "c.oid = $1::oid", cancellation, (long)oid)).FirstOrDefault();

    /// <summary>The live relation of the same name, or else the same relation under another name.</summary>
    public async Task<Relation?> SuccessorAsync(NpgsqlConnection live, CancellationToken cancellation) =>
        await FindAsync(live, Schema, Name, cancellation) ?? await FindAsync(live, Oid, cancellation);

    private static Task<List<Relation>> ReadAsync(
        NpgsqlConnection connection, string condition, CancellationToken cancellation, params object[] arguments) => connection.RowsAsync(
        $"""
        SELECT c.oid, nspname::text, relname::text, (pg_identify_object(c.tableoid, c.oid, 0)).type, format('%I.%I', nspname, relname)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relpersistence <> 't' AND {condition} ORDER BY nspname
        """,
        row => new Relation(row.Oid(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetString(4)),
        cancellation, arguments);
}
