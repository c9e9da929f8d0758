using Npgsql;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests;

/// <summary>Statements as an application runs them, with the database's own settings.</summary>
internal static class UserSessions
{
    public static async Task<NpgsqlConnection> ConnectAsync(this Database database)
    {
        var settings = new NpgsqlConnectionStringBuilder(database.ConnectionString) { Database = database.Name, Pooling = false };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    public static async Task RunAsync(this Database database, string sql)
    {
        await using var connection = await database.ConnectAsync();
        await connection.ExecuteAsync(sql, default);
    }

    /// <summary>The first column of every row, which must be text.</summary>
    public static async Task<List<string>> TextsAsync(this Database database, string sql)
    {
        await using var connection = await database.ConnectAsync();
        return await connection.TextsAsync(sql, default);
    }
}
