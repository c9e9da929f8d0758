using Npgsql;

namespace Redoubt.Postgres.Queries;

/// <summary>Runs SQL statements whose results are small. Arguments are <c>$1</c>, <c>$2</c> and so on.</summary>
internal static class ConnectionQueries
{
    public static async Task ExecuteAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments)
    {
        await using var command = connection.Command(sql, arguments);
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>The first column of the first row. If there is no row, or the value is NULL, it returns the type's default.</summary>
    public static async Task<T?> ScalarAsync<T>(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments)
    {
        await using var command = connection.Command(sql, arguments);
        return await command.ExecuteScalarAsync(cancellation) is { } value and not DBNull ? (T)value : default;
    }

    public static async Task<List<T>> RowsAsync<T>(
        this NpgsqlConnection connection, string sql, Func<NpgsqlDataReader, T> read, CancellationToken cancellation,
        params object[] arguments)
    {
        await using var command = connection.Command(sql, arguments);
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        List<T> rows = [];
        while (await reader.ReadAsync(cancellation))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    /// <summary>The first column of every row, which must be text.</summary>
    public static Task<List<string>> TextsAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        connection.RowsAsync(sql, row => row.GetString(0), cancellation, arguments);

    /// <summary>The rows of a query whose columns are all text. NULL becomes an empty string.</summary>
    public static Task<List<string[]>> TableAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) => connection.RowsAsync(
        sql, row => Enumerable.Range(0, row.FieldCount).Select(i => row.GetValue(i) as string ?? "").ToArray(), cancellation, arguments);

    public static bool IsSuperuser(this NpgsqlConnection connection) => connection.PostgresParameters["is_superuser"] == "on";

    public static NpgsqlCommand Command(this NpgsqlConnection connection, string sql, params object[] arguments)
    {
        var command = new NpgsqlCommand(sql, connection);
        foreach (object argument in arguments)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = argument });
        }

        return command;
    }
}
