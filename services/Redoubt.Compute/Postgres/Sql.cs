using Npgsql;

namespace Redoubt.Compute.Postgres;

/// <summary>Names and texts as SQL, and the rows of a statement.</summary>
internal static class Sql
{
    /// <summary>One command for single-user mode, where with <c>-j</c> a semicolon and an empty line end it.</summary>
    public static string Command(string sql) => sql + ";\n\n";

    /// <summary>Runs a statement and reads each of its rows. An argument is <c>$1</c>.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        NpgsqlConnection connection, string sql, Func<NpgsqlDataReader, T> read, CancellationToken cancellation, string? argument = null)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        if (argument is not null)
        {
            command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = argument });
        }

        await using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        var rows = new List<T>();
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    /// <summary>The first column of each row, which is text.</summary>
    public static Task<List<string>> TextsAsync(NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        QueryAsync(connection, sql, row => row.GetString(0), cancellation);
}
