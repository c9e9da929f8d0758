using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Runs SQL statements that contain a user's names and definitions.</summary>
internal static class Statements
{
    /// <summary>Runs one statement as it is. Without an argument Npgsql would split it at the semicolons of a function's body.</summary>
    public static Task ApplyAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        connection.ExecuteAsync(sql, cancellation, 0);

    public static async Task ApplyAsync(this NpgsqlConnection connection, IEnumerable<string> statements, CancellationToken cancellation)
    {
        foreach (string statement in statements)
        {
            await connection.ApplyAsync(statement, cancellation);
        }
    }

    public static async Task ApplyResultsAsync(
        this NpgsqlConnection connection, string query, CancellationToken cancellation, params object[] arguments) =>
        await connection.ApplyAsync(await connection.TextsAsync(query, cancellation, arguments), cancellation);

    /// <summary>Inside a transaction, runs all statements or none. It returns the server's error, or null.</summary>
    public static async Task<PostgresException?> TryAsync(
        this NpgsqlConnection connection, IEnumerable<string> statements, CancellationToken cancellation)
    {
        await connection.ExecuteAsync("SAVEPOINT attempt", cancellation);
        try
        {
            await connection.ApplyAsync(statements, cancellation);
            await connection.ExecuteAsync("RELEASE attempt", cancellation);
            return null;
        }
        catch (PostgresException e) when (!e.IsTransient || e.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            await connection.ExecuteAsync("ROLLBACK TO attempt; RELEASE attempt", cancellation);
            return e;
        }
    }
}
