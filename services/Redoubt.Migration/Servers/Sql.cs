using Npgsql;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Servers;

/// <summary>The released front of <see cref="Quote"/> and <see cref="ConnectionQueries"/>.</summary>
/// <remarks>The extension methods are not obsolete: in a file that imports this namespace, the library's would be ambiguous.</remarks>
public static class Sql
{
    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses Quote.Name.")]
    public static string Identifier(string name) => Quote.Name(name);

    /// <summary>A string constant, for a session with <c>standard_conforming_strings</c>.</summary>
    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses Quote.Literal.")]
    public static string Literal(string text) => Quote.Literal(text);

    /// <summary>The <c>SET</c> clause for an element of <c>setconfig</c>, which is <c>name=value</c>.</summary>
    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses SetClause.For.")]
    public static string SetClause(string setting) => Postgres.SetClause.For(setting);

    public static Task ExecuteAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        ConnectionQueries.ExecuteAsync(connection, sql, cancellation, arguments);

    /// <inheritdoc cref="ConnectionQueries.ScalarAsync" />
    public static Task<T?> ScalarAsync<T>(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        ConnectionQueries.ScalarAsync<T>(connection, sql, cancellation, arguments);

    public static Task<List<T>> RowsAsync<T>(
        this NpgsqlConnection connection, string sql, Func<NpgsqlDataReader, T> read, CancellationToken cancellation,
        params object[] arguments) => ConnectionQueries.RowsAsync(connection, sql, read, cancellation, arguments);

    /// <inheritdoc cref="ConnectionQueries.TextsAsync" />
    public static Task<List<string>> TextsAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        ConnectionQueries.TextsAsync(connection, sql, cancellation, arguments);

    /// <inheritdoc cref="ConnectionQueries.TableAsync" />
    public static Task<List<string[]>> TableAsync(
        this NpgsqlConnection connection, string sql, CancellationToken cancellation, params object[] arguments) =>
        ConnectionQueries.TableAsync(connection, sql, cancellation, arguments);

    public static NpgsqlCommand Command(this NpgsqlConnection connection, string sql, params object[] arguments) =>
        ConnectionQueries.Command(connection, sql, arguments);

    /// <summary>The first two columns, which are the OIDs of a catalog and of its row.</summary>
    internal static (uint Class, uint Id) Address(this NpgsqlDataReader row) => (row.GetFieldValue<uint>(0), row.GetFieldValue<uint>(1));

    internal static bool IsSuperuser(this NpgsqlConnection connection) => connection.PostgresParameters["is_superuser"] == "on";
}
